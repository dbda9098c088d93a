import Checkout
package import Compiler
package import GitSource
import Reconciler
package import RecordModel
import Records

/// Carries out `set`, `unset` or `secret seal` on the remote's branch: plans the commit, publishes it, and follows it.
package struct EditDelivery {
  /// An edit that every reached source would accept.
  package struct Plan: PlannedCommit {
    package let edit: KeyEdit
    package let coverage: ChangeCoverage
    /// The branch's latest commit, on which the edit was made.
    let parent: CommitID
    package internal(set) var newCommit: CommitID?
    var change: ChangePlan = .init()
    var approval: OwnerApproval?

    /// The changes of refused commits that go live with this one.
    package var carried: [VisibleChange] { change.carried }

    package var warnings: [String] {
      [coverage.warning, approval?.warning].compactMap(\.self) + change.warnings
    }

    func purpose(in repository: GitRepository) -> [UInt8] { edit.purpose }
  }

  /// The errors that are up to the merger of a pull request, who may own the keys, and signs the merge.
  private static let committerCodes: [DiagnosticCode] = [
    .ownerDenied, .signatureMissing, .signatureUntrusted,
  ]

  let delivery: Delivery
  let request: KeyRequest
  let sealer: KeyEdit.Sealer?
  let site: Delivery.Site
  /// The branch as it was when the command started.
  let remote: DeliveryBranch
  let reach: ReachedSources
  let cache: CompileCache
  private let message: EditMessage

  /// Finds the sources, and fetches their branch.
  ///
  /// - Precondition: the route is a push or a pull request.
  package init(
    _ request: KeyRequest, message: EditMessage, sealer: KeyEdit.Sealer? = nil,
    through delivery: Delivery, cache: CompileCache = CompileCache()
  ) async throws {
    precondition(delivery.route.namesRemote, "an edit of the working tree needs no delivery")
    self.delivery = delivery
    self.request = request
    self.message = message
    self.sealer = sealer
    self.cache = cache
    let name: String = request.promotion?.firstKey?.text ?? request.assignments[0].key
    let site: Delivery.Site = try await delivery.site(
      of: delivery.resolve { _ in
        Delivery.Clues(key: ConfigPath(key: name.hasPrefix("/") ? name : "/" + name))
      })
    let remote: DeliveryBranch = try await delivery.destination(at: site)
    self.site = site
    self.remote = remote
    reach = await delivery.reach(from: site, on: remote)
    if reach.all.contains(where: { !$0.status.isContained(in: remote.tip, of: site.repository) }) {
      try await delivery.completeHistory(of: remote)
    }
  }

  package var repository: GitRepository { site.repository }

  /// Returns the name of the source that a plan is for; nil if none was found.
  package func sourceName(of plan: Plan) -> String? {
    (plan.coverage.awaited.first?.status ?? site.status)?.name
  }

  /// Makes the edit on top of the branch, and writes its commit without adding it to a branch.
  ///
  /// - Throws: `InvalidEdit` or `OperationError` if a source would refuse it.
  package func plan() async throws -> Plan { try await plan(onto: remote.tip) }

  /// Pushes or proposes the commit. If another push comes first, the plan is replaced.
  package func publish(_ plan: inout Plan) async throws -> Handover {
    try await delivery.publish(&plan, to: remote) { try await self.plan(onto: $0.tip) }
  }

  private func plan(onto tip: CommitID) async throws -> Plan {
    try await repository.fill([tip])
    let tree: SourceTree = try repository.tree(of: tip)
    try repository.requireSettings(in: tree)
    let edit: KeyEdit = try repository.edit(tree, for: request, sealer: sealer, cache: cache)
    try checkLists(of: edit)
    try await checkUnseenValues(of: edit)
    try await delivery.checkCopies(of: edit, in: tree, at: tip, of: repository, cache: cache)
    let keys: [ConfigPath] = edit.diff.changes.isEmpty ? edit.keys : edit.diff.changes.map(\.key)
    var plan = Plan(edit: edit, coverage: ChangeCoverage(of: keys, among: reach), parent: tip)
    guard !edit.files.isEmpty else { return plan }
    let commit: CommitID = try await repository.writeCommit(
      tree: repository.writeTree(edit.tree, onto: tip), parent: tip,
      message: edit.message(with: message))
    plan.newCommit = commit
    try await validate(commit, of: &plan)
    return plan
  }

  /// A list is given as a whole, so one that others have changed meanwhile would lose their items.
  private func checkLists(of edit: KeyEdit) throws {
    let unseen: [ConfigPath] = try edit.unseenLists {
      guard let head: CommitID = checkedOut else { return [try repository.tree(of: remote.tip)] }
      // A checkout may have no history in common with the remote.
      let base: CommitID? = try? repository.mergeBase(of: head, and: remote.tip)
      return try [head, base].compactMap(\.self).map { try repository.tree(of: $0) }
    }
    guard !unseen.isEmpty else { return }
    throw OperationError(
      .refused,
      "nothing was written: the remote has a newer version of the list \(shortList(of: unseen.map(\.text))). Run 'git pull', and give the list again with its changes"
    )
  }

  /// A copy and a removal take their value from the remote, whereas `diff` and `build` have shown the working tree.
  private func checkUnseenValues(of edit: KeyEdit) async throws {
    let unseen: [ConfigPath] = try await edit.unseenValues {
      guard let head: CommitID = checkedOut else { return [try repository.tree(of: remote.tip)] }
      // The checked-out branch may lack the source's directory.
      let working: SourceTree? = try? await JudgedTree.workingTree(of: repository)
      return [working, try repository.tree(of: head)].compactMap(\.self)
    }
    guard !unseen.isEmpty else { return }
    throw OperationError(
      .refused,
      "nothing was written: '\(oneLine(remote.name))' gives \(shortList(of: unseen.map(\.text))) another value than this checkout does. "
        + "Run 'git pull', or push or discard your own edits. Then check the value, and repeat the command"
    )
  }

  /// The commit of the user's checkout; nil if there is no checkout, or if it has no commit yet.
  private var checkedOut: CommitID? {
    site.clone == nil && !repository.isBare ? try? repository.resolve() : nil
  }

  /// Validates a commit as each source whose keys it changes would, and adds the results to its plan.
  private func validate(_ commit: CommitID, of plan: inout Plan) async throws {
    plan.change = try await ChangePlan(
      of: commit, changing: plan.edit.changedFields, in: plan.coverage, of: repository,
      clock: .system, cache: cache)
    for gap in plan.change.gaps { delivery.tell("warning: " + gap.warning) }
    if plan.edit.allowsPlaintext, !plan.carried.isEmpty {
      throw OperationError(
        .refused,
        "nothing was written: --allow-plaintext would also cover \(shortList(of: plan.carried.map(\.key.text))) of commits that are refused. Fix or revert those first"
      )
    }
    for result in plan.change.results {
      let isUpToMerger: Bool =
        delivery.route.provider != nil
        && result.diagnostics.allSatisfy {
          $0.severity != .error || Self.committerCodes.contains($0.code)
        }
      if !isUpToMerger { try InvalidEdit.check(result, of: plan.edit, in: repository) }
    }
    plan.approval = OwnerApproval(
      of: try repository.facts(of: commit), refusedWith: plan.change.diagnostics,
      needing: plan.change.reviewNeeds, changing: plan.edit.diff.changes.map(\.key),
      under: plan.edit.before.settings)
    if delivery.route.provider == nil, let review: ReviewRequest = plan.approval?.review {
      throw OperationError(.refused, review.refusal(of: delivery.noun))
    }
  }
}
