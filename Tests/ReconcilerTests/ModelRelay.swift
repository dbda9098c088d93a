import RecordModel
import RelayCore

/// A relay with the real tables, and the library processes that poll it.
struct ModelRelay {
  private struct Library {
    let name: String
    let profile: CanaryProfile
    var traits: InstanceTraits
    var followers: [Follower]
  }

  private struct Follower {
    let prefix: String
    /// The version that it has received last, and the one that it uses.
    var seen: String?
    var version: String?
    var process: Int64?
  }

  private struct Content: PollContent {
    struct Version: Identifiable { let id: String }
    struct Problem: Error, CustomStringConvertible { let description: String = "" }

    let position: ConsumerRecord.Position
    let live: Result<Version, Problem>
    let staged: CanaryState.Prefix?
    let siblings: [CanaryState.Prefix]
    let candidate: Result<Version, Problem>?
    let hasSecrets: Bool = false

    func redacting(_ reason: String) -> String { reason }
  }

  /// The number of the live version. The candidate has the next one.
  var liveVersion: Int = 1
  var acceptsCandidate: Bool = true
  private let ttl: Int
  private let round: Int
  private let prefixes: [String]
  private let lease: Int64
  /// By a handle, which is the process's name unless several have the same one.
  private var libraries: [String: Library] = [:]
  private var table: PollTable
  private var reports = ReportTable()
  private var feed = RosterFeed()
  private var requests: UInt64 = 0
  private var uptime: Duration = .zero

  /// - Parameter round: the seconds that `advance` counts, however much time it stands for: a live process polls
  ///   throughout.
  init(
    of prefixes: [String] = [MonitoredFleet.api], lease: Int64 = 999,
    ttl: Int = MonitoredFleet.leaseSeconds, round: Int = 1
  ) {
    table = PollTable(lifetime: .seconds(ttl), capacity: 10_000)
    self.ttl = ttl
    self.round = round
    self.prefixes = prefixes
    self.lease = lease
  }

  /// - Parameter followed: nil for all prefixes of the relay.
  mutating func start(
    _ handle: String, named name: String? = nil, traits: InstanceTraits, draw: Draw,
    following followed: [String]? = nil, in fleet: MonitoredFleet, at now: Int64
  ) throws {
    let instance: String = name ?? handle
    libraries[handle] = Library(
      name: instance,
      profile: CanaryProfile(
        name: ConsumerRecord(instance: instance, prefix: "").stableName, draw: draw, labels: [:],
        leaseSeconds: ttl),
      traits: traits, followers: (followed ?? prefixes).map { Follower(prefix: $0) })
    try poll(handle, in: fleet, at: now)
  }

  /// - Parameter outcome: nil for a process that is killed.
  mutating func end(
    _ handle: String, as outcome: ConsumerRecord.Outcome?, isUnhealthy: Bool = false,
    in fleet: MonitoredFleet, at now: Int64
  ) throws {
    guard var library: Library = libraries.removeValue(forKey: handle), let outcome else { return }
    library.traits.outcome = outcome
    library.traits.isUnhealthy = isUnhealthy
    for follower in library.followers {
      let last: PollTable.Request = request(of: follower, in: library)
      table.leave(
        after: last, from: try content(for: follower, of: library, in: fleet, at: now),
        as: outcome == .clean ? .exit : .crash, reports: &reports, at: uptime)
    }
  }

  /// Returns whether each follower of a process has the candidate.
  func candidates(of handle: String) -> [Bool] {
    libraries[handle]?.followers.map { $0.version == "v\(liveVersion + 1)" } ?? []
  }

