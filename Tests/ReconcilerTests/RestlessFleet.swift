import RecordModel
import TestSupport
import Testing

/// A service in two zones that is deployed, scaled and restarted during a rollout.
struct RestlessFleet {
  /// The effect of the candidate on a process, after a delay within the bake.
  enum Harm: CaseIterable {
    case crash
    /// The process stops responding, and a liveness probe restarts it some time later.
    case hang
    /// A sidecar responds for the hung program, so only the probe's clean restart shows.
    case hangBehindSidecar
    case lostReadiness
    case errorsInOneZone
    case intermittentErrors
  }

  private struct Process {
    var lease: Int64 = 0
    var name: String
    var zone: String
    /// True if it rejects every configuration, and did so before the rollout.
    var isBroken: Bool = false
    /// The time since which it runs the candidate.
    var since: Int?
  }

  private static let tick: Int = 5
  private static let bake: Int = 60
  /// The time in which deployments and scaling begin, and the time by which a rollout must end.
  private static let busySeconds: Int = 150
  private static let deadline: Int = 1_500

  private let seed: UInt64
  private let harm: Harm?
  private let delay: Int
  /// True if a deployment keeps the names, as for a StatefulSet.
  private let keepsNames: Bool
  private var random: SeededRandomNumbers
  private var fleet: MonitoredFleet
  private var processes: [Process] = []
  /// The leases of the processes that the current deployment has yet to replace.
  private var outdated: [Int64] = []
  private var draws: [String: Draw] = [:]
  private var lastLease: Int64 = 0
  private var now: Int = 0

  init(seed: UInt64, harm: Harm?) throws {
    var random = SeededRandomNumbers(seed: seed)
    self.seed = seed
    self.harm = harm
    // A pattern of bad readings takes a few of them.
    delay = .random(
      in: 0...(Self.bake - (harm == .intermittentErrors ? 4 * Self.tick : 0)), using: &random)
    keepsNames = .random(using: &random)
    let plans: [[RolloutSettings.Step]] =
      [["a", "b"].map { MonitoredFleet.step(20, bake: Self.bake, labels: ["zone": $0]) }]
      + [[1], [10, 50], [25, 100]].map { $0.map { MonitoredFleet.step($0, bake: Self.bake) } }
    // Only a step for each zone can be sure to find harm in one of them.
    let plan: Int = harm == .errorsInOneZone ? 0 : .random(in: plans.indices, using: &random)
    fleet = try MonitoredFleet(steps: plans[plan], count: 0) {
      $0.checks = ["errors"]
      $0.timeoutSeconds = 3 * Self.bake
    }
    self.random = random
    for index in 0..<number(in: 2...12) {
      try start(
        Process(
          name: newName, zone: index % 2 == 0 ? "a" : "b", isBroken: index > 1 && happens(oneIn: 8))
      )
    }
  }

  /// Returns the record at the end of the rollout, or at the deadline.
  mutating func rollOut() async throws -> RolloutRecord {
    while true {
      try await fleet.settle(rounds: 2)
      let record: RolloutRecord = try fleet.record
      if [.passed, .failed].contains(record.phase) || now >= Self.deadline { return record }
      try followSelection(of: record)
      now += Self.tick
      fleet.skip(seconds: Self.tick)
      try sufferHarm()
      try change()
    }
  }

  private mutating func followSelection(of record: RolloutRecord) throws {
    let canaries: [Int64] = try fleet.canaries
    let isPaused: Bool = record.prefixes.contains { $0.faults?.pausedUntil != nil }
    if let first: Int = processes.compactMap(\.since).min(), first < now - Self.tick, harm == nil,
      !isPaused
    {
      let isKept: Bool = processes.contains {
        $0.since ?? .max <= first + Self.tick && canaries.contains($0.lease)
      }
      try #require(isKept, "seed \(seed): the longest-running canary lost the candidate at \(now)s")
    }
    let share: Int = record.settings.steps.prefix(record.step).reduce(0) { sum, step in
      sum + Int((step.percent * Double(processes.count) / 100).rounded(.up)) + 1
    }
    try #require(canaries.count <= share, "seed \(seed): too many canaries at \(now)s")
    for (index, process) in processes.enumerated() where !fleet.dead.contains(process.lease) {
      processes[index].since =
        canaries.contains(process.lease) && !process.isBroken ? process.since ?? now : nil
    }
  }

  private mutating func sufferHarm() throws {
    fleet.failing = []
    for process in processes {
      guard let harm, let since: Int = process.since, now >= since + delay else { continue }
      switch harm {
      case .crash, .hang:
        // The record outlasts the process, until its lease expires or the probe gives up.
        if !fleet.dead.insert(process.lease).inserted, happens(oneIn: 3) { try restart(process) }
      case .hangBehindSidecar: try restart(process)
      case .lostReadiness: fleet.verdicts[process.lease] = .rejected
      case .errorsInOneZone: if process.zone == "b" { fleet.failing.insert(process.name) }
      case .intermittentErrors: if now / Self.tick % 2 == 0 { fleet.failing.insert(process.name) }
      }
    }
  }

  private mutating func change() throws {
    let replaced: [Int64] = Array(outdated.prefix(number(in: 0...3)))
    outdated.removeFirst(replaced.count)
    for var process in processes where replaced.contains(process.lease) {
      if !keepsNames { process.name = newName }
      try restart(process)
    }
    if happens(oneIn: 60) { fleet.restartMonitor() }
    if happens(oneIn: 40) { try restart(processes[number(in: 0...processes.count - 1)]) }
    guard now < Self.busySeconds else { return }
    if happens(oneIn: 25) { outdated = processes.map(\.lease).shuffled(using: &random) }
    if happens(oneIn: 25) {
      for _ in 0..<number(in: 1...8) {
        try start(Process(name: newName, zone: happens(oneIn: 2) ? "a" : "b"))
      }
    }
    guard happens(oneIn: 25) else { return }
    for process in processes.shuffled(using: &random).prefix(number(in: 1...processes.count))
    where processes.count(where: { $0.zone == process.zone && !$0.isBroken }) > 1 {
      stop(process)
    }
  }

  // MARK: - Processes

  private var newName: String { "api-\(seed)-\(lastLease)" }

  private mutating func start(_ template: Process) throws {
    lastLease += 1
    var process: Process = template
    process.lease = lastLease
    process.since = nil
    processes.append(process)
    if process.isBroken { fleet.verdicts[process.lease] = .rejected }
    let draw: Draw = draws[process.name] ?? Draw(random.next())
    draws[process.name] = draw
    try fleet.start(process.lease) { record in
      record.instance = process.name
      record.canary = CanaryProfile(
        name: process.name, draw: draw, labels: ["zone": process.zone],
        leaseSeconds: MonitoredFleet.leaseSeconds)
      if process.isBroken { record.rejected = record.accepted }
    }
  }

  private mutating func stop(_ process: Process) {
    processes.removeAll { $0.lease == process.lease }
    if harm == .crash, fleet.dead.contains(process.lease) {
      fleet.lose(process.lease)
    } else {
      fleet.exit(process.lease)
    }
  }

  private mutating func restart(_ process: Process) throws {
    stop(process)
    try start(process)
  }

  private mutating func number(in range: ClosedRange<Int>) -> Int {
    .random(in: range, using: &random)
  }

  private mutating func happens(oneIn count: Int) -> Bool { number(in: 1...count) == 1 }
}
