import Checkout
package import Compiler
package import GitSource
package import Reconciler
package import RecordModel
import Records

/// Decides what a rollback does, for the CLI and the console. It changes no branch and no key.
package struct RollbackPlanner: Sendable {
  /// The time that the CLI and the console give each prediction.
  package static let predictionLimit: Duration = .seconds(15)

  let request: RollbackRequest
  /// Nil if the cluster does not respond or has no such source. Git's ancestry then stands in.
  let source: StoredSource?
  let repository: GitRepository
  let clock: ReconcilerClock
  let cache: CompileCache
  /// The name of the branch in messages.
  package var branchLabel: String = "this branch"
  /// The time after which the rollback goes ahead without a prediction; nil for no limit.
  package var patience: Duration?

  package init(
    for request: RollbackRequest, of source: StoredSource?, in repository: GitRepository,
    clock: ReconcilerClock, cache: CompileCache = CompileCache()
  ) {
    self.request = request
    self.source = source
    self.repository = repository
    self.clock = clock
    self.cache = cache.publishing(only: source?.status.scope.only ?? .all)
  }

  var history: FileHistory { FileHistory(of: GitConfigSource(repository), cache: cache) }

  /// Plans the rollback as a child of the branch's latest commit.
  ///
  /// - Parameter write: writes a commit with that parent, without adding it to a branch.
  /// - Throws: `OperationError` or `GitError` if no commit would do what was asked.
  package func decide(
    onto tip: CommitID, write: (_ tree: String, _ message: String) async throws -> CommitID
  ) async throws -> Decision {
    let choice: Choice = try await choose(below: tip)
    var decision = Decision(commit: tip, target: choice.commit, wasLive: choice.wasLive)
    decision.preview.notes = choice.notes
    decision.restoredRevision = choice.restoredRevision
    guard let goal: Rollback.Goal = choice.goal else {
      decision.change = try repository.facts(of: tip).parents.first.map {
        LiveFiles.Rollback(commit: tip, parent: $0)
      }
      decision.sharedKeys = try keysOfOtherSources(changedBy: tip)
      return await forecasting(decision)
    }
    let live: LiveFiles? = try liveFiles(below: tip)
    // The branch still has the values that an emergency rollback has undone.
    let inGit: LiveFiles? = live?.committed
    let secrets: SecretHistory = try await secretHistory(for: choice, live: live ?? LiveFiles(tip))
    let accepted: LiveFiles? = try await liveSecrets(inPlaceOf: tip, after: inGit)
    let (rollback, kept) = try await prepare(
      goal, of: choice, onto: tip, after: inGit,
      keeping: request.keepsSecrets ? .all : .ciphertexts(secrets.unchanged), of: accepted)
    if request.isRestore {
      try await note(
        secrets, in: rollback, after: live, dropsWaiting: accepted != nil, to: &decision.preview)
    }
    try noteReach(of: rollback, keeping: kept, in: &decision)
    var approvals: [Approval] = []
    if rollback.changesNothing {
      // The branch has the rollback already, but other sources may still lack it.
      decision.sharedKeys = try keysOfOtherSources(
        changedBy: request.isRestore ? tip : choice.commit
      ).filter { !kept.contains($0) }
      if case .revert = goal {
        decision.change = LiveFiles.Rollback(
          commit: tip, undoing: choice.commit,
          since: choice.wasLive ? rollback.earlier : choice.commit)
      }
      let unchanged: Decision = await forecasting(decision)
      guard let refused: [CommitFacts] = try await revertsToReplace(for: unchanged, after: live)
      else { return unchanged }
      approvals = try await self.approvals(of: refused, for: goal)
    }
    if request.isRestore || request.revertsWaiting, let inGit {
      decision.preview.warnings += try await discarded(by: rollback, after: inGit)
    }
    decision.commit = try await write(rollback.tree, message(of: rollback, approving: approvals))
    decision.isNew = true
    decision.preview.warnings += try await bystanders(of: choice, in: decision.commit)
    if !request.isRestore, !rollback.changesNothing {
      decision.change = LiveFiles.Rollback(commit: decision.commit, parent: tip)
    }
    return try await checked(forecasting(decision), of: rollback)
  }

  private func checked(_ planned: Decision, of rollback: Rollback) async throws -> Decision {
    var decision: Decision = planned
    // Like the forecast, this prediction may fail without stopping the rollback.
    var others: (errors: [Diagnostic], needs: [ReviewNeed])?
    do {
      others = try await withTimeLimit(patience) { [parent = rollback.parent] in
        try await denialsOfOtherSources(for: planned, onto: parent)
      }
    } catch {
      decision.preview.notes.append(
        "can't determine whether other sources will accept the commit: \(error)")
    }
    decision.denials = others?.errors ?? []
    decision.approval = OwnerApproval(
      of: try repository.facts(of: decision.commit),
      refusedWith: decision.denials + (decision.refusal?.errors ?? []),
      needing: decision.reviewNeeds + (others?.needs ?? []),
      changing: decision.ownKeys + decision.sharedKeys,
      under: readSettings(try repository.tree(of: rollback.parent)) ?? Settings())
    if let denial: Diagnostic = decision.denials.first {
      decision.preview.warnings.append(
        "another source refuses this rollback until an owner approves it: "
          + denial.message + countOfOthers(in: decision.denials))
    }
    if request.isForced {
      decision.refusal = nil
    } else {
      try await source?.checkTransaction(of: decision.ownKeys.count)
    }
    return decision
  }

  /// Returns a warning if the rollback undoes commits of anyone but its own author and that of the named commit.
  private func bystanders(of choice: Choice, in rollback: CommitID) async throws -> [String] {
    guard let source, let range: ClosedRange<Int64> = choice.undoneRevisions else { return [] }
    let reader: TimelineReader = source.timeline(through: range.upperBound)
    _ = try await reader.state(at: range.lowerBound)
    var known: [String] = [try repository.facts(of: rollback).author.email]
    if !request.isRestore,
      let record: CommitRecord = try await source.records.entries(at: [range.lowerBound])[
        range.lowerBound]?.applied
    {
      known.append(record.mainContribution.facts.changeAuthor.email)
    }
    return try await source.warnings(
      aboutUndoing: reader.timeline.states(after: range.lowerBound - 1), besides: known)
  }

  /// Names the files and keys that the rollback leaves alone, the values that running code may reject, and the keys of
  /// other sources that it changes.
  private func noteReach(
    of rollback: Rollback, keeping kept: [ConfigPath], in decision: inout Decision
  ) throws {
    if !rollback.untouched.isEmpty {
      decision.preview.notes.append(
        "files that were not rolled back: " + shortList(of: rollback.untouched))
    }
    decision.preview.note(delegated: rollback.delegated.map(\.text))
    let incompatible: [Diagnostic] = try BaseSchemas.warnings(
      from: repository.tree(of: rollback.parent), to: rollback.files, cache: cache)
    if let first: Diagnostic = incompatible.first {
      decision.preview.warnings.append(
        "\(repository.directory.prefix + first.span.fileAndLine): \(first.message) [\(first.code.rawValue)]"
          + countOfOthers(in: incompatible))
    }
    let shared: [VisibleChange] = try changesOfOtherSources(
      from: rollback.parent, to: rollback.files)
    decision.sharedKeys = shared.map(\.key)
    decision.preview.note(shared: shared, kept: kept)
    guard !decision.sharedKeys.isEmpty else { return }
    decision.preview.warnings += try freezeWarnings(for: decision.sharedKeys, at: rollback.parent)
  }

  private func prepare(
    _ goal: Rollback.Goal, of choice: Choice, onto tip: CommitID, after live: LiveFiles?,
    keeping secrets: EarlierFiles.KeptSecrets, of accepted: LiveFiles?
  ) async throws -> (rollback: Rollback, kept: [ConfigPath]) {
    let revertsWaiting: Bool = request.revertsWaiting && !request.isRestore
    if revertsWaiting, live == nil {
      throw OperationError(
        .unknown,
        "\(branchLabel) does not contain a source's live commit; pull, or check --repo and --source"
      )
    }
    func plan(reaching keys: KeyFilter) async throws -> Rollback {
      try await Rollback(
        goal, onto: tip, droppingAllAfter: revertsWaiting ? live : nil,
        verifiedOn: choice.wasLive ? live : nil, keeping: secrets, of: accepted, reaching: keys,
        in: repository,
        cache: cache)
    }
    let rollback: Rollback = try await plan(reaching: cache.only)
    if !request.isForced {
      try rollback.checkRecipients()
      try checkOutcome(of: rollback)
    }
    if rollback.changesNothing, case .revert = goal {
      try await checkHadEffect(choice, reverting: goal)
    }
    return try await extending(rollback, of: goal, plan: plan)
  }

  /// Returns nil if the live files are unknown, or not part of this branch.
  func liveFiles(below tip: CommitID) throws -> LiveFiles? {
    guard let files: LiveFiles = source?.status.liveFiles,
      try repository.isAncestor(files.commit, of: tip)
    else { return nil }
    return files
  }

  /// Returns a review with all facts that the store has.
  func review() async throws -> CommitReview {
    CommitReview(
      of: GitConfigSource(repository),
      as: try await source?.view(clock: clock, cache: cache)
        ?? SourceView(facts: nil, requiresSignatures: false, clock: clock, cache: cache),
      cut: try repository.shallowCommits())
  }

  func rejections() async throws -> [CommitID: RejectionRecord] {
    guard let source else { return [:] }
    return try await source.records.latestRejections(of: source.status.name)
  }

  /// Returns nil if a branch that has the rollback's change needs no further commit. It needs one if
  /// all its reverts are refused, or if it has only a manual fix, which can't go first.
  private func revertsToReplace(for decision: Decision, after live: LiveFiles?) async throws
    -> [CommitFacts]?
  {
    guard let source, let live,
      decision.preview.changes?.isEmpty == false || source.status.mode == .rolledBack
    else { return nil }
    let git = GitConfigSource(repository)
    let reverts: [CommitFacts] = try await CommitReview(of: git, as: .gitAlone(cache))
      .claimedReverts(upTo: git.resolve(decision.commit.text), after: live.commit)
      .filter { request.isRestore || $0.claimedReverts.contains(decision.target) }
    for revert in reverts where try await !source.hasDenied(revert.commit) { return nil }
    guard reverts.isEmpty else { return reverts }
    return !request.isRestore && decision.preview.changes?.isEmpty == false ? [] : nil
  }

  /// Takes responsibility for the refused reverts that contain this very rollback and nothing else.
  private func approvals(of reverts: [CommitFacts], for goal: Rollback.Goal) async throws
    -> [Approval]
  {
    var found: [Approval] = []
    for revert in reverts where revert.parents.count == 1 {
      let own: Rollback? = try? await Rollback(
        goal, onto: revert.parents[0], in: repository, cache: cache)
      if own?.tree == revert.tree { found.append(.commit(revert.commit)) }
    }
    return found
  }

  /// Returns a warning if the rollback also takes changes off the branch that are not live yet.
  private func discarded(by rollback: Rollback, after live: LiveFiles) async throws -> [String] {
    if let old: KeySpace = try await history.keys(of: live),
      let new: KeySpace = try await history.keys(of: LiveFiles(rollback.parent)),
      KeySpaceDiff(from: old, to: new).changes.isEmpty
    {
      return []
    }
    let names: [String] = try DirectoryHistory(of: repository).commits(
      reachableFrom: rollback.parent, butNotFrom: live.commit
    )
    .filter { !live.reverts.contains($0) }.map(repository.facts)
    .map { "\($0.commit.short) by \(oneLine($0.changeAuthor.name))" }
    return names.isEmpty
      ? []
      : [
        "this also reverts the configuration in commits that are not live yet: "
          + shortList(of: names)
      ]
  }

  private func message(of rollback: Rollback, approving approvals: [Approval]) -> String {
    var message: String = rollback.message
    // A squash may keep only the title.
    let waivers: [Waiver] =
      (request.allowsPrune ? [.prune] : []) + (request.allowsPlaintext ? [.plaintext] : [])
    let consents: String = waivers.map { " " + $0.tag }.joined()
    message.insert(contentsOf: consents, at: message.firstIndex(of: "\n") ?? message.endIndex)
    if let reason: String = request.reason {
      message += "\nReason: \(oneLine(reason, bytes: CommitFacts.bodyBytes))\n"
    }
    if !waivers.isEmpty || !approvals.isEmpty { message += "\n" }
    if !approvals.isEmpty { message += Approval.line(for: approvals) + "\n" }
    return message + waivers.map { $0.trailer + ": true\n" }.joined()
  }

  private func checkOutcome(of rollback: Rollback) throws {
    guard source != nil || rollback.files.nestedSources.isEmpty else {
      throw OperationError(
        .unknown,
        "nothing was written: the repository's root has no configsync.yaml. Name the source's "
          + "directory with --path: \(shortList(of: rollback.files.nestedSources))")
    }
    guard let mismatch: String = rollback.mismatch else { return }
    throw OperationError(
      .refused,
      "nothing was written, because \(mismatch). To see those values, add --force --dry-run, and to accept them, --force. "
        + "To restore all keys instead, use --to \(rollback.earlier.short). "
        + RollbackRefusal.emergencyAdvice)
  }

  /// Undoing a commit of code must not pass for the rollback of the change before it.
  private func checkHadEffect(_ choice: Choice, reverting goal: Rollback.Goal) async throws {
    var base: CommitID = choice.commit
    if case .revert(let revision, let previous) = goal, previous?.rollbacks.last?.part != nil {
      base = revision.commit
    }
    guard let source,
      try await Rollback(goal, onto: base, in: repository, cache: cache).changesNothing
    else { return }
    if !cache.only.isAll {
      let whole = try await Rollback(
        goal, onto: base, in: repository, cache: cache.unfiltered)
      let others: [ConfigPath] = try keysOfOtherSources(from: base, to: whole.files)
      guard others.isEmpty else {
        throw OperationError(
          .unknown,
          "nothing was rolled back, because commit \(choice.commit.short) changed only keys that source \(source.status.name) doesn't publish: "
            + shortList(of: others.map(\.text)) + ". Choose their source with --source or --context"
        )
      }
    }
    let latest: Int64? = try await source.timeline().first { $0.changesKeys(matching: cache.only) }?
      .revision
    throw OperationError(
      .refused,
      "nothing was rolled back, because commit \(choice.commit.short) changed no configuration of source \(source.status.name)"
        + (latest.map { ". Its latest change is revision \($0): see 'configsync show \($0)'" } ?? "")
    )
  }
}
