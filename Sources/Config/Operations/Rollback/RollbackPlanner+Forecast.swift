import Checkout
import Compiler
import GitSource
import Reconciler
import RecordModel
import Records

/// Predicts what the reconciler does with a rollback, by asking the reconciler's own `Backlog`.
extension RollbackPlanner {
  /// Adds the prediction. A rollback is delivered even without one: there may be an incident.
  func forecasting(_ decision: Decision) async -> Decision {
    var result: Decision = decision
    do {
      try await forecast(&result)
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

  private func forecast(_ decision: inout Decision) async throws {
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
    guard commit != live.commit else { return }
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
    // Without the store, it is unknown which values were live recently.
    let forecast: CommitReview.Forecast = try await review.forecast(of: commit, after: live) {
      known == nil ? nil : source?.status.rollout?.record.settings ?? $0
    }
    decision.isIsolated = forecast.isIsolated
    decision.reviewNeeds = decision.isNew ? forecast.reviewNeeds : []
    if decision.isNew, known != nil, forecast.isAppliedInOrder, let before {
      try previewReleased(by: &decision, after: before)
    }
    let waits: [WaitReason] = forecast.waits.filter { reason in
      if case .frozen = reason { source?.status.followsCheckout != true } else { true }
    }
    decision.preview.note(
      waits: (source?.status.mode == .suspended ? [.suspended] : []) + waits)
    guard decision.isNew, let errors: [Diagnostic] = forecast.errors else { return }
    let own: Compilation? = alone?.undoing.undoesRollback == false ? alone?.result : nil
    let refusal = RollbackRefusal(
      of: decision.isIsolated || own?.keySpace == nil ? own?.diagnostics ?? errors : errors)
    // Git has to catch up with an emergency rollback, even while another commit has broken the branch.
    let isBroken: Bool = try await history.keys(of: LiveFiles(parent)) == nil
    decision.refusal = live.isAhead && decision.preview.changesNothing && isBroken ? nil : refusal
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
