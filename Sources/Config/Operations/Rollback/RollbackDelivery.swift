import Checkout
import Compiler
package import GitSource
import Reconciler
package import RecordModel
package import Records

/// A return to an earlier state that was not written, because it would change the keys of other sources.
package struct SharedRollback: Error {
  package let changes: [RollbackPreview.Change]
  /// The command line that accepts those changes.
  package let command: String
}

/// Carries out a rollback through Git: plans the commit, publishes it, and follows it.
package struct RollbackDelivery {
  let delivery: Delivery
  let site: Delivery.Site
  /// Nil if the commit is for the current branch.
  let remote: DeliveryBranch?
  let reach: ReachedSources
  private let request: RollbackRequest

  /// Finds the source that a rollback is for.
  ///
  /// - Parameter request: reads the user's request, in which a name may stand for a branch or tag of the clone.
  package static func resolve(
    through delivery: Delivery, request: (GitRepository?) throws -> RollbackRequest
  ) async throws -> Delivery.Resolution {
    try await delivery.resolve { clone in
      let request: RollbackRequest = try request(clone)
      var clues = Delivery.Clues(
        needsCluster: true, isRelativeToStore: true, isRestore: request.isRestore)
      switch request.point {
      case .revision(let number): clues.revision = number
      case .time, nil: break
      case .commit(let name), .name(let name):
        // A clone that is behind gets the commit only with the fetch.
        clues.commit = try? clone?.resolve(name)
        clues.needsCluster = request.revertsWaiting
        clues.isRelativeToStore = false
        clues.isRelativeToHead = name.hasPrefix("HEAD")
      }
      return clues
    }
  }

  /// Opens the source's repository, fetches its branch, and lists the other sources that follow it.
  package init(
    _ request: RollbackRequest, for found: Delivery.Resolution, through delivery: Delivery
  ) async throws {
    self.request = request
    self.delivery = delivery
    site = try await delivery.site(of: found)
    remote = site.publishes ? try await delivery.destination(at: site) : nil
    if let remote { try await delivery.completeHistory(of: remote) }
    reach = await delivery.reach(from: site, on: remote)
  }

  package var repository: GitRepository { site.repository }
  /// Nil if the cluster does not respond, or has no source for the repository.
  package var source: SourceStatus? { site.status }
  /// The remote's branch; nil if the commit is for the current one.
  package var branch: String? { remote?.name }

  /// Writes the rollback's commit without adding it to a branch.
  ///
  /// - Parameter command: returns the command line that repeats the rollback of a commit.
  /// - Throws: `OperationError` if a source would refuse it; `SharedRollback` if it needs the user's consent.
  package func plan(repeatedBy command: (CommitID) -> String) async throws
    -> RollbackPlanner.Decision
  {
    let tip: CommitID = try remote?.tip ?? repository.resolve()
    if site.clone == nil, !request.isForced { try checkHead(isNotBehind: tip) }
    return try await plan(onto: tip, repeatedBy: command)
  }

  /// Pushes, proposes or commits a rollback. If another push comes first, it is planned again, and must change the same values.
  package func publish(
    _ decision: inout RollbackPlanner.Decision, repeatedBy command: (CommitID) -> String
  ) async throws -> Handover {
    guard decision.isNew else { return .nothing }
    guard let remote else {
      try repository.advance(to: decision.commit)
      return .committed
    }
    let shown: RollbackPlanner.Decision = decision
    return try await delivery.publish(&decision, to: remote) { moved in
      let next: RollbackPlanner.Decision = try await plan(onto: moved.tip, repeatedBy: command)
      guard next.isSameRollback(as: shown) else {
        throw OperationError(
          .unknown,
          "nothing was pushed, because '\(oneLine(remote.name))' has changed since the preview. Repeat the command"
        )
      }
      for warning in next.preview.warnings where !shown.preview.warnings.contains(warning) {
        delivery.tell("warning: " + warning)
      }
      return next
    }
  }

  private func plan(onto tip: CommitID, repeatedBy command: (CommitID) -> String) async throws
    -> RollbackPlanner.Decision
  {
    var decision: RollbackPlanner.Decision = try await decide(onto: tip)
    try check(decision, repeatedBy: command(decision.target))
    decision.preview.warnings += [coverage(of: decision).warning].compactMap(\.self)
    guard decision.isNew else { return decision }
    if delivery.route.provider != nil, let warning: String = decision.approval?.warning {
      decision.preview.warnings.append(warning)
    }
    if delivery.route.provider != nil, site.status?.state?.kind == .stale {
      decision.preview.warnings.append(
        "the source is stale, so the pull request may not get its status. "
          + RollbackRefusal.emergencyAdvice)
    }
    if remote == nil, let review: ReviewRequest = decision.review {
      decision.preview.warnings.append(
        "the rollback needs \(review.summary), so open a pull request for it")
    }
    if request.isRestore, site.isClusterSilent, remote != nil {
      decision.preview.warnings.append(
        "the cluster doesn't respond, so all keys of the repository are restored, whichever source publishes them"
      )
    }
    return decision
  }

  func coverage(of decision: RollbackPlanner.Decision) -> ChangeCoverage {
    ChangeCoverage(of: decision.sharedKeys, among: reach)
  }

  private func decide(onto tip: CommitID) async throws -> RollbackPlanner.Decision {
    let plan: @Sendable (StoredSource?) async throws -> RollbackPlanner.Decision = {
      [request, repository, branch, delivery] source in
      var planner = RollbackPlanner(for: request, of: source, in: repository, clock: .system)
      planner.patience = max(RollbackPlanner.predictionLimit, delivery.group.patience)
      if let branch { planner.branchLabel = "the remote's branch '\(branch)'" }
      return try await planner.decide(onto: tip) {
        try await repository.writeCommit(tree: $0, parent: tip, message: $1)
      }
    }
    guard let status: SourceStatus = site.status else { return try await plan(nil) }
    return try await delivery.group.current.follow { try await plan($0.source(status)) }
  }

  private func check(_ decision: RollbackPlanner.Decision, repeatedBy command: String) throws {
    if request.isRestore, !request.allowsShared, decision.isNew,
      case let changes = changesOfOtherSources(in: decision), !changes.isEmpty
    {
      throw SharedRollback(changes: changes, command: command + " --shared")
    }
    let isUpToOwner: Bool =
      delivery.route.provider != nil && decision.approval != nil
      && decision.refusal?.errors.allSatisfy { $0.code == .ownerDenied } == true
    if let refusal: RollbackRefusal = decision.refusal, !isUpToOwner {
      throw OperationError(
        .refused,
        "nothing was written, because the reconciler would refuse this rollback: "
          + "\(summary(of: refusal.errors)). " + refusal.advice)
    }
    if delivery.route.provider == nil, remote != nil, let review: ReviewRequest = decision.review {
      throw OperationError(
        .refused,
        review.refusal(of: delivery.noun) + ", or have someone in 'onCall' roll it back. "
          + RollbackRefusal.emergencyAdvice)
    }
    guard decision.denials.isEmpty || request.isForced || delivery.route.provider != nil else {
      throw OperationError(
        .refused,
        "nothing was written, because another source would refuse this rollback, and then every later commit: "
          + "\(summary(of: decision.denials)). Use --pull-request, so that an owner can merge it. "
          + RollbackRefusal.emergencyAdvice)
    }
  }

  /// Without its own source, the rollback is one of all keys, and only other clusters can say which are theirs.
  /// One that is unreachable may have any of them.
  private func changesOfOtherSources(in decision: RollbackPlanner.Decision) -> [RollbackPreview
    .Change]
  {
    guard source == nil else { return decision.preview.sharedChanges }
    let filtered: [ReachedSource] = reach.all.filter { !$0.status.scope.only.isAll }
    return (decision.preview.changes ?? []).filter { change in
      !reach.gaps.isEmpty || filtered.contains { $0.covers(ConfigPath(key: change.key)) }
    }
  }

  /// - Precondition: there is an error.
  private func summary(of errors: [Diagnostic]) -> String {
    TerminalText.line(
      "\(repository.directory.prefix + errors[0].span.file): \(errors[0].message) [\(errors[0].code.rawValue)]"
        + countOfOthers(in: errors))
  }

  /// - Throws: `OperationError` if the commit to revert is relative to a HEAD that lacks the latest commits.
  private func checkHead(isNotBehind tip: CommitID) throws {
    guard case .undo(.name(let name)) = request.goal,
      name.prefix(while: { !"^~".contains($0) }) == "HEAD",
      case let head = try repository.resolve(), head != tip,
      try repository.isAncestor(head, of: tip)
    else { return }
    throw OperationError(
      .refused,
      "nothing was written, because HEAD (\(head.short)) is behind the remote (\(tip.short)). Pull, or name a revision from 'configsync log'"
    )
  }
}

extension RollbackPlanner.Decision: PlannedCommit {
  var newCommit: CommitID? { isNew ? commit : nil }
}
