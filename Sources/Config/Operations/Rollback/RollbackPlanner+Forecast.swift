import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

/// Predicts what the reconciler does with a rollback, by asking the reconciler's own `Backlog`.
extension RollbackPlanner {
  /// The state in which the reconciler gets a rollback.
  private struct Start: Sendable {
    let commit: CommitID
    let parent: CommitID
    let live: LiveFiles
    /// The compiled live files.
    let before: Compilation?
    /// The result of making only the rollback's change to them; nil if it can't go first.
    let alone: Compilation?
  }

  /// Adds the preview and the prediction. A rollback is delivered even without them: there may be an incident.
  func forecasting(_ decision: Decision) async -> Decision {
    var result = decision
    do {
      guard let start = try await preview(&result) else { return result }
      let review = try await review()
      let prediction = try await withTimeLimit(patience) {
        try await review.predict(start.commit, on: start.live, arriving: .now)
      }
      try await add(prediction, from: start, to: &result)
    } catch {
      result.preview.notes.append(
        "can't determine whether the reconciler will accept the commit: \(error)")
    }
    return result
  }

  /// Returns true if a waiting commit is a revert, and its values confirm that.
  func isRollback(_ commit: CommitID) async throws -> Bool {
    guard let source, let live: LiveFiles = try liveFiles(below: commit),
      let parent: CommitID = try repository.facts(of: commit).parents.first
    else { return false }
    let review = CommitReview(of: GitConfigSource(repository), as: .gitAlone(cache))
    // It may undo a live change, or one that waits as well.
    if try await review.rollback(
      in: commit, on: LiveFiles(live.commit), history: LiveHistory(source.timeline())) != nil
    {
      return true
    }
    return try await review.rollback(
      in: commit, on: LiveFiles(parent), history: LiveHistory(assumingAncestorsOf: parent)) != nil
  }

  /// Adds the changes of the live keys, and returns nil if the commit is live already.
  private func preview(_ decision: inout Decision) async throws -> Start? {
    let git = GitConfigSource(repository)
    let commit: CommitID = try await git.resolve(decision.commit.text)
    let parent: CommitID = decision.isNew ? try await git.resolve(commit.text + "^") : commit
    let review: CommitReview = try await review()
    let known: LiveFiles? = try liveFiles(below: parent)
    let live: LiveFiles =
      if let known { known } else { try await review.liveFiles(at: parent) ?? LiveFiles(parent) }
    let settings: Settings = readSettings(try await git.tree(of: live.commit)) ?? Settings()
    decision.isStaged =
      settings.rollout != nil || source?.status.registration?.hasOwnRollout == true
    let start: LiveFiles = known ?? LiveFiles(parent)
    let before: Compilation? = try await compilation(of: start)
    if let before { try await preview(&decision, on: start, compiledAs: before, parent: parent) }
    decision.hasLiveCommit = known != nil
    try await noteDrift(in: &decision, from: known)
    try await noteRotations(in: &decision)
    guard commit != live.commit else { return nil }
    let past: LiveHistory =
      if let source, known != nil { LiveHistory(source.timeline()) } else {
        LiveHistory(assuming: live)
      }
    let alone = try await review.rollback(in: commit, on: live.committed, history: past)
    if alone?.undoing.undoesRollback == true, decision.isNew {
      decision.preview.warnings.append(RollbackPreview.returningValues)
    }
    if let result: Compilation = alone?.result, result.keySpace != nil, known == live.committed,
      !request.isRestore, let before
    {
      preview(&decision, goingFirst: result, after: before)
    }
    return Start(
      commit: commit, parent: parent, live: live, before: before,
      alone: alone?.undoing.undoesRollback == false ? alone?.result : nil)
  }

