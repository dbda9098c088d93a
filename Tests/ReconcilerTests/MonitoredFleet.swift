import RecordModel
import Synchronization
import Testing

@testable import Reconciler

/// A rollout in a model store, with a monitor, scripted consumers and a clock that tests advance.
struct MonitoredFleet {
  private final class Time: Sendable {
    let uptime: Mutex<Duration> = Mutex(.zero)
  }

  static let base: CommitID = commit(9)
  static let api: String = "/production/api/"
  static let leaseSeconds: Int = 4

  let target: ModelTarget = ModelTarget()
  private let time: Time = Time()
  private let reconciler: SourceReconciler
  private var monitor: RolloutMonitor
  /// The records of the running instances, by their lease.
  private var instances: [Int64: [ConsumerRecord]] = [:]
  /// The verdicts of instances that don't accept; `pending` stands for no response at all.
  var verdicts: [Int64: CandidateReport.Verdict] = [:]
  /// Instances that have died, but whose records have not expired.
  var dead: Set<Int64> = []
  /// The result of each check; nil if it never responds.
  var result: CheckReading.Result? = .ok
  /// Instances that make a check exceed its maximum if it measures them.
  var failing: Set<String> = []
  private(set) var requests: [CheckRequest] = []
  private(set) var hasWokenLoop: Bool = false
  /// The leases of all instances that have had the candidate.
  private(set) var exposed: Set<Int64> = []

  static func commit(_ number: Int) -> CommitID {
    CommitID(String(repeating: String(number), count: 40))!
  }

  static func step(
    _ percent: Double, bake: Int = 10, under: String? = nil, labels: [String: String] = [:],
    approval: Bool = false
  ) -> RolloutSettings.Step {
    var step: RolloutSettings.Step = RolloutSettings.Step(percent: percent, bakeSeconds: bake)
    step.under = under
    step.labels = labels
    step.approval = approval
    return step
  }

  /// - Parameters:
  ///   - changes: the folders that each commit changes. The commits are numbered from 1.
  ///   - count: the number of instances of the API, whose leases and draws are 1, 2 and so on.
  ///   - programs: those that the check `errors` covers.
  init(
    steps: [RolloutSettings.Step] = [step(1), step(50)], changes: [[String]] = [[api]],
    count: Int64 = 10, delay: Duration = .zero, programs: [String]? = nil,
    _ adjust: (inout RolloutSettings) -> Void = { _ in }
  ) throws {
    let clock: ReconcilerClock = ReconcilerClock(
      now: { [time] in time.uptime.withLock { $0.components.seconds } }, offset: { _, _ in 0 },
      uptime: { [time] in time.uptime.withLock { $0 } })
    var reconciler = SourceReconciler(source: ScriptedSource(), target: target, clock: clock)
    reconciler.rollout.checks["errors"] = RolloutCheck(delay: delay, interval: .seconds(3)) {
      CheckReading(name: $0.name, folder: $0.folder, result: .unknown)
    }
    reconciler.rollout.checks["errors"]?.programs = programs
    self.reconciler = reconciler
    monitor = RolloutMonitor(reconciler, source: "acme")
    var settings: RolloutSettings = RolloutSettings(folders: ["/*/*/"], steps: steps)
    adjust(&settings)
    var record: RolloutRecord = RolloutRecord(
      attempt: 1, base: MonitoredFleet.base, prefix: "/",
      commits: zip(1..., changes).map {
        RolloutRecord.Commit(
          commit: MonitoredFleet.commit($0), subject: "", author: "", folders: $1)
      }, settings: settings, startedAt: "")
    record.candidateKeys = changes.joined().count
    // The monitor's lease must differ from those of the instances.
    target.state.withLock { $0.lastLease = 1_000 }
    target.put(ReservedKeys.head(of: "acme"), MonitoredFleet.base.text)
    for folder in changes.joined() { target.put(CandidateKeys.prefix + folder + "version", "+2") }
    try put(record, at: ReservedKeys.rollout(of: "acme"))
    for lease in (0...count).dropFirst() { try start(lease) }
  }

  // MARK: - The store

  func read<Value: Decodable>(_ key: String) throws -> Value? {
    try target.item(Array(key.utf8)).map { try ReservedKeys.decode(from: $0.value) }
  }

  func put(_ value: some Encodable, at key: String, lease: Int64 = 0) throws {
    target.put(key, String(decoding: try ReservedKeys.encode(value), as: UTF8.self))
    target.state.withLock { $0.items[Array(key.utf8)]?.lease = lease }
  }

  /// Deletes the key if the value is nil.
  func replace(_ key: String, with value: (some Encodable)?, lease: Int64 = 0) throws {
    if let value { try put(value, at: key, lease: lease) } else { target.remove(key) }
  }

