import RecordModel
import RelayCore

/// A relay of one prefix with the real tables, and the library instances that poll it.
struct ModelRelay {
  /// A process that acknowledges each version.
  private struct Library {
    let profile: CanaryProfile
    var traits: InstanceTraits
    var version: String?
    var process: Int64?
  }

  private struct Content: PollContent {
    struct Version: Identifiable { let id: String }
    struct Problem: Error, CustomStringConvertible { let description: String = "" }

    let position: ConsumerRecord.Position
    let live: Result<Version, Problem>
    let staged: CanaryState.Prefix?
    let candidate: Result<Version, Problem>?
    let hasSecrets: Bool = false

    func redacting(_ reason: String) -> String { reason }
  }

  private static let prefix: String = MonitoredFleet.api
  private static let lease: Int64 = 999
  /// Each round counts as one second, however much time it stands for: a live process polls throughout.
  private static let lifetime: Duration = .seconds(MonitoredFleet.leaseSeconds)

  /// The number of the live version. The candidate has the next one.
  var liveVersion: Int = 1
  private var libraries: [String: Library] = [:]
  private var table = PollTable(lifetime: lifetime, capacity: 10_000)
  private var reports = ReportTable()
  private var feed = RosterFeed()
  private var requests: UInt64 = 0
  private var uptime: Duration = .zero

  mutating func start(
    _ name: String, traits: InstanceTraits, draw: Draw, in fleet: MonitoredFleet, at now: Int64
  ) throws {
    libraries[name] = Library(
      profile: CanaryProfile(
        name: name, draw: draw, labels: [:], leaseSeconds: MonitoredFleet.leaseSeconds),
      traits: traits)
    try poll(name, in: fleet, at: now)
  }

  /// - Parameter outcome: nil for a process that is killed.
  mutating func end(
    _ name: String, as outcome: ConsumerRecord.Outcome?, in fleet: MonitoredFleet, at now: Int64
  ) throws {
    guard var library: Library = libraries.removeValue(forKey: name), let outcome else { return }
    library.traits.outcome = outcome
    let last: PollTable.Request = request(of: library)
    table.leave(
      after: last, from: try content(for: library, in: fleet, at: now),
      as: outcome == .clean ? .exit : .crash, reports: &reports, at: uptime)
  }

  /// Lets every server poll, and writes the summary.
  mutating func advance(in fleet: MonitoredFleet, at now: Int64) throws {
    uptime += .seconds(1)
    for name in libraries.keys.sorted() where libraries[name]?.traits.isJob == false {
      try poll(name, in: fleet, at: now)
    }
    reports.expire(at: uptime)
    table.forgetSilentInstances(at: uptime)
    let selection: Selection? = try fleet.read(CandidateKeys.prefix + Self.prefix)
    reports.forgetLostCanaries { $0.attempt == selection?.attempt }
    let summary: ConsumerReport = reports.summary(
      by: RelayRecord(name: "zone", prefixes: ["/"], labels: [:])
    ) { _ in selection == nil ? nil : .all }
    let changes: RosterFeed.Changes = feed.changes(
      for: summary, now: (time: now, revision: fleet.revision))
    for (key, entry) in changes.sorted(by: { $0.key < $1.key }) {
      try replace(key, with: entry, lease: 0, in: fleet)
    }
    try replace(
      ReservedKeys.consumer(of: Self.prefix, lease: Self.lease), with: summary.records.first,
      lease: Self.lease, in: fleet)
    try replace(
      ReservedKeys.trial(of: Self.prefix, lease: Self.lease), with: summary.markers.first, lease: 0,
      in: fleet)
  }

  private func replace(
    _ key: String, with value: (some Encodable)?, lease: Int64, in fleet: MonitoredFleet
  ) throws {
    if let value { try fleet.put(value, at: key, lease: lease) } else { fleet.target.remove(key) }
  }

  private mutating func poll(_ name: String, in fleet: MonitoredFleet, at now: Int64) throws {
    guard var library: Library = libraries[name] else { return }
    let next: PollTable.Request = request(of: library)
    let confirmed: UInt64 = reports.version
    let (version, terms) = try table.choose(
      from: content(for: library, in: fleet, at: now), for: next, reports: &reports,
      confirmed: confirmed, at: uptime)
    library.version = try version.get().id
    library.process = terms.candidate?.process
    libraries[name] = library
  }

  private mutating func request(of library: Library) -> PollTable.Request {
    requests += 1
    var request = PollTable.Request(
      from: .init(user: "", subject: Self.prefix, instance: library.profile.name), number: requests,
      profile: library.profile, verdict: .init(seen: library.version, using: library.version),
      process: library.process, unusedProcess: 1_000_000 + Int64(requests))
    request.traits = library.traits
    return request
  }

  private func content(for library: Library, in fleet: MonitoredFleet, at now: Int64) throws
    -> Content
  {
    let selection: Selection? =
      library.traits.isJob ? nil : try fleet.read(CandidateKeys.prefix + Self.prefix)
    return Content(
      position: .init(revision: fleet.revision, keys: 1, since: timestamp(secondsSince1970: now)),
      live: .success(.init(id: "v\(liveVersion)")),
      staged: library.traits.isJob
        ? nil
        : .init(
          name: Self.prefix, selection: selection, changes: selection == nil ? .absent : .readable),
      candidate: selection.map { _ in .success(.init(id: "v\(liveVersion + 1)")) })
  }
}
