/// Tells processes that share a name from a crash loop, whose killed processes keep their records for one TTL.
///
/// Only a process whose record has lasted that long is known to be running beside the others.
struct Namesakes {
  /// The time of the first observation, and at which each process of a crowded instance was first seen.
  private var start: Int64?
  private var firstSeen: [Int64: Int64] = [:]

  /// Sets the `serverCount` of each instance. Until it is known, all records count.
  ///
  /// - Parameter now: seconds since 1970.
  mutating func count(in group: inout CanaryCensus.Group, at now: Int64) {
    let start: Int64 = start ?? now
    self.start = start
    var seen: [Int64: Int64] = [:]
    for (index, instance) in group.instances.enumerated() where instance.serverCount > 1 {
      let servers: [Int64] = instance.processes.filter { !$0.isWorker }.map(\.id)
      for id in servers { seen[id] = firstSeen[id] ?? now }
      let settled: Int64 = now - Int64(instance.leaseSeconds)
      guard start < settled else { continue }
      group.instances[index].serverCount = max(1, servers.count { seen[$0] ?? now < settled })
    }
    firstSeen = seen
  }
}
