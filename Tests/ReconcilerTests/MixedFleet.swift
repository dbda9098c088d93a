import RecordModel
import Records
import RelayCore
import StoreModel
import TestSupport
import Testing

/// A prefix with every kind of consumer, read by the real monitor and by the real health report.
struct MixedFleet {
  enum Kind: CaseIterable {
    case exec, execJob, library, undeclaredLibrary, libraryJob
    /// `exec` in a terminal, with the same command as the servers.
    case terminal

    var isLibrary: Bool { [.library, .undeclaredLibrary, .libraryJob].contains(self) }
    var isJob: Bool { self == .execJob || self == .libraryJob }
  }

  private static let prefix: String = MonitoredFleet.api
  private static let rolloutKey: String = ReservedKeys.rollout(of: "acme")

  var random: SeededRandomNumbers
  private(set) var now: Int64 = 0
  /// The running processes, oldest first.
  private(set) var processes: [(name: String, kind: Kind)] = []
  private var fleet: MonitoredFleet
  private var relay = ModelRelay()
  private var commands: [String: ModelInstance] = [:]
  /// The rollout as it starts.
  private var template: RolloutRecord
  private var change: ConsumerCommits.Commit
  private var lastLease: Int64 = 10_000

  init(seed: UInt64) throws {
    random = SeededRandomNumbers(seed: seed)
    fleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(10, bake: 10), MonitoredFleet.step(50, bake: 10)], count: 0)
    template = try fleet.record
    change = .init(revision: fleet.revision, commit: MonitoredFleet.base, author: "", title: "")
    fleet.target.remove(Self.rolloutKey)
  }

  var rollout: RolloutRecord? { get throws { try fleet.stored } }

  // MARK: - Processes

  /// Returns the name of the new process.
  ///
  /// - Parameter command: the tag of a command under `exec`, if it isn't the usual one of its kind.
  @discardableResult mutating func start(_ kind: Kind, command: UInt8? = nil) throws -> String {
    lastLease += 1
    let name: String = "\(kind)-\(lastLease)"
    let draw = Draw(random.next())
    processes.append((name, kind))
    guard !kind.isLibrary else {
      var traits = InstanceTraits()
      traits.program = kind == .undeclaredLibrary ? nil : "\(kind)"
      traits.isJob = kind.isJob
      try relay.start(name, traits: traits, draw: draw, in: fleet, at: now)
      return name
    }
    var instance = ModelInstance(
      name: name, prefix: Self.prefix, draw: draw, lease: lastLease, isJob: kind.isJob,
      program: command ?? (kind.isJob ? 2 : 1), at: now
    ) { record in
      record.isInTerminal = kind == .terminal ? true : nil
      record.accepted = .init(
        revision: fleet.revision, keys: 1, since: timestamp(secondsSince1970: now))
    }
    try instance.advance(isReady: true, in: fleet, at: now)
    commands[name] = instance
    return name
  }

  mutating func end(_ name: String, with farewell: ReportTable.Farewell) throws {
    processes.removeAll { $0.name == name }
    try commands.removeValue(forKey: name)?.end(with: farewell, in: fleet, at: now)
    let outcome: ConsumerRecord.Outcome? =
      farewell == .silence ? nil : farewell == .crash ? .error : .clean
    try relay.end(name, as: outcome, in: fleet, at: now)
  }

  // MARK: - Time and commits

  mutating func advance(seconds: Int) async throws {
    fleet.skip(seconds: seconds)
    now += Int64(seconds)
    for name in commands.keys.sorted() {
      try commands[name]?.advance(isReady: true, in: fleet, at: now)
    }
    try relay.advance(in: fleet, at: now)
    if try rollout != nil { try await fleet.settle(rounds: 2) }
  }

  mutating func stage() throws {
    template.attempt += 1
    template.commits[0].commit = try #require(
      CommitID(String(repeating: "0", count: 36) + String(1_000 + template.attempt)))
    try fleet.put(template, at: Self.rolloutKey)
  }

  /// Makes the staged commit live.
  mutating func promote() throws {
    fleet.target.remove(Self.rolloutKey)
    fleet.target.remove(CandidateKeys.prefix + Self.prefix)
    relay.liveVersion += 1
    change = .init(
      revision: fleet.revision, commit: template.commits[0].commit, author: "", title: "")
  }

  // MARK: - Health

  func health() throws -> HealthReport {
    let items: [StoredItem] = try fleet.target.items(under: Array(ReservedKeys.consumers().utf8))
      .sorted { $0.createRevision > $1.createRevision }
    let consumers: [ConsumerRecord] = ConsumerRecord.all(
      in: items.map { ($0.key, $0.value, $0.lease) })
    var rosters: [Roster] = Roster.all(
      in: items.map { ($0.key, $0.value, $0.createRevision, $0.modRevision) }, consumers: consumers)
    var commits = ConsumerCommits()
    commits.running = change
    for index in rosters.indices {
      rosters[index].failures.removeAll { $0.record.accepted?.revision ?? 0 < change.revision }
      for failure in rosters[index].failures.indices {
        rosters[index].failures[failure].record.commits = commits
      }
    }
    return HealthReport(
      cluster: ClusterHealth(members: [], probes: []),
      records: .read(sources: [], consumers: consumers, rosters: rosters), now: now)
  }

  /// The causes of the problems that concern consumers.
  var alerts: [HealthProblem.Cause] {
    get throws { try health().problems.filter { $0.prefixes != nil }.map(\.cause) }
  }
}
