import RecordModel

/// A process under `exec`, with the real `CanaryState`. It writes the records that `exec` writes.
struct ModelInstance {
  let lease: Int64
  let start: Int64
  /// The time since which the program runs the candidate.
  private(set) var since: Int64?
  private var record: ConsumerRecord
  private var published: ConsumerRecord?
  private var canary: CanaryState

  /// - Parameter adjust: changes the record, as flags and the terminal do.
  init(
    name: String, prefix: String, draw: Draw, lease: Int64, isJob: Bool, program: UInt8 = 1,
    at now: Int64, ttl: Int = MonitoredFleet.leaseSeconds,
    adjust: (inout ConsumerRecord) -> Void = { _ in }
  ) {
    self.lease = lease
    start = now
    record = ConsumerRecord(instance: name, prefix: prefix)
    record.program = ProgramTag(rawValue: program)
    record.isJob = isJob ? true : nil
    record.accepted = .init(revision: 1, keys: 1, since: "")
    adjust(&record)
    var profile = CanaryProfile(name: record.stableName, draw: draw, labels: [:], leaseSeconds: ttl)
    profile.isInTerminal = record.isInTerminal
    record.canary = profile
    canary = CanaryState(profile: profile)
    canary.noteStart()
  }

  var profile: CanaryProfile { canary.profile }
  private var markerKey: String { ReservedKeys.trial(of: record.prefix, lease: lease) }
  private var marker: TrialMarker? {
    canary.marker.map {
      TrialMarker(instance: record.instance, prefix: record.prefix, of: $0.selection)
    }
  }

  /// Follows the selection, and reports the program's readiness.
  ///
  /// - Parameter acceptsCandidate: false if the program exits at once on the candidate.
  mutating func advance(
    isReady: Bool, acceptsCandidate: Bool = true, in fleet: MonitoredFleet, at now: Int64
  ) throws {
    // A job keeps the keys that it has started with.
    guard record.isJob != true || now == start else { return }
    let selection: Selection? = try fleet.read(CandidateKeys.prefix + record.prefix)
    canary.observe([.init(name: record.prefix, selection: selection, changes: .readable)])
    canary.advance(to: .seconds(now))
    if let trial: CanaryState.Trial = canary.marker { canary.confirm(marker: trial) }
    if canary.overlay.isEmpty {
      since = nil
      canary.noteLive(isReady ? .accepted : .rejected)
      record.rejected = isReady ? nil : record.accepted
    } else if isReady, acceptsCandidate {
      since = since ?? now
      canary.begin()
      canary.accept()
      record.rejected = nil
    } else {
      since = nil
      canary.begin()
      canary.reject(because: "not ready")
    }
    record.candidate = canary.report
    record.startedOn = since == nil ? nil : canary.report?.staged
    guard record != published, record.isJob != true || since != nil else { return }
    published = record
    try fleet.put(record, at: ReservedKeys.consumer(of: record.prefix, lease: lease), lease: lease)
    if let marker { try fleet.put(marker, at: markerKey) } else { fleet.target.remove(markerKey) }
    try enter(record, after: nil, in: fleet, at: now)
  }

  private func enter(
    _ record: ConsumerRecord, after farewell: ReportTable.Farewell?, in fleet: MonitoredFleet,
    at now: Int64
  ) throws {
    for change in RosterChange.all(
      for: record, after: farewell, since: (time: start, revision: record.accepted?.revision),
      now: now)
    {
      try fleet.replace(change.key, with: change.entry)
    }
  }

  func end(with farewell: ReportTable.Farewell, in fleet: MonitoredFleet, at now: Int64) throws {
    fleet.target.remove(ReservedKeys.consumer(of: record.prefix, lease: lease))
    var last: ConsumerRecord = record
    if since == nil, last.candidate?.hasFailed != true { last.candidate = nil }
    guard farewell != .silence else { return }
    try enter(last, after: farewell, in: fleet, at: now)
    if var fault = ProcessFault(of: last, id: lease, after: farewell, hasMarker: since != nil) {
      fault.time = fleet.now
      try fleet.put(fault, at: fault.key)
    }
    guard farewell == .crash, var marker else { return fleet.target.remove(markerKey) }
    marker.crashed = [lease]
    marker.crashes = [TrialMarker.Crash(id: lease, of: record)]
    try fleet.put(marker, at: markerKey)
  }
}
