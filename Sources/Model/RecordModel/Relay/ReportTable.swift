/// A relay's knowledge of its consumers and child relays. Times are on any monotonic clock.
///
/// A reporter that falls silent is forgotten after its lifetime. If it had a trial marker, the marker stays without
/// a record, which tells the reconciler that the canary is lost.
package struct ReportTable: Sendable {
  /// A process. The user is part of its identity, so that no other user can speak for it.
  package struct Reporter: Hashable, Comparable, Sendable {
    package var user: String
    package var id: Int64

    package init(user: String, id: Int64) {
      self.user = user
      self.id = id
    }

    package static func < (left: Reporter, right: Reporter) -> Bool {
      (left.id, left.user) < (right.id, right.user)
    }
  }

  package enum Farewell: String, Sendable, Codable {
    case exit
    /// The program has ended by itself, and succeeded.
    case completion
    case crash
    case silence
    /// The instance may continue at another relay, or as another process.
    case handover
  }

  private struct Entry: Sendable {
    var report: ConsumerReport
    var sequence: UInt64
    var lifetime: Duration
    var heardAt: Duration
    /// True if the stream broke without a farewell.
    var isInterrupted: Bool = false
    var departure: ConsumerReport.Departure?
    var owesAcknowledgement: Bool = false
  }

  /// A number that grows with each change of the summary.
  package private(set) var version: UInt64 = 0
  private var entries: [Reporter: Entry] = [:]
  /// The markers of lost canaries, by prefix.
  private var lost: [ExactText: TrialMarker] = [:]
  /// The recent faults, oldest first, each with the time until which summaries have it.
  private var faults: [(fault: ProcessFault, until: Duration)] = []

  package init() {}

  package var count: Int { entries.count }

  package func contains(_ reporter: Reporter) -> Bool { entries[reporter] != nil }

  /// Takes a report, unless a later one has overtaken it.
  package mutating func take(
    _ report: ConsumerReport, number sequence: UInt64, from reporter: Reporter,
    lifetime: Duration, at now: Duration
  ) {
    let last: Entry? = entries[reporter]
    guard sequence >= last?.sequence ?? 0 else { return }
    entries[reporter] = Entry(report: report, sequence: sequence, lifetime: lifetime, heardAt: now)
    if last?.report != report || last?.isInterrupted == true { version += 1 }
    guard last == nil else { return }
    // A reporter that was only silent for a while speaks for its canaries again.
    for marker in ReportTable.markers(of: report, from: reporter) {
      let alive: Set<Int64> = Set(marker.canaries?.map(\.id) ?? [])
      lost[ExactText(marker.prefix)]?.canaries?.removeAll { alive.contains($0.id) }
    }
  }

  /// Notes that a reporter was sent a version. Its next report acknowledges that.
  package mutating func noteDelivery(to reporter: Reporter) {
    entries[reporter]?.owesAcknowledgement = true
  }

  /// Notes that a reporter's stream has broken. Its instances count as behind until it reports again.
  ///
  /// - Parameter sequence: the last report of that stream.
  package mutating func interrupt(_ reporter: Reporter, after sequence: UInt64) {
    guard entries[reporter]?.sequence == sequence else { return }
    entries[reporter]?.isInterrupted = true
    version += 1
  }

  /// Counts all instances as behind until they report again, since their revisions are of another history.
  package mutating func noteRestore() {
    for (reporter, entry) in entries { interrupt(reporter, after: entry.sequence) }
  }

  /// Forgets a reporter. Reports that are still in flight are ignored for its lifetime.
  ///
  /// - Parameter kind: the kind of fault, if the caller knows more than the reporter's records.
  package mutating func remove(
    _ reporter: Reporter, after farewell: Farewell, as kind: ProcessFault.Kind? = nil
  ) {
    guard let entry: Entry = entries[reporter] else { return }
    noteFaults(of: entry, id: reporter.id, after: farewell, as: kind)
    if farewell == .crash || farewell == .silence {
      noteLost(entry.report, from: reporter, after: farewell)
    }
    entries[reporter]?.report = ConsumerReport()
    entries[reporter]?.report.departures = entry.report.departures
    entries[reporter]?.report.faults = entry.report.faults
    let hasEnded: Bool =
      ([.crash, .completion].contains(farewell) || entry.report.records.first?.outcome != nil)
      && entry.report.relays.isEmpty
    entries[reporter]?.departure =
      entry.departure
      ?? .init(id: reporter.id, farewell: farewell, records: hasEnded ? entry.report.records : nil)
    if farewell == .exit, var relay: RelayRecord = entry.report.relays.first, relay.presence != nil
    {
      relay.presence = .stopped
      entries[reporter]?.report.relays = [relay]
    }
    entries[reporter]?.sequence = .max
    version += 1
  }

  /// Accepts reports again from a reporter that was removed on another's word.
  package mutating func readmit(_ reporter: Reporter) {
    if entries[reporter]?.departure != nil { entries[reporter] = nil }
  }

  package mutating func expire(at now: Duration) {
    let silent: [Reporter] = entries.filter { now - $0.value.heardAt > $0.value.lifetime }.map(
      \.key)
    for reporter in silent.sorted() {
      remove(reporter, after: .silence)
      entries[reporter] = nil
    }
    let before: Int = faults.count
    faults.removeAll { $0.until < now }
    if faults.count != before { version += 1 }
  }

  /// Forgets the lost canaries of the trials that are over.
  package mutating func forgetLostCanaries(unless isRunning: (TrialMarker) -> Bool) {
    let before: Int = lost.count
    lost = lost.filter { isRunning($0.value) }
    if lost.count != before { version += 1 }
  }

  /// The records of the consumers that report to this relay directly, by prefix and instance.
  package var ownRecords: [ConsumerRecord] {
    entries.sorted { $0.key < $1.key }.flatMap { ReportTable.records(of: $0.value) }
      .filter { $0.groups == nil }.sorted { ($0.prefix, $0.instance) < ($1.prefix, $1.instance) }
  }

  /// Returns one record and at most one marker for each prefix.
  ///
  /// - Parameter naming: returns the instances to name for a prefix. If it returns nil, all are named once any has a marker.
  package func summary(
    by relay: RelayRecord, naming: (String) -> ConsumerRecord.Naming?
  ) -> ConsumerReport {
    var groups: [ExactText: [ConsumerGroup]] = [:]
    var markers: [ExactText: TrialMarker] = lost
    var relays: [RelayRecord] = [relay]
    var departures: [ConsumerReport.Departure] = []
    var recent: [ProcessFault] = faults.map(\.fault)
    for (reporter, entry) in entries.sorted(by: { $0.key < $1.key }) {
      departures += (entry.report.departures ?? []) + [entry.departure].compactMap(\.self)
      recent += entry.report.faults ?? []
      for record in ReportTable.records(of: entry) {
        groups[ExactText(record.prefix), default: []] += record.asGroups(id: reporter.id)
      }
      for marker in ReportTable.markers(of: entry.report, from: reporter) {
        ReportTable.add(marker, to: &markers)
      }
      if entry.report.relays.isEmpty, !entry.report.records.isEmpty { relays[0].consumers += 1 }
      relays += entry.report.relays.map { child in
        var child: RelayRecord = child
        child.parent = child.parent ?? relay.name
        // The exact time would change with each summary.
        if entry.isInterrupted { child.lagSeconds = Int(entry.lifetime.components.seconds) }
        return child
      }
    }
    let records: [ConsumerRecord] = groups.sorted { $0.key < $1.key }.map { prefix, parts in
      let named: ConsumerRecord.Naming =
        naming(prefix.description) ?? (markers[prefix] == nil ? .few : .all)
      return ConsumerRecord(
        summarizing: ReportTable.withoutReplaced(parts), of: prefix.description, by: relay.name,
        naming: named)
    }
    let marked: [TrialMarker] = markers.sorted { $0.key < $1.key }.map(\.value)
    // A registered relay that is left out would count as missing.
    let registered: [RelayRecord] = relays.dropFirst(SummaryLimits.relays).filter {
      $0.presence != nil
    }
    var summary = ConsumerReport(
      records: records, markers: marked.filter { $0.canaries?.isEmpty == false },
      relays: relays.prefix(SummaryLimits.relays) + registered)
    summary.departures =
      departures.isEmpty ? nil : Array(departures.prefix(SummaryLimits.departures))
    summary.faults = recent.isEmpty ? nil : recent.suffix(SummaryLimits.faults)
    return summary
  }

  // MARK: - Records

  private static func records(of entry: Entry) -> [ConsumerRecord] {
    guard entry.isInterrupted else { return entry.report.records }
    func doubt(_ record: inout ConsumerRecord) {
      record.accepted?.revision = 0
      record.isInterrupted = true
      if record.candidate?.verdict == .accepted { record.candidate?.verdict = .pending }
    }
    return entry.report.records.map { record in
      var record: ConsumerRecord = record
      doubt(&record)
      record.groups = record.groups?.map { group in
        var group: ConsumerGroup = group
        doubt(&group.state)
        return group
      }
      return record
    }
  }

  private mutating func noteFaults(
    of entry: Entry, id: Int64, after farewell: Farewell, as kind: ProcessFault.Kind?
  ) {
    // The end of a relay is no fault of its consumers.
    for record in entry.report.records where entry.report.relays.isEmpty {
      guard
        var fault = ProcessFault(
          of: record, id: id, after: farewell, hasMarker: !entry.report.markers.isEmpty, as: kind)
      else { continue }
      if fault.kind == .silence, !entry.owesAcknowledgement, record.pending == nil {
        fault.isIdle = true
      }
      faults.append((fault, entry.heardAt + entry.lifetime * 2))
    }
    faults.removeFirst(max(0, faults.count - SummaryLimits.faults))
  }

  /// The rejection of an instance that has ended counts only until the instance is there again.
  private static func withoutReplaced(_ parts: [ConsumerGroup]) -> [ConsumerGroup] {
    func names(in part: ConsumerGroup) -> [InstanceName] {
      part.members.map { InstanceName($0.instance, program: part.state.program) }
    }
    guard !parts.allSatisfy(\.state.hasProcess) else { return parts }
    let running: Set<InstanceName> = Set(parts.filter(\.state.hasProcess).flatMap(names))
    return parts.filter {
      $0.state.hasProcess || $0.unnamed > 0 || !running.isSuperset(of: names(in: $0))
    }
  }

  // MARK: - Markers

  /// Returns the markers of a report, each with its canaries.
  private static func markers(of report: ConsumerReport, from reporter: Reporter) -> [TrialMarker] {
    report.markers.map { marker in
      var listed: TrialMarker = marker
      listed.canaries = marker.canaries ?? [.init(id: reporter.id, instance: marker.instance)]
      listed.instance = ""
      listed.crashed = marker.canaries == nil ? [] : marker.crashed ?? []
      return listed
    }
  }

  /// A prefix has one marker, and only its latest attempt can still fail.
  private static func add(_ marker: TrialMarker, to markers: inout [ExactText: TrialMarker]) {
    let prefix: ExactText = ExactText(marker.prefix)
    if markers[prefix]?.attempt == marker.attempt {
      markers[prefix]?.canaries? += marker.canaries ?? []
      markers[prefix]?.crashed? += marker.crashed ?? []
      if let crashes: [TrialMarker.Crash] = marker.crashes {
        let earlier: [TrialMarker.Crash] = markers[prefix]?.crashes ?? []
        markers[prefix]?.crashes = earlier + crashes
      }
    } else if markers[prefix]?.attempt ?? .min < marker.attempt {
      markers[prefix] = marker
    }
  }

  private mutating func noteLost(
    _ report: ConsumerReport, from reporter: Reporter, after farewell: Farewell
  ) {
    for var marker in ReportTable.markers(of: report, from: reporter)
    where lost[ExactText(marker.prefix)]?.canaries?.count ?? 0 < SummaryLimits.lostCanaries
      || lost[ExactText(marker.prefix)]?.attempt != marker.attempt
    {
      if farewell == .crash { marker.crashed = marker.canaries?.map(\.id) }
      if farewell == .crash, report.relays.isEmpty, let record = report.records.first {
        marker.crashes = [TrialMarker.Crash(id: reporter.id, of: record)]
      }
      ReportTable.add(marker, to: &lost)
    }
  }
}
