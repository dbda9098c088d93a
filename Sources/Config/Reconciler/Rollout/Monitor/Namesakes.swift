/// Tells processes that share a name from a crash loop, whose killed processes keep their records for one TTL.
///
/// Only a process whose record has lasted that long is known to be running beside the others.
struct Namesakes {
  /// The times of the first and the last observation, and at which each process of a crowded instance was first seen.
  private var times: (first: Int64, last: Int64)?
  private var firstSeen: [Int64: Int64] = [:]

  /// - Parameter now: seconds since 1970.
  mutating func observe(_ group: CanaryCensus.Group, at now: Int64) {
    times = (times?.first ?? now, now)
    let crowded: [CanaryCensus.Process] = group.instances.filter { $0.processes.count > 1 }.flatMap(
      \.processes)
    firstSeen = Dictionary(crowded.map { ($0.id, firstSeen[$0.id] ?? now) }) { $1 }
  }

  /// Returns the number of an instance's processes that serve on their own. Until that is known, all records count.
  func serverCount(of instance: CanaryCensus.Instance) -> Int {
    let settled: Int64 = (times?.last ?? 0) - Int64(instance.leaseSeconds)
    let isKnown: Bool = times?.first ?? .max < settled
    return max(
      1,
      instance.processes.count { !$0.isWorker && (!isKnown || firstSeen[$0.id] ?? .max < settled) })
  }
}
