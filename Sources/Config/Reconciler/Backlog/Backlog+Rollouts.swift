import RecordModel

/// The state of a source's rollout records.
struct RolloutSituation {
  /// The extent to which a reconciler's commits are those of the branch.
  enum Freshness: Sendable {
    case current
    /// A single run reads somebody's clone, which may be old or have commits of its own.
    case unknown
    /// The last fetch has failed, or the branch has moved since.
    case outdated
  }

  /// The rollout that runs or has passed.
  var record: RolloutRecord?
  /// The records of failed rollouts; nil for a corrupt one.
  var failures: [RolloutRecord?] = []
  /// False if the candidate was edited, or the source was suspended since the rollout began.
  var isIntact: Bool = true
  var freshness: Freshness = .current
  /// The last commit that the reconciler knows, if the branch may have further ones.
  var staleTip: CommitID?
  /// The unanswered skip or retry.
  var decision: RolloutDecision?
  /// True if the commit of `decision` carries staged changes of refused commits.
  var carriesRefused: Bool = false
  /// The commits that were rejected after `decision` was made, which it can't override.
  var laterRejections: Set<CommitID> = []
  /// A rejected commit that a rewrite has removed, and the revision that has its values.
  var rewrite: (aborted: CommitID, heir: PendingRevision)?

  var hasPassed: Bool { record?.phase == .passed }
}

extension Backlog {
  /// The cleanup that is due while no rollout can run.
  var closingAction: RolloutAction? {
    let reason: String? =
      if baseline.mode == .suspended { "the source is suspended" } else if baseline.staging == nil {
        "the source has no rollout settings"
      } else { baseline.freeze.map { "changes are frozen until \($0.endText)" } }
    if let reason, rollout.record != nil || rollout.decision != nil {
      return .close(because: reason)
    }
    guard baseline.staging == nil, baseline.mode != .suspended else { return nil }
    return rollout.failures.first.map { .forget($0) }
  }

  /// Returns nil if no rollout is involved in what happens next.
  func rolloutStep(for revisions: [PendingRevision]) -> Step? {
    for failure in rollout.failures where isReleased(failure) { return .rollout(.forget(failure)) }
    if baseline.catchUpCount == 0, let action: RolloutAction = supersession {
      return .rollout(action)
    }
    if let record: RolloutRecord = rollout.record {
      if let step: Step = step(during: record, for: revisions) { return step }
    } else if revisions.first?.passesAtOnce == true {
      return nil
    }
    // A reconciler that has not seen the commit leaves the answer to one that has.
    if let decision: RolloutDecision = rollout.decision,
      rollout.freshness == .current || position(of: decision.commit) != nil
    {
      return .rollout(
        decision.action == .skip ? skip(decision, among: revisions) : retry(decision.commit))
    }
    if rollout.record != nil { return .wait(.rollout) }
    return revisions.isEmpty ? nil : .rollout(.start(revisions))
  }

  /// Returns nil while a rollout goes on.
  private func step(during record: RolloutRecord, for revisions: [PendingRevision]) -> Step? {
    let batch: [CommitID] = record.commits.map(\.commit)
    let waiting: [CommitID] = revisions.map(\.commit)
    guard record.base == baseline.files?.commit, rollout.isIntact, !batch.isEmpty else {
      return .rollout(.withdraw)
    }
    if !waiting.starts(with: batch) {
      let known = Array(batch.prefix { position(of: $0) != nil })
      guard known != batch, rollout.freshness != .current else { return .rollout(.withdraw) }
      // Another reconciler may have started the rollout with commits that this one lacks.
      guard known == waiting else {
        return rollout.freshness == .outdated ? .wait(.rollout) : .rollout(.withdraw)
      }
      guard rollout.hasPassed, !waiting.isEmpty else { return .wait(.rollout) }
    }
    guard rollout.hasPassed else { return nil }
    // New settings may freeze the commits after them.
    let count: Int = revisions.firstIndex(where: \.endsBatch).map { $0 + 1 } ?? batch.count
    return .promote(Array(revisions.prefix(min(count, batch.count))))
  }

