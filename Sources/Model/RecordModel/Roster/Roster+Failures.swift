import ConfigModel

/// The rules by which an exit casts doubt on the live keys.
extension Roster {
  /// The latest failure of a program.
  package struct Failure: Sendable {
    package let instance: RecentInstance
    /// The revision at which it was written.
    package let revision: Int64
    /// True if the process had started after an earlier failure of its program.
    package fileprivate(set) var isRepeated: Bool
    /// True if the program is a server that has run with earlier keys, and the prefix has no instance left.
    package fileprivate(set) var isOutage: Bool = false
    /// The record of a consumer with the same keys or, for a failure on a candidate, with the latest ones. Readers add
    /// its `commits`.
    package var record: ConsumerRecord

    /// True if the failure counts only while its candidate is live.
    package var isOnCandidate: Bool { instance.state == .rejected }
  }

  /// A program has lasted once it has run since its failure for twice as long as before it, and at least for this time.
  private static let lastingSeconds: Int64 = 60

  /// Returns the failures that cast doubt on the current keys, at most one for each program.
  ///
  /// - Parameter now: seconds since 1970.
  package func openFailures(now: Int64) -> [Failure] {
    let current: [Failure] = failures.filter { failure in
      now &- failure.instance.seen < RecentInstance.lifetimeSeconds
        && (!failure.isOnCandidate
          || failure.record.commits?.running.map { $0.commit == failure.instance.commit } == true)
    }
    return current.compactMap { failure in
      let others: [Failure] = current.filter {
        $0.instance.program == failure.instance.program && $0.revision != failure.revision
      }
      guard others.allSatisfy({ $0.revision < failure.revision }) else { return nil }
      var latest: Failure = failure
      latest.isRepeated =
        failure.isRepeated || others.contains { failure.instance.startRevision ?? 0 >= $0.revision }
      return weigh(latest, now: now)
    }
  }

  /// Returns nil for an entry that is no failure, or if its program has since finished a run.
  func failure(in entry: Entry) -> Failure? {
    let instance: RecentInstance = entry.instance
    let isOnCandidate: Bool =
      instance.state == .rejected && instance.commit != nil
      && blamesCandidate(instance)
    guard instance.state == .failed || isOnCandidate else { return nil }
    // A rollout may pass after a crash. If an instance has left since, that crash has not emptied the prefix.
    let hasLeftSince: Bool = entries.contains {
      $0.instance.state == .left && $0.item.modRevision > entry.item.modRevision
    }
    if isOnCandidate, hasLeftSince { return nil }
    let completion: Int64 = last(.completed, of: instance.program)?.item.modRevision ?? 0
    guard completion < entry.item.modRevision else { return nil }
    // New keys start a new count.
    let onset: Entry? = entries.first {
      $0.instance.state == .onset && $0.instance.program == instance.program
        && $0.instance.position?.version == instance.position?.version
    }
    let firstFailure: Int64 = max(entry.item.createRevision, onset?.item.createRevision ?? 0)
    var record = ConsumerRecord(instance: instance.name, prefix: prefix)
    // An entry for a failure on a candidate has no position.
    record.accepted =
      instance.position
      ?? .init(revision: isOnCandidate ? .max - 1 : entry.item.modRevision, keys: 0, since: "")
    return Failure(
      instance: instance, revision: entry.item.modRevision,
      isRepeated: instance.startRevision ?? 0 >= firstFailure, record: record)
  }

  /// Returns nil if the keys are not suspect after a failure.
  private func weigh(_ failure: Failure, now: Int64) -> Failure? {
    let entry: RecentInstance = failure.instance
    let run: Int64 =
      entry.seen
      &- (entry.position.flatMap { secondsSince1970(ofTimestamp: $0.since) } ?? entry.since)
    let healthy: [ConsumerRecord] = running.filter(\.isHealthy)
    let peers: [ConsumerRecord] = healthy.filter { $0.program == entry.program }
    let change: ConsumerCommits.Commit? = failure.record.commits?.running
    let hasRunBefore: Bool = runs.hasWorked(entry.program, before: change?.revision ?? .max)

    // The problem ends once no instance has failed for a minute, and for twice as long as the last run.
    let hasLasted: Bool = peers.contains { peer in
      let start: Int64 = peer.accepted.flatMap { secondsSince1970(ofTimestamp: $0.since) } ?? now
      return now &- max(start, entry.seen) > max(Self.lastingSeconds, 2 &* run)
    }
    if hasLasted { return nil }
    // A command that never ran with earlier keys blames nothing while other instances run with the current ones.
    if !hasRunBefore, peers.count < healthy.count { return nil }
    // Keys are suspect only if a program fails on them again. So one failure of an instance that has returned, or of
    // a job on the live keys, is nothing to report.
    let isRestarted: Bool = peers.contains { $0.stableName == failure.record.stableName }
    if !failure.isRepeated, isRestarted || entry.isJob == true && !failure.isOnCandidate {
      return nil
    }
    // A job that has finished with the live keys doesn't blame them when it fails later.
    if entry.isJob == true, hasFinished(entry.program, withKeysOf: change) { return nil }

    var open: Failure = failure
    // One failure is enough if it leaves a service without an instance.
    open.isOutage =
      running.isEmpty && hasRunBefore && entry.isJob != true && !hasCompleted(entry.program)
    return open
  }

  /// Returns true if a job has exited with 0 on the keys that a commit has brought, as live keys or as its candidate.
  private func hasFinished(_ program: ProgramTag?, withKeysOf change: ConsumerCommits.Commit?)
    -> Bool
  {
    guard let change else { return false }
    return last(.completed, of: program)?.instance.position?.revision ?? 0 >= change.revision
      || last(.tried, of: program)?.instance.commit == change.commit
  }
}