  private func add(
    _ prediction: CommitReview.Prediction, from start: Start, to decision: inout Decision
  )
    async throws
  {
    decision.isIsolated = prediction.isIsolated
    decision.reviewNeeds = prediction.reviewNeeds.filter {
      // A merged commit that the rollback releases has had its own review.
      decision.isNew && ($0.commit ?? start.commit == start.commit || $0.approval != nil)
    }
    let isInOrder = prediction.after == LiveFiles(start.commit) && prediction.freeze == nil
    if decision.isNew, decision.hasLiveCommit, isInOrder, let before = start.before {
      try previewReleased(by: &decision, after: before)
    }
    let waits = prediction.waits.filter { reason in
      if case .frozen = reason { source?.status.followsCheckout != true } else { true }
    }
    decision.preview.note(waits: (source?.status.mode == .suspended ? [.suspended] : []) + waits)
    let errors = prediction.compilation.diagnostics
    guard decision.isNew, prediction.compilation.keySpace == nil, errors.first?.code != .rolloutHeld
    else { return }
    let own = start.alone
    let refusal = RollbackRefusal(
      of: decision.isIsolated || own?.keySpace == nil ? own?.diagnostics ?? errors : errors)
    // Git has to catch up with an emergency rollback, even while another commit has broken the branch.
    let isBroken = try await history.keys(of: LiveFiles(start.parent)) == nil
    decision.refusal =
      start.live.isAhead && decision.preview.changesNothing && isBroken ? nil : refusal
  }

  /// Compares the live keys with those that have the rollback, and none of the commits that wait.
  private func preview(
    _ decision: inout Decision, on live: LiveFiles, compiledAs before: Compilation, parent: CommitID
  ) async throws {
    let tree: SourceTree = try await GitConfigSource(repository).tree(of: decision.commit)
    var after: Compilation = compileValues(tree, cache: cache)
    if decision.isNew {
      let old: Compilation = compileValues(try repository.tree(of: parent), cache: cache)
      decision.preview.access = AccessRights(after.settings.access).differences(
        from: AccessRights(old.settings.access))
    }
    if let change: LiveFiles.Rollback = decision.change,
      let alone: Compilation = try await compilation(of: live.adding(change)), alone.keySpace != nil
    {
      after = alone
    }
    decision.aim(at: after, from: before)
  }

  private func compilation(of files: LiveFiles) async throws -> Compilation? {
    try await history.tree(of: files).map { compileValues($0, cache: cache) }
  }

  /// Adds the changes of the waiting commits that go live with the rollback.
  private func previewReleased(by decision: inout Decision, after live: Compilation) throws {
    let own = Set(decision.preview.changes ?? [])
    let result: Compilation = compileValues(try repository.tree(of: decision.commit), cache: cache)
    decision.preview.compare(live, with: result)
    decision.keys = result.keySpace
    let others: [String] = (decision.preview.changes ?? []).filter { !own.contains($0) }.map(\.key)
    guard let warning: String = ChangeForecast.warning(about: others, releasedBy: "rollback") else {
      return
    }
    decision.preview.warnings.append(warning)
  }

  private func preview(
    _ decision: inout Decision, goingFirst result: Compilation, after live: Compilation
  ) {
    decision.aim(at: result, from: live)
    guard !decision.preview.access.isEmpty, result.settings.access == live.settings.access else {
      return
    }
    decision.preview.warnings.append(
      "the permissions change only once all commits before the rollback are live")
  }

  private func noteRotations(in decision: inout Decision) async throws {
    guard let source, let revision: Int64 = decision.restoredRevision,
      let keys: KeySpace = decision.keys
    else { return }
    let isSecret: (String) -> Bool = { keys[ConfigPath(key: $0)]?.secret != nil }
    decision.preview.note(
      rotated: try await source.rotatedKeys(after: revision, isSecret: isSecret).filter(isSecret))
  }

  /// Finds the keys whose stored values are neither those of the live files nor those of the rollback.
  private func noteDrift(in decision: inout Decision, from files: LiveFiles?) async throws {
    guard let files, let wanted: KeySpace = decision.keys,
      let live: KeySpace = try await history.keys(of: files),
      let stored: [ConfigPath: StoredItem] = try await source?.items()
    else { return }
    let drifted: [String] = wanted.items.filter { key, item in
      item.secret == nil && live[key].hasValue(of: item)
        && (stored[key].map { $0.compare(with: item) } ?? false) == false
    }.map(\.key.text)
    decision.preview.note(drifted: drifted)
  }
}
