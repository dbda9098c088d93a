import RecordModel

extension RolloutQueue {
  /// The extent to which a reconciler's commits are those of the branch.
  enum Freshness: Sendable {
    case current
    /// A single run reads somebody's clone, which may be old or have commits of its own.
    case unknown
    /// The last fetch has failed, or the branch has moved since.
    case outdated
  }

  /// The facts outside the branch that decide what happens next.
  struct Situation: Sendable {
    /// The rollout that runs or has passed; nil if there is none, or if it has failed.
    var rollout: RolloutRecord?
    /// False if the candidate was edited, or the source was suspended since the rollout began.
    var isIntact: Bool = true
    var freshness: Freshness = .current
    /// The unanswered skip or retry.
    var decision: RolloutDecision?
    /// True if the commit of `decision` carries staged changes of refused commits.
    var carriesRefused: Bool = false
    /// The commits that were rejected after `decision` was made, which it can't override.
    var laterRejections: Set<CommitID> = []
  }

  /// The next thing to do. After each action but `wait`, the queue is derived again.
  enum Action: Equatable, Sendable {
    /// Apply the first entries without a rollout.
    case applyFirst
    /// Apply the commits of the passed rollout.
    case promote
    /// Reject waiting commits that a later one has reverted or replaced.
    case supersede([CommitID], by: CommitID)
    /// Delete the rollout and its candidate, without rejecting a commit.
    case withdraw
    /// Start a rollout of the first entries.
    case start
    /// Record that this many entries go live by an operator's decision.
    case skip(count: Int)
    /// Lift the holds of these rejected commits from the decision's commit on.
    case retry([CommitID])
    case refuseDecision(String)
    case wait
  }

  /// Decides the next action.
  func action(in situation: Situation) -> Action {
    if let supersession { return supersession }
    if let rollout = situation.rollout {
      let batch: [CommitID] = rollout.commits.map(\.commit)
      let waiting: [CommitID] = entries.map(\.commit)
      guard rollout.base == head, situation.isIntact, !batch.isEmpty else { return .withdraw }
      guard waiting.starts(with: batch) else {
        let known: [CommitID] = Array(batch.prefix { positions[$0] != nil })
        guard known != batch, situation.freshness != .current else { return .withdraw }
        // Another reconciler may have started the rollout with commits that this one lacks.
        guard known == waiting else { return situation.freshness == .outdated ? .wait : .withdraw }
        return rollout.phase == .passed && !waiting.isEmpty ? .promote : .wait
      }
      if rollout.phase == .passed { return .promote }
    } else if entries.first?.passesAtOnce == true {
      return .applyFirst
    }
    // A reconciler that has not seen the commit leaves the answer to one that has.
    if let decision = situation.decision,
      situation.freshness == .current || positions[decision.commit] != nil
    {
      return decision.action == .skip ? skip(decision, situation) : retry(decision.commit)
    }
    return situation.rollout == nil && !entries.isEmpty ? .start : .wait
  }

  /// Returns true if the commit that failed a rollout no longer holds later ones.
  ///
  /// - Parameter staleTip: the last commit that the reconciler knows, if the branch may have further ones.
  func hasReleased(_ rollout: RolloutRecord, staleTip: CommitID?) -> Bool {
    guard let failed: CommitID = rollout.failure?.commit else { return true }
    if positions[failed] != nil { return !holds.contains { $0.commit == failed } }
    let isBehind: Bool =
      staleTip == rollout.base || rollout.commits.contains { $0.commit == staleTip }
    return isComplete && !isBehind
  }

  /// Returns the first entries that can bake together: no two change the same area, or keys of the same instance.
  ///
  /// - Parameter instances: the records of each instance that can be a canary.
  func batch(seenBy instances: [[ConsumerRecord]]) -> [RolloutRecord.Commit] {
    var batch: [RolloutRecord.Commit] = []
    var areas: Set<ConfigPath> = []
    var affected: Set<Int> = []
    for entry in entries.prefix(QueueLimits.batch) {
      // An earlier commit must not wait for steps that only a later one needs.
      guard entry.folders.isEmpty || steps(of: entry) == steps(of: entries[0]) else { break }
      let keys: [[UInt8]] = entry.changes.map(\.liveKey)
      let own: Set<ConfigPath> = Set(keys.map { ConfigPath(folder: settings.area(of: $0)) })
      let others: [ConfigPath] = own.subtracting(entry.folders).sorted()
      guard others.count <= QueueLimits.otherFolders, entry.exposure == nil else { break }
      let readers: [Int] = instances.indices.filter { index in
        instances[index].contains { record in keys.contains(where: record.follows) }
      }
      guard areas.isDisjoint(with: own), affected.isDisjoint(with: readers) else { break }
      areas.formUnion(own)
      affected.formUnion(readers)
      var commit: RolloutRecord.Commit = entry.listed
      commit.otherFolders = others.isEmpty ? nil : others.map(\.inside)
      batch.append(commit)
      if entry.endsBatch { break }
    }
    return batch.count > 1 ? batch : entries.prefix(1).map(\.listed)
  }

