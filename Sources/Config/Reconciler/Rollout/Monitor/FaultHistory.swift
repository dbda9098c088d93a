import RecordModel

/// The faults that share an allowance.
struct FaultCategory: Hashable {
  let program: ProgramTag?
  let kind: ProcessFault.Kind
}

/// The faults that a prefix's instances had on the live keys before a rollout.
struct FaultHistory {
  private(set) var usual: [FaultRecord.Rate] = []
  /// The instances that kept failing, unless most of their program did.
  private(set) var leftOut: Set<Draw> = []

  /// - Parameter end: the start of the rollout, in seconds since 1970.
  init(of group: CanaryCensus.Group, before end: Int64, in rollout: RolloutRecord) {
    let bakes: [Int] = rollout.settings.steps.filter { $0.applies(to: group.prefix) }.map(
      \.bakeSeconds)
    let windows = Int64(MonitorLimits.historyBakes)
    let length: Int64 = min(
      Int64((bakes + group.instances.map(\.leaseSeconds) + [1]).max() ?? 1),
      ProcessFault.lifetimeSeconds / windows)
    // The live commit may have been a candidate for most of that time.
    let faults: [ProcessFault] = group.log.filter {
      $0.kind != .rejection && ($0.commit == nil || $0.commit == rollout.base)
        && (end - windows * length + 1...end).contains($0.time)
    }
    // The instance that is recycled most often may be the busiest, and so the best canary.
    leaveOutSick(among: group.instances, by: faults.filter { $0.kind != .stop })
    let categories = Dictionary(grouping: faults.filter { !isLeftOut($0.draw) }) {
      FaultCategory(program: $0.program, kind: $0.kind)
    }
    for (category, found) in categories {
      // A mean would make a recent outage usual.
      let counts: [Int] = (0..<windows).map { age in found.count { (end - $0.time) / length == age }
      }
      let median: Int = counts.sorted()[counts.count / 2]
      guard median > 0 else { continue }
      let instances: Int = group.instances.count {
        $0.service.program == category.program && !isLeftOut($0.profile?.draw)
      }
      usual.append(
        .init(
          program: category.program, kind: category.kind,
          perHour: Double(median) * 3_600 / Double(length) / Double(max(1, instances))))
    }
    usual.sort { ($0.program.order, $0.kind.rawValue) < ($1.program.order, $1.kind.rawValue) }
  }

  private func isLeftOut(_ draw: Draw?) -> Bool { draw.map(leftOut.contains) == true }

  private mutating func leaveOutSick(
    among instances: [CanaryCensus.Instance], by faults: [ProcessFault]
  ) {
    for (program, found) in Dictionary(grouping: faults, by: \.program) {
      let sick: [Draw] = Dictionary(grouping: found.compactMap(\.draw), by: \.self)
        .filter { $0.value.count >= MonitorLimits.sickFaults }.map(\.key)
      let running: [Draw] = instances.filter { $0.service.program == program }.compactMap(
        \.profile?.draw)
      if 2 * sick.count <= Set(running + sick).count { leftOut.formUnion(sick) }
    }
    leftOut = Set(leftOut.sorted().prefix(MonitorLimits.listedDraws))
  }
}

extension ProgramTag? {
  /// The program's place in records.
  var order: Int { map { Int($0.rawValue) } ?? -1 }
}
