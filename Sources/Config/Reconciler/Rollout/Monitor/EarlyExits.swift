import ConfigModel

/// Counts the canaries that exit cleanly within a lease of their selection.
///
/// A clean exit is no failure, and the next instance takes over. So a candidate that makes a service shut down
/// in an orderly way would go from one instance to the next, until it has stopped them all.
struct EarlyExits: Sendable {
  private struct Tally: Sendable {
    /// For each canary's lease, the time from which its exit is no longer early.
    var settledAt: [Int64: Duration] = [:]
    /// The early exits since all canaries were last settled.
    var exits: Int = 0
    /// The greatest number of canaries in that time.
    var canaries: Int = 0
  }

  /// The tally of each prefix.
  private var tallies: [String: Tally] = [:]

  /// Notes an observation, and returns a fault for each prefix with too many early exits.
  mutating func observe(_ census: CanaryCensus, at now: Duration) -> [RolloutFault] {
    var faults: [RolloutFault] = []
    var next: [String: Tally] = [:]
    for group in census.groups {
      let tally: Tally = advance(tallies[group.prefix] ?? Tally(), by: group, at: now)
      next[group.prefix] = tally
      guard let commit: CommitID = group.commit,
        tally.exits > tally.canaries * MonitorLimits.earlyExitsPerCanary
      else { continue }
      let reason: String =
        "\(tally.exits) canaries of \(group.prefix) exited soon after they were selected"
      faults.append(RolloutFault(.crashed, of: commit, reason))
    }
    tallies = next
    return faults
  }

  private func advance(_ last: Tally, by group: CanaryCensus.Group, at now: Duration) -> Tally {
    let running: Set<Int64> = Set(group.instances.map(\.lease))
    var tally: Tally = Tally(exits: last.exits, canaries: last.canaries)
    tally.exits += last.settledAt.count { !running.contains($0.key) && now < $0.value }
    for canary in group.instances where canary.isSelected {
      tally.settledAt[canary.lease] =
        last.settledAt[canary.lease] ?? now + .seconds(canary.leaseSeconds)
    }
    if let latest: Duration = tally.settledAt.values.max(), latest <= now {
      tally.exits = 0
      tally.canaries = 0
    }
    tally.canaries = max(tally.canaries, tally.settledAt.count)
    return tally
  }
}
