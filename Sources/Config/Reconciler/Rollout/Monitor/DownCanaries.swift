import RecordModel

/// The canaries of one prefix whose test another instance must repeat. Times are in seconds since 1970.
///
/// Those are the ones that a fault has ended and that have not returned, and the ones that failed right after they had
/// reloaded the candidate, which no restart repeats. Each keeps its place for one record TTL. After that, its service
/// gets one more canary, however many are down.
struct DownCanaries {
  private(set) var casualties: [FaultRecord.Casualty]
  /// See `FaultRecord.firstAbsence`.
  private(set) var firstAbsence: Int64?
  /// A canary that has been down since this time or longer is overdue.
  private var dueTime: Int64 = .min
  /// The times at which canaries have recently joined the step's first ones.
  private var arrivals: [Int64: Int64] = [:]
  private var offered: (step: Int?, instances: Set<Int64>) = (nil, [])
  private var running: Set<Draw> = []

  init(of record: FaultRecord) {
    casualties = record.down ?? []
    firstAbsence = record.firstAbsence
  }

  var isEmpty: Bool { casualties.isEmpty }
  /// The number of those that are not running.
  var lost: Int { casualties.count { !running.contains($0.id) } }

  func contains(_ instance: CanaryCensus.Instance) -> Bool {
    casualties.contains { $0.id == instance.recordID }
  }

  /// Notes the canaries that have returned, joined or left.
  mutating func observe(_ group: CanaryCensus.Group, ttl: Int64, at now: Int64) {
    dueTime = now - ttl
    running = Set(group.instances.map(\.recordID))
    let canaries: [CanaryCensus.Instance] = group.instances.filter(\.isOffered)
    if offered.step == group.stored?.step, !offered.instances.isEmpty || !isEmpty {
      for canary in canaries where !offered.instances.contains(canary.id) && !contains(canary) {
        arrivals[canary.id] = now
      }
    }
    offered = (group.stored?.step, Set(canaries.map(\.id)))
    // Silence shows only after a TTL, so a lost host's replacement may have come first.
    arrivals = arrivals.filter { now - $0.value <= 2 * ttl }
    guard !isEmpty else { return }
    let returned: [FaultRecord.Casualty] = casualties.filter {
      !$0.followsReload && running.contains($0.id)
    }
    casualties.removeAll(where: returned.contains)
    let counts: [Draw: Int] = counts(of: canaries)
    for (index, casualty) in casualties.enumerated() {
      casualties[index].peers = min(
        casualty.peers + returned.count { $0.service == casualty.service },
        counts[casualty.service] ?? 0)
    }
  }

  /// Adds the canary of a crash or of silence, unless another of its processes repeats the test.
  mutating func add(
    _ fault: CanaryFault, isSuspicious: Bool, in group: CanaryCensus.Group, at now: Int64
  ) {
    let followsReload: Bool = fault.followsReload && isSuspicious
    guard fault.kind == .crash || fault.kind == .silence, let instance = fault.instance,
      followsReload || !running.contains(instance.recordID),
      casualties.count < MonitorLimits.downCanaries, !contains(instance)
    else { return }
    let service: Draw = instance.service.id
    casualties.append(
      .init(
        instance: oneLine(instance.name, bytes: 100), id: instance.recordID, service: service,
        kind: fault.kind, since: fault.kind == .silence ? dueTime : now,
        isSuspicious: isSuspicious, followsReload: followsReload))
    let peers: Int =
      counts(of: group.instances.filter { $0.isOffered && arrivals[$0.id] == nil })[service] ?? 0
    for index in casualties.indices where casualties[index].service == service {
      casualties[index].peers = peers
    }
  }

  /// Notes the canaries that have become overdue.
  ///
  /// - Parameter tolerated: the number of canaries that may fail.
  /// - Returns: the number of the occasion on which that has just happened; nil if it hasn't.
  mutating func takeAbsence(beyond tolerated: Int, at now: Int64) -> Int? {
    let overdue: [FaultRecord.Casualty] = casualties.filter {
      $0.isSuspicious && $0.since <= dueTime
    }
    guard overdue.count > tolerated else { return nil }
    guard let firstAbsence else {
      firstAbsence = now
      return 1
    }
    return overdue.contains { $0.since >= firstAbsence } ? 2 : nil
  }

  mutating func forget() {
    casualties = []
    firstAbsence = nil
  }

  /// Returns the number of other canaries that a service must have.
  func canariesNeeded(by service: Draw) -> Int {
    let own: [FaultRecord.Casualty] = casualties.filter { $0.service == service }
    guard let peers: Int = own.first?.peers else { return 1 }
    return own.allSatisfy { $0.since <= dueTime } ? peers + 1 : 0
  }

  /// Returns the canaries that hold the step, because no other instance has taken over.
  ///
  /// An autoscaler may end an instance without a sign-off, so silence holds it only if the service has no other canary.
  func unreplaced(in group: CanaryCensus.Group) -> [FaultRecord.Casualty] {
    guard !isEmpty else { return [] }
    let counts: [Draw: Int] = counts(of: group.instances.filter(\.hasAccepted))
    return casualties.filter { casualty in
      counts[casualty.service] ?? 0 <= casualty.peers
        && (casualty.since > dueTime
          || !running.contains(casualty.id) && (casualty.kind == .crash || casualty.peers == 0))
    }
  }

  private func counts(of instances: [CanaryCensus.Instance]) -> [Draw: Int] {
    let own = Set(casualties.map(\.id))
    let services = Dictionary(grouping: instances.filter { !own.contains($0.recordID) }) {
      $0.service
    }
    return Dictionary(services.map { ($0.key.id, $0.value.count) }, uniquingKeysWith: +)
  }
}

extension CanaryCensus.Instance {
  fileprivate var recordID: Draw { Draw(UInt64(bitPattern: id)) }
}
