import RecordModel

/// Tells a deployment of one prefix's canaries from clean exits that repeat. Times are in seconds since 1970.
struct CleanExits {
  /// The time of each canary's first clean exit since the last whole bake.
  private var first: [Int64: Int64] = [:]
  /// The canaries whose first clean exit will be a restart if they return.
  private var stopped: Set<Int64> = []
  /// The instances that this step has left on the live keys, and so may select in place of a canary.
  private var reserves: (step: Int, instances: Set<Int64>) = (0, [])

  /// Notes the instances that the census has not selected.
  mutating func noteSelection(_ group: CanaryCensus.Group, step: Int) {
    if reserves.step != step || group.entries.isEmpty { reserves = (step, []) }
    guard !group.entries.isEmpty else { return }
    reserves.instances = Set(
      group.instances.filter { !$0.isSelected || reserves.instances.contains($0.id) }.map(\.id))
  }

  /// Returns true for a canary's first clean exit, which is what a deployment looks like. An instance that has taken a
  /// canary's place has none, or a value that stops each canary would reach them all.
  mutating func takeFirst(_ fault: CanaryFault, ttl: Int64, at now: Int64) -> Bool {
    guard fault.kind == .stop || fault.kind == .unhealthy,
      max(first.count, stopped.count) < MonitorLimits.recentFaults
    else { return false }
    // Without a record of their master, recycled workers look like a restart of their server.
    if fault.kind == .unhealthy || fault.instance?.main.isWorker != true {
      let time: Int64 = first[fault.instanceID] ?? now
      first[fault.instanceID] = time
      // The processes of a server exit one after another.
      guard now - time < ttl, !reserves.instances.contains(fault.instanceID) else { return false }
    }
    stopped.insert(fault.instanceID)
    return true
  }

  /// Returns true if a canary is running after its first clean exit. One that leaves for good, as in a scale-in, has
  /// not restarted.
  mutating func takeRestart(among running: Set<Int64>) -> Bool {
    defer { stopped.subtract(running) }
    return !stopped.isDisjoint(with: running)
  }

  mutating func forgetFirstExits() { first = [:] }
}
