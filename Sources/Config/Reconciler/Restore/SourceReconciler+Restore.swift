import Compiler
import ConfigModel
import RecordModel

extension SourceReconciler {
  /// Keeps a standby's watermark current, since any reconciler may be the one that survives.
  func watchForRestore(_ options: ReconcileOptions) async throws {
    let opening = Opening(tip: try await source.tip(), name: try await name(options), prefix: .root)
    let reader = StateReader(target: target, source: opening.name)
    try await loadWatermark(for: opening)
    memory.hasLed = false
    try await SourceRun(self, options, reader, to: opening, from: reader.read()).restore
      .suspendIfRestored()
  }

  /// Gives an empty store the commit that was live in the one that it replaces, and that one's open decisions.
  /// Later commits are then validated and staged as usual.
  ///
  /// - Returns: the state afterwards.
  func refill(
    _ actual: ActualState, with reader: StateReader, for opening: Opening, options: ReconcileOptions
  ) async throws -> ActualState {

    try await loadWatermark(for: opening)
    guard actual.head == nil, actual.suspension == nil, let known: Watermark = memory.watermark
    else { return actual }
    if !options.acceptsRewrite, try await !source.isAncestor(known.head, of: opening.tip) {
      throw ReconcileError.rewritten(head: known.head, tip: opening.tip)
    }
    var start: Opening = opening
    start.tip = known.rebuildStart ?? opening.tip
    // Another reconciler may have reverted or corrected values of that commit, which must not return.
    if !memory.hasLed, known.suspension?.isSuspended != true,
      known.lostRejections(in: actual).isEmpty
    {
      start.tip =
        try await RevertClaim.lastCommit(after: start.tip, to: opening.tip, of: source) ?? start.tip
      start.tip = try await lastUnstaged(after: start.tip, upTo: opening.tip, options: options)
    }
    let run = SourceRun(self, options, reader, to: start, from: actual)
    try await run.store.write(nil, restoring: known.lostRejections(in: actual))
    let rollback: SuspensionRecord? = known.lostRollback(in: actual)
    if known.rebuildStart != nil, try await source.isAncestor(start.tip, of: opening.tip) {
      // Another reconciler may have applied later commits, and an operator may have overridden keys.
      run.restore.laysBase =
        !memory.hasLed && start.tip != opening.tip
        && run.store.actual.rejections[opening.tip] == nil
        || known.suspension?.isSuspended == true
      try await run.complete(began: { _ in }, finished: { _, _ in })
    }
    if let lost: SuspensionRecord = known.suspension, lost.isSuspended || rollback != nil {
      var record = SuspensionRecord(
        isSuspended: true, by: "configsync",
        reason:
          "the store was rebuilt during \(rollback == nil ? "a suspension" : "an emergency rollback") by \(lost.by): \(lost.reason)",
        time: now)
      record.needsForce = rollback == nil ? nil : true
      record.isAfterRestore = run.restore.laysBase ? true : nil
      if rollback != nil { record.reason += ". Revert that change, and resume with --force" }
      if run.store.actual.head == nil {
        record.reason += ". The source has no keys until it resumes"
      }
      try await run.store.write(record)
    }
    memory.watermark = nil
    run.restore.noteWatermark()
    return try await reader.read()
  }

  /// Returns the last commit that would go live after a base without waiting for a rollout or the end of a freeze.
  private func lastUnstaged(after base: CommitID, upTo tip: CommitID, options: ReconcileOptions)
    async throws -> CommitID
  {
    var review = CommitReview(of: source, cache: cache)
    review.requiresSignatures = options.requiresSignatures
    var live: CommitID = base
    var current: Compilation = compileValues(try await source.tree(of: base), cache: cache)
    for commit in try await source.commits(after: base, to: tip) ?? [] {
      guard let old: KeySpace = current.keySpace,
        try clock.freeze(by: current.settings.freezes) == nil
      else { break }
      let next: Compilation = try await review.verdict(
        on: commit, after: live, LiveHistory(assumingAncestorsOf: live))
      guard let new: KeySpace = next.keySpace else { continue }
      let staging: RolloutSettings? = rollout.settings ?? current.settings.rollout
      guard staging == rollout.settings ?? next.settings.rollout,
        KeySpaceDiff(from: old, to: new).changes.allSatisfy({
          staging?.stagedFolder(of: Array($0.key.text.utf8)) == nil
        })
      else { break }
      live = commit
      current = next
    }
    return live
  }

  private func loadWatermark(for opening: Opening) async throws {
    guard memory.watermark == nil,
      let saved: Watermark = watermarks?.load(of: opening.name, now: clock.now()),
      try await source.hasFetched(saved.head)
    else { return }
    memory.watermark = saved
  }
}
