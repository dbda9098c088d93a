import RecordModel

/// The canaries of one prefix that a fault has ended, and that have not returned. Times are in seconds since 1970.
///
/// Each keeps its place for one record TTL, since its supervisor's restart is the best repetition of the test. After that,
/// its service gets one more canary, however many are down.
struct DownCanaries {
  private(set) var casualties: [FaultRecord.Casualty]
  /// See `FaultRecord.firstAbsence`.
  private(set) var firstAbsence: Int64?
  /// A canary that has been down since this time or longer is overdue.
  private var dueTime: Int64 = .min
  /// The times at which canaries have recently joined the step's first ones.
  private var arrivals: [Int64: Int64] = [:]
  private var offered: (step: Int?, instances: Set<Int64>) = (nil, [])

  init(of record: FaultRecord) {
    casualties = record.down ?? []
    firstAbsence = record.firstAbsence
  }

  var isEmpty: Bool { casualties.isEmpty }

  /// Notes the canaries that have returned, joined or left.
  mutating func observe(_ group: CanaryCensus.Group, ttl: Int64, at now: Int64) {
    dueTime = now - ttl
    let canaries: [CanaryCensus.Instance] = group.instances.filter(\.isOffered)
    if offered.step == group.stored?.step, !offered.instances.isEmpty || !isEmpty {
      for canary in canaries where !offered.instances.contains(canary.id) {
        arrivals[canary.id] = now
      }
    }
    offered = (group.stored?.step, Set(canaries.map(\.id)))
    // Silence shows only after a TTL, so a lost host's replacement may have come first.
    arrivals = arrivals.filter { now - $0.value <= 2 * ttl }
    guard !isEmpty else { return }
    let running = Set(group.instances.map { Draw(UInt64(bitPattern: $0.id)) })
    let returned: [FaultRecord.Casualty] = casualties.filter { running.contains($0.id) }
    casualties.removeAll { running.contains($0.id) }
    for casualty in returned { arrivals[Int64(bitPattern: casualty.id.value)] = nil }
    let counts: [Draw: Int] = Self.counts(of: canaries)
    for (index, casualty) in casualties.enumerated() {
      casualties[index].peers = min(
        casualty.peers + returned.count { $0.service == casualty.service },
        counts[casualty.service] ?? 0)
    }
  }

  /// Adds the canary of a crash or of silence, unless another of its processes is running.
  mutating func add(
    _ fault: CanaryFault, isSuspicious: Bool, in group: CanaryCensus.Group, at now: Int64
  ) {
    guard fault.kind == .crash || fault.kind == .silence, let instance = fault.instance,
      case let id = Draw(UInt64(bitPattern: instance.id)),
      !group.instances.contains(where: { $0.id == instance.id }),
      !casualties.contains(where: { $0.id == id }), casualties.count < MonitorLimits.downCanaries
    else { return }
    let service: Draw = instance.service.id
    let peers: Int =
      Self.counts(of: group.instances.filter { $0.isOffered && arrivals[$0.id] == nil })[service]
      ?? 0
    for index in casualties.indices where casualties[index].service == service {
      casualties[index].peers = peers
    }
    casualties.append(
      .init(
        instance: oneLine(instance.name, bytes: 100), id: id, service: service, peers: peers,
        since: fault.kind == .silence ? dueTime : now, isSuspicious: isSuspicious))
  }

  /// Returns true if canaries have stayed away on a second occasion.
  ///
  /// - Parameter tolerated: the number of canaries that may fail.
  mutating func hasRepeated(beyond tolerated: Int, at now: Int64) -> Bool {
    let overdue: [FaultRecord.Casualty] = casualties.filter {
      $0.isSuspicious && $0.since <= dueTime
    }
    guard overdue.count > tolerated else { return false }
    let first: Int64 = firstAbsence ?? now
    firstAbsence = first
    return overdue.contains { $0.since >= first }
  }

  mutating func forget() {
    casualties = []
    firstAbsence = nil
  }

  /// Returns the number of canaries that a service must have while some of the prefix are down.
  func canariesNeeded(by service: Draw) -> Int {
    let own: [FaultRecord.Casualty] = casualties.filter { $0.service == service }
    guard let peers: Int = own.first?.peers else { return 1 }
    return own.allSatisfy { $0.since <= dueTime } ? peers + 1 : 0
  }

  /// Returns the canaries for which no other instance has taken over.
  func unreplaced(in group: CanaryCensus.Group) -> [FaultRecord.Casualty] {
    guard !isEmpty else { return [] }
    let counts: [Draw: Int] = Self.counts(of: group.instances.filter(\.hasAccepted))
    return casualties.filter { counts[$0.service] ?? 0 <= $0.peers }
  }

  private static func counts(of instances: [CanaryCensus.Instance]) -> [Draw: Int] {
    Dictionary(
      Dictionary(grouping: instances, by: \.service).map { ($0.key.id, $0.value.count) },
      uniquingKeysWith: +)
  }
}