  var revision: Int64 { target.revision }
  var stored: RolloutRecord? { get throws { try read(ReservedKeys.rollout(of: "acme")) } }
  var record: RolloutRecord { get throws { try #require(try stored) } }
  var decision: RolloutDecision? { get throws { try read(ReservedKeys.decision(of: "acme")) } }

  func keys(under prefix: String) throws -> [String] {
    try target.items(under: Array(prefix.utf8)).map { String(decoding: $0.key, as: UTF8.self) }
  }

  func approve(_ commit: Int, step: Int) throws {
    var decision: RolloutDecision = RolloutDecision(
      .approve, commit: MonitoredFleet.commit(commit), by: "ada", reason: nil, time: "")
    decision.attempt = 1
    decision.step = step
    try put(decision, at: ReservedKeys.decision(of: "acme"))
  }

  // MARK: - Instances

  mutating func start(
    _ lease: Int64, following prefixes: [String] = [api], labels: [String: String] = [:],
    _ adjust: (inout ConsumerRecord) -> Void = { _ in }
  ) throws {
    for prefix in prefixes {
      var record: ConsumerRecord = ConsumerRecord(instance: "i\(lease)", prefix: prefix)
      record.accepted = ConsumerRecord.Position(revision: 1, keys: 1, since: "")
      record.canary = CanaryProfile(
        name: record.instance, draw: Draw(UInt64(lease)), labels: labels,
        leaseSeconds: MonitoredFleet.leaseSeconds)
      adjust(&record)
      instances[lease, default: []].append(record)
      try put(record, at: ReservedKeys.consumer(of: prefix, lease: lease), lease: lease)
    }
  }

  /// Removes an instance's record after it has reported a crash in its markers.
  mutating func crash(_ lease: Int64) throws {
    for record in instances[lease] ?? [] {
      let key: String = ReservedKeys.trial(of: record.prefix, lease: lease)
      guard var marker: TrialMarker = try read(key) else { continue }
      marker.crashed = [lease]
      try put(marker, at: key)
    }
    lose(lease)
  }

  /// Removes an instance's record, and leaves its markers.
  mutating func lose(_ lease: Int64) {
    for record in instances.removeValue(forKey: lease) ?? [] {
      target.remove(ReservedKeys.consumer(of: record.prefix, lease: lease))
    }
  }

  mutating func exit(_ lease: Int64) {
    for record in instances[lease] ?? [] {
      target.remove(ReservedKeys.trial(of: record.prefix, lease: lease))
    }
    lose(lease)
  }

  /// The instances that the stored selections choose.
  var canaries: [Int64] {
    get throws { try instances.keys.sorted().filter { try trial(of: $0) != nil } }
  }

  private func trial(of lease: Int64) throws -> CanaryState.Trial? {
    guard let records: [ConsumerRecord] = instances[lease], let profile = records[0].canary else {
      return nil
    }
    var state: CanaryState = CanaryState(profile: profile)
    state.observe(
      try records.map {
        CanaryState.Prefix(
          name: $0.prefix, selection: try read(CandidateKeys.prefix + $0.prefix), changes: .readable
        )
      })
    return state.trial
  }

  private mutating func respond() throws {
    for (lease, records) in instances where !dead.contains(lease) && verdicts[lease] != .pending {
      guard let trial: CanaryState.Trial = try trial(of: lease) else { continue }
      exposed.insert(lease)
      for var record in records where trial.prefixes.contains(record.prefix) {
        record.candidate = CandidateReport(
          of: trial.selection, verdict: verdicts[lease] ?? .accepted, reason: "too many replicas")
        try put(record, at: ReservedKeys.consumer(of: record.prefix, lease: lease), lease: lease)
        try put(
          TrialMarker(instance: record.instance, prefix: record.prefix, of: trial.selection),
          at: ReservedKeys.trial(of: record.prefix, lease: lease))
      }
    }
  }

  // MARK: - Time

  mutating func restartMonitor(selectionTTL: Duration = .seconds(300)) {
    var successor: SourceReconciler = reconciler
    successor.rollout.selectionTTL = selectionTTL
    monitor = RolloutMonitor(successor, source: "acme")
  }

  /// The reconciler's clock, in seconds since 1970.
  var now: Int64 { time.uptime.withLock { $0.components.seconds } }

  func skip(seconds: Int) { time.uptime.withLock { $0 += .seconds(seconds) } }

  /// Lets the monitor and the instances react to each other while no time passes.
  mutating func settle(rounds: Int = 5) async throws {
    // A model never suspends otherwise, and would starve the tests beside it until their tokens expire.
    await Task.yield()
    for _ in 0..<rounds {
      let poll: RolloutMonitor.Poll = await monitor.poll()
      hasWokenLoop = hasWokenLoop || poll.wakesLoop
      for query in poll.checks {
        requests.append(query.request)
        if let result = failing.isDisjoint(with: query.request.canaries) ? result : .exceeded {
          monitor.take(CheckReading(name: "", folder: "", result: result), for: query)
        }
      }
      try respond()
    }
  }

  mutating func run(seconds: Int) async throws {
    try await settle()
    for _ in 0..<seconds {
      skip(seconds: 1)
      try await settle()
    }
  }
}