  /// Returns true if the commit that failed a rollout no longer holds later ones.
  private func isReleased(_ record: RolloutRecord?) -> Bool {
    guard let record, let failed: CommitID = record.failure?.commit else { return true }
    if position(of: failed) != nil { return !holds.all.contains { $0.commit == failed } }
    let isBehind: Bool =
      rollout.staleTip == record.base || record.commits.contains { $0.commit == rollout.staleTip }
    return isComplete && !isBehind
  }

  /// The rejection of the commits that the earliest revert makes obsolete; nil if there are none.
  private var supersession: RolloutAction? {
    let valid: [PendingRevision] = commits.compactMap(\.revision)
    var writers: [MarkSubject: [Int]] = [:]
    var staged: [Int] = []
    for (index, revision) in valid.enumerated() {
      let restored: [MarkSubject] = revision.changes.filter {
        writers[$0] != nil && revision.state.agrees(with: live, on: $0)
      }
      let obsolete: [Int] =
        revision.isWayBack ? staged : Set(restored.flatMap { writers[$0] ?? [] }).sorted()
      if !obsolete.isEmpty {
        return .supersede(obsolete.map { valid[$0].commit }, by: revision.commit)
      }
      // A way back at the front goes live before anything behind it counts.
      if index == 0, revision.isWayBack, !revision.folders.isEmpty { return nil }
      if !revision.folders.isEmpty { staged.append(index) }
      for subject in revision.staged { writers[subject, default: []].append(index) }
    }
    return nil
  }

  private func skip(_ decision: RolloutDecision, among revisions: [PendingRevision])
    -> RolloutAction
  {
    guard
      let index = revisions.firstIndex(where: { $0.members.map(\.commit).contains(decision.commit) }
      )
    else {
      return override(decision, among: revisions)
    }
    let result: PublishedState = revisions[index].state
    let carries: Bool =
      revisions[index].commit != decision.commit
      || revisions[..<index].contains { earlier in
        earlier.staged.contains { result.agrees(with: earlier.state, on: $0) }
      }
    guard decision.withEarlier == true || !carries && !rollout.carriesRefused else {
      return Self.needsEarlier(decision)
    }
    // An unproven value that the commit replaces must not go live on the way.
    let replaced: [PendingRevision] = revisions[..<index].filter { earlier in
      earlier.staged.contains { !result.agrees(with: earlier.state, on: $0) }
    }
    return replaced.isEmpty
      ? .skip(count: index + 1, of: revisions)
      : .supersede(replaced.map(\.commit), by: decision.commit)
  }

  /// Lifts the holds that stand in the way of a skip, which then follows.
  private func override(_ decision: RolloutDecision, among revisions: [PendingRevision])
    -> RolloutAction
  {
    let name: String = "commit \(decision.commit.short)"
    guard
      let code = commits.first(where: { $0.id == decision.commit })?.errors?.first?.code
    else { return .refuseDecision("\(name) is not waiting for a rollout") }
    guard [.rolloutHeld, .commitRejected].contains(code) else {
      return .refuseDecision("\(name) failed validation")
    }
    guard case .retry(let lifted) = retry(decision.commit) else {
      return .refuseDecision("\(name) was rejected, and a later commit has replaced it")
    }
    guard rollout.laterRejections.isDisjoint(with: lifted) else {
      return .refuseDecision(
        "the rollout has just failed: see 'configsync rollout status', and repeat the command to override that"
      )
    }
    let hasEarlier: Bool =
      lifted != [decision.commit] || revisions.contains { !$0.folders.isEmpty }
      || rollout.carriesRefused
    return decision.withEarlier == true || !hasEarlier
      ? .retry(lifted) : Self.needsEarlier(decision)
  }

  private static func needsEarlier(_ decision: RolloutDecision) -> RolloutAction {
    .refuseDecision(
      "commit \(decision.commit.short) contains changes of earlier commits that have not passed a rollout; "
        + "add --with-earlier to apply those too")
  }

  private func retry(_ commit: CommitID) -> RolloutAction {
    let lifted: [HoldList.Hold] = holds.all.filter {
      (position(of: $0.commit) ?? .max) <= position(of: commit) ?? -1
    }
    guard !lifted.isEmpty else {
      return .refuseDecision("commit \(commit.short) is not held by a failed rollout")
    }
    return .retry(lifted.map(\.commit))
  }
}