  /// Returns the rejection of the commits that the earliest revert makes obsolete; nil if there are none.
  func findSupersession() -> Action? {
    var writers: [MarkSubject: [Int]] = [:]
    var staged: [Int] = []
    for (index, entry) in entries.enumerated() {
      let restored: [MarkSubject] = entry.changes.filter {
        writers[$0] != nil && entry.state.agrees(with: live, on: $0)
      }
      let obsolete: [Int] =
        entry.isWayBack ? staged : Set(restored.flatMap { writers[$0] ?? [] }).sorted()
      if !obsolete.isEmpty {
        return .supersede(obsolete.map { entries[$0].commit }, by: entry.commit)
      }
      // A way back at the front goes live before anything behind it counts.
      if index == 0, entry.isWayBack, !entry.folders.isEmpty { return nil }
      if !entry.folders.isEmpty { staged.append(index) }
      for subject in entry.staged { writers[subject, default: []].append(index) }
    }
    return nil
  }

  /// Joins each revision with the earlier ones whose staged keys it changes again, so that a value that was corrected
  /// never goes live.
  ///
  /// - Parameter passed: the commits whose rollout has passed, which nothing replaces any more.
  func replacingCandidates(in revisions: [[CommitID]], except passed: Set<CommitID>) -> [[CommitID]]
  {
    var groups: [(commits: [CommitID], staged: Set<MarkSubject>)] = []
    var rest: ArraySlice<Entry> = entries[...]
    for revision in revisions {
      let parts: ArraySlice<Entry> = rest.prefix(revision.count)
      rest = rest.dropFirst(revision.count)
      let staged = Set(parts.filter { !$0.passesAtOnce }.flatMap(\.staged))
      let first: Int = groups.firstIndex { !$0.staged.isDisjoint(with: staged) } ?? groups.count
      groups[first...] = [
        (
          groups[first...].flatMap(\.commits) + revision,
          groups[first...].reduce(staged) { $0.union($1.staged) }
        )
      ]
      guard !passed.isDisjoint(with: revision) else { continue }
      for index in groups.indices { groups[index].staged = [] }
    }
    return groups.map(\.commits)
  }

  private func steps(of entry: Entry) -> [RolloutSettings.Step] {
    let staged: [String] = entry.folders.map(\.inside)
    return settings.resolved(for: staged).steps.filter { staged.contains(where: $0.concerns) }
  }

  private func skip(_ decision: RolloutDecision, _ situation: Situation) -> Action {
    guard
      let index = entries.firstIndex(where: { $0.members.map(\.commit).contains(decision.commit) })
    else {
      return override(decision, situation)
    }
    let result: PublishedState = entries[index].state
    let carries: Bool =
      entries[index].commit != decision.commit
      || entries[..<index].contains { earlier in
        earlier.staged.contains { result.agrees(with: earlier.state, on: $0) }
      }
    guard decision.withEarlier == true || !carries && !situation.carriesRefused else {
      return Self.needsEarlier(decision)
    }
    // An unproven value that the commit replaces must not go live on the way.
    let replaced: [Entry] = entries[..<index].filter { earlier in
      earlier.staged.contains { !result.agrees(with: earlier.state, on: $0) }
    }
    return replaced.isEmpty
      ? .skip(count: index + 1) : .supersede(replaced.map(\.commit), by: decision.commit)
  }

  /// Lifts the holds that stand in the way of a skip, which then follows.
  private func override(_ decision: RolloutDecision, _ situation: Situation) -> Action {
    let name: String = "commit \(decision.commit.short)"
    guard
      let code = refusals.first(where: { $0.facts.commit == decision.commit })?.diagnostics.first?
        .code
    else { return .refuseDecision("\(name) is not waiting for a rollout") }
    guard [.rolloutHeld, .commitRejected].contains(code) else {
      return .refuseDecision("\(name) failed validation")
    }
    guard case .retry(let lifted) = retry(decision.commit) else {
      return .refuseDecision("\(name) was rejected, and a later commit has replaced it")
    }
    guard situation.laterRejections.isDisjoint(with: lifted) else {
      return .refuseDecision(
        "the rollout has just failed: see 'configsync rollout status', and repeat the command to override that"
      )
    }
    let hasEarlier: Bool =
      lifted != [decision.commit] || entries.contains { !$0.folders.isEmpty }
      || situation.carriesRefused
    return decision.withEarlier == true || !hasEarlier
      ? .retry(lifted) : Self.needsEarlier(decision)
  }

  private static func needsEarlier(_ decision: RolloutDecision) -> Action {
    .refuseDecision(
      "commit \(decision.commit.short) contains changes of earlier commits that have not passed a rollout; "
        + "add --with-earlier to apply those too")
  }

  private func retry(_ commit: CommitID) -> Action {
    let lifted: [Hold] = holds.filter { (positions[$0.commit] ?? .max) <= positions[commit] ?? -1 }
    guard !lifted.isEmpty else {
      return .refuseDecision("commit \(commit.short) is not held by a failed rollout")
    }
    return .retry(lifted.map(\.commit))
  }
}
