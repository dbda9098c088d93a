import ConfigModel
import RecordModel

/// Counts the canaries that fall silent or become unready. A lost host or a shared outage looks the same as a harmful
/// value, so the first time only restarts the bake.
struct SetbackTally: Sendable {
  private var counts: [String: RolloutRecord.Setbacks] = [:]
  /// The monotonic time at which each prefix's last round began.
  private var starts: [String: Duration] = [:]

  init() {}

  init(of record: RolloutRecord, at now: Duration) {
    for prefix in record.prefixes {
      counts[prefix.prefix] = prefix.setbacks
      starts[prefix.prefix] = now
    }
  }

  /// Notes an observation, and returns a fault for each prefix whose canaries have fallen silent again.
  mutating func observe(_ census: CanaryCensus, evidence: inout BakeEvidence, at now: Duration)
    -> [RolloutFault]
  {
    census.groups.filter { $0.terseRelay == nil }.compactMap { group in
      let last: RolloutRecord.Setbacks = counts[group.prefix] ?? .init()
      var next: RolloutRecord.Setbacks = last
      next.silent = group.silent.count
      next.retrying = group.instances.count { $0.report?.isRetry == true }
      if evidence.hasProof(of: group) { next.rounds = 0 }
      defer { counts[group.prefix] = next == .init() ? nil : next }
      guard next.silent > last.silent || next.retrying > last.retrying,
        next.silent + next.retrying > census.allowance(of: group)
      else { return nil }
      evidence.restart(group)
      // The records of one lost host expire within a third of their lease.
      let isSameRound: Bool =
        next.rounds > 0 && now - (starts[group.prefix] ?? now) <= .seconds(census.leaseSeconds) / 2
      guard next.silent > last.silent, !isSameRound else { return nil }
      next.rounds += 1
      starts[group.prefix] = now
      guard next.rounds > 1, let commit: CommitID = group.commit else { return nil }
      return RolloutFault(
        .crashed, of: commit,
        "canaries of \(group.prefix) crashed or lost contact with the cluster twice: "
          + oneLine(group.silent.joined(separator: ", "), bytes: MonitorLimits.quotedBytes))
    }
  }

  func write(to prefix: inout RolloutRecord.Prefix) { prefix.setbacks = counts[prefix.prefix] }
}
