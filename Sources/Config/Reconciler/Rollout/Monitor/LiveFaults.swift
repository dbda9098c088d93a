import RecordModel

/// Counts the faults that one prefix's instances have on the live keys during a rollout. Times are in seconds since 1970.
struct LiveFaults {
  private struct Exit {
    let processes: [Int64]
    let program: ProgramTag?
    let draw: Draw?
    let time: Int64
  }

  /// The recent exits that the log lacks. A killed sidecar can't log its fault, and a consumer of 0.15.0 logs none.
  private var unlogged: [Exit] = []
  /// The processes that have had the candidate. It may have harmed them, even if they are back on the live keys.
  private var exposed: Set<Int64> = []

  /// - Parameter previous: the instances of the observation before.
  mutating func observe(
    _ group: CanaryCensus.Group, after previous: [CanaryCensus.Instance], at now: Int64
  ) {
    let logged = Set(group.log.map(\.id))
    let processes = group.instances.lazy.flatMap(\.processes)
    let running = Set(processes.map(\.id))
    // Finished jobs and recycled workers are missing from the log because they are no faults.
    for instance in previous
    where !instance.isOffered && group.finishers[instance.service.program] == nil {
      let ended: [Int64] = instance.ended(beside: running).filter { !$0.isWorker }.map(\.id)
      guard !ended.isEmpty, exposed.isDisjoint(with: ended) else { continue }
      unlogged.append(
        Exit(
          processes: ended, program: instance.service.program, draw: instance.profile?.draw,
          time: now))
    }
    unlogged.removeAll { !logged.isDisjoint(with: $0.processes) }
    unlogged.removeFirst(max(0, unlogged.count - MonitorLimits.recentFaults))
    exposed = exposed.filter { running.contains($0) || logged.contains($0) }
      .union(processes.filter(\.hasAccepted).map(\.id))
  }

  /// Returns the instance's draw for each fault like a setback since a time, unless that instance is left out.
  func faults(
    like setback: FaultRecord.Setback, in group: CanaryCensus.Group, since: Int64,
    without leftOut: Set<Draw>
  ) -> [Draw?] {
    func counts(_ program: ProgramTag?, _ draw: Draw?, _ time: Int64) -> Bool {
      program == setback.program && time >= since && draw.map(leftOut.contains) != true
    }
    let logged: [Draw?] = group.log.filter {
      $0.attempt == nil && $0.kind == setback.liveKind && !exposed.contains($0.id)
        && counts($0.program, $0.draw, $0.time)
    }.map(\.draw)
    guard setback.kind == .stop || setback.kind == .silence else { return logged }
    return logged + unlogged.filter { counts($0.program, $0.draw, $0.time) }.map(\.draw)
  }
}

extension FaultRecord.Setback {
  /// The same fault on the live keys. A process that can't start with those exits with an error.
  var liveKind: ProcessFault.Kind { kind == .rejection ? .crash : kind }
}