  /// Lets every server poll, and writes the summary.
  mutating func advance(polls: Int = 1, in fleet: MonitoredFleet, at now: Int64) throws {
    uptime += .seconds(round)
    for handle in libraries.keys.sorted() where libraries[handle]?.traits.isJob == false {
      for _ in 0..<polls {
        let before: [String?]? = libraries[handle]?.followers.map(\.seen)
        try poll(handle, in: fleet, at: now)
        if before == libraries[handle]?.followers.map(\.seen) { break }
      }
    }
    table.forgetSilentInstances(at: uptime)
    reports.expire(at: uptime)
    var attempts: [String: Int64] = [:]
    for prefix in prefixes {
      attempts[prefix] = try staged(prefix, in: fleet).selection?.attempt
    }
    reports.forgetLostCanaries { $0.attempt == attempts[$0.prefix] }
    let summary: ConsumerReport = reports.summary(
      by: RelayRecord(name: "zone-\(lease)", prefixes: ["/"], labels: [:])
    ) { attempts[$0] == nil ? nil : .all }
    let changes: RosterFeed.Changes = feed.changes(
      for: summary, now: (time: now, revision: fleet.revision))
    for fault in feed.faults(in: summary, now: fleet.now) { try fleet.put(fault, at: fault.key) }
    for (key, entry) in changes.sorted(by: { $0.key < $1.key }) {
      try fleet.replace(key, with: entry)
    }
    for prefix in prefixes {
      try fleet.replace(
        ReservedKeys.consumer(of: prefix, lease: lease),
        with: summary.records.first { $0.prefix == prefix }, lease: lease)
      try fleet.replace(
        ReservedKeys.trial(of: prefix, lease: lease),
        with: summary.markers.first { $0.prefix == prefix })
    }
  }

  mutating func poll(_ handle: String, in fleet: MonitoredFleet, at now: Int64) throws {
    guard let library: Library = libraries[handle] else { return }
    for (index, follower) in library.followers.enumerated() {
      let next: PollTable.Request = request(of: follower, in: library)
      let confirmed: UInt64 = reports.version
      let (version, terms) = try table.choose(
        from: content(for: follower, of: library, in: fleet, at: now), for: next, reports: &reports,
        confirmed: confirmed, at: uptime)
      let id: String = try version.get().id
      if id != follower.seen, acceptsCandidate || terms.candidate == nil {
        libraries[handle]?.followers[index].version = id
      }
      libraries[handle]?.followers[index].seen = id
      libraries[handle]?.followers[index].process = terms.candidate?.process
    }
  }

  private mutating func request(of follower: Follower, in library: Library) -> PollTable.Request {
    requests += 1
    let position = Int64(prefixes.firstIndex(of: follower.prefix) ?? 0)
    var request = PollTable.Request(
      from: .init(user: "", subject: follower.prefix, instance: library.name), number: requests,
      profile: library.profile, verdict: .init(seen: follower.seen, using: follower.version),
      process: follower.process,
      unusedProcess: library.traits.process.map { $0.id << 32 + position }
        ?? 1_000_000 + Int64(requests))
    request.traits = library.traits
    return request
  }

  private func staged(_ prefix: String, in fleet: MonitoredFleet) throws -> CanaryState.Prefix {
    let selection: Selection? = try fleet.read(CandidateKeys.prefix + prefix)
    return .init(
      name: prefix, selection: selection, changes: selection == nil ? .absent : .readable)
  }

  private func content(
    for follower: Follower, of library: Library, in fleet: MonitoredFleet, at now: Int64
  ) throws -> Content {
    let own: CanaryState.Prefix? =
      library.traits.isJob ? nil : try staged(follower.prefix, in: fleet)
    let others: [String] = library.followers.map(\.prefix).filter { $0 != follower.prefix }
    return Content(
      position: .init(revision: fleet.revision, keys: 1, since: timestamp(secondsSince1970: now)),
      live: .success(.init(id: "v\(liveVersion)")), staged: own,
      siblings: try others.map { try staged($0, in: fleet) },
      candidate: own?.selection.map { _ in .success(.init(id: "v\(liveVersion + 1)")) })
  }
}
