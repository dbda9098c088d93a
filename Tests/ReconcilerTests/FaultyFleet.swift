import RecordModel
import RelayCore
import TestSupport

/// A rollout step with the default record TTL and timeout and a bake of ten minutes, after an hour on the live keys.
///
/// The seed chooses the fleet's size, its kind of consumer and its supervisor.
struct FaultyFleet {
  private enum Kind: CaseIterable {
    case exec, library
    /// A master with two workers, all of which use a library. Only workers crash.
    case server
  }

  private struct Process {
    let id: Int64
    let isWorker: Bool
    let start: Int64
    /// Nil for a library.
    var command: ModelInstance?
    /// The time since which the process has the candidate.
    var since: Int64?
    var hasStartedOnCandidate: Bool = false

    var handle: String { String(id) }
  }

  private struct Slot {
    var name: String
    var draw: Draw
    var processes: [Process] = []
    var nextStart: Int64 = 0
    /// The crashes since the last run of ten minutes, which lengthen the supervisor's backoff.
    var crashes: Int = 0
  }

  private static let tick: Int64 = 10
  private static let ttl: Int = 30
  private static let bake: Int64 = 600
  /// The time at which the rollout starts.
  private static let start: Int64 = 3_700
  private static let deadline: Int64 = start + 4 * 3_600
  private static let sizes: [(instances: Int, canaries: Int)] = [
    (1, 1), (2, 1), (3, 1), (3, 2), (10, 1), (10, 5), (20, 2),
  ]

  /// The step's share of the instances, and the names of all that have had the candidate.
  let canaries: Int
  private(set) var exposed: Set<String> = []
  private let scenario: FaultScenario
  private let kind: Kind
  /// True if the supervisor doubles its pause after each crash, as Kubernetes does.
  private let backsOff: Bool
  private var random: SeededRandomNumbers
  private var fleet: MonitoredFleet
  private var relay = ModelRelay(ttl: ttl, round: Int(tick))
  private var slots: [Slot] = []
  private var outage: Range<Int64> = 0..<0
  private var sick: Int?
  /// The time at which each slot is deployed or lost, and whether its successor gets another name.
  private var turns: [Int: Int64] = [:]
  private var renames: Bool = false
  private var lastID: Int64 = 10_000
  private var lastChange: Int64 = 0
  private var now: Int64 = 0

  init(seed: UInt64, scenario: FaultScenario) throws {
    var random = SeededRandomNumbers(seed: seed)
    let size = Self.sizes[.random(in: Self.sizes.indices, using: &random)]
    self.scenario = scenario
    canaries = size.canaries
    kind = .allCases[.random(in: (scenario.harm == .crashInHook ? 1 : 0)...2, using: &random)]
    backsOff = .random(using: &random)
    let percent = Double(100 * size.canaries / size.instances)
    fleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(percent, bake: Int(Self.bake))], count: 0)
    slots = (0..<size.instances).map { Slot(name: "api-\($0)", draw: Draw(random.next())) }
    self.random = random
    for event in scenario.events { schedule(event) }
  }

  var description: String {
    "\(canaries) of \(slots.count), \(kind), \(backsOff ? "with" : "no") backoff"
  }
  /// True if the candidate is running well on every instance, so that going live changes nothing.
  var isSettled: Bool { scenario.harm == .crashInHook && exposed.count == slots.count }
  var minutes: Int { Int(now - Self.start) / 60 }

  /// Returns the record at the end of the rollout, or at the deadline.
  mutating func rollOut() async throws -> RolloutRecord {
    while true {
      for index in slots.indices { try disturb(slot: index) }
      for index in slots.indices { try supervise(slot: index) }
      // Before the rollout, a quiet fleet writes nothing.
      if now >= Self.start || now - lastChange <= Int64(2 * Self.ttl) { try report() }
      if now >= Self.start {
        try await fleet.settle(rounds: 1)
        let record: RolloutRecord = try fleet.record
        if [.passed, .failed].contains(record.phase) || now >= Self.deadline { return record }
      }
      now += Self.tick
      fleet.skip(seconds: Int(Self.tick))
    }
  }

  // MARK: - Events

  private mutating func schedule(_ event: FaultScenario.Event) {
    let time: Int64 = Self.start + Self.tick * number(in: 3...Self.bake / Self.tick - 5)
    switch event {
    case .outage, .earlierOutage:
      let begin = event == .outage ? time : Self.start - Self.tick * number(in: 70...300)
      outage = begin..<begin + [10, 30, 60, 120, 300, 600][Int(number(in: 0...5))]
    case .sickInstance:
      sick = slots.count > 1 ? Int(number(in: 0...Int64(slots.count - 1))) : nil
    case .deployment, .restart:
      renames = event == .deployment && .random(using: &random)
      let pace: Int64 = min(30, 300 / Int64(slots.count))
      let begin: Int64 = event == .restart ? Self.start + 30 : time
      for (place, index) in slots.indices.shuffled(using: &random).enumerated() {
        turns[index] = begin + Int64(place) * pace
      }
    case .lostHost:
      renames = true
      turns[slots.indices.min { slots[$0].draw < slots[$1].draw } ?? 0] = time
    case .crashes, .kills, .recycling, .failingHook: break
    }
  }

  private mutating func disturb(slot index: Int) throws {
    if let time: Int64 = turns[index], now >= time {
      turns[index] = nil
      let isLost: Bool = scenario.events.contains(.lostHost)
      try stop(slot: index, as: isLost ? .silence : .exit, for: isLost ? 60 : Self.tick)
      guard renames else { return }
      slots[index].name += "+"
      slots[index].draw = Draw(random.next())
    }
    guard let victim: Process = slots[index].processes.last else { return }
    let age: Int64 = now - slots[index].processes[0].start
    let exposure: Int64? = slots[index].processes.compactMap(\.since).min().map { now - $0 }
    switch scenario.harm {
    case .hang where exposure ?? 0 >= 60: return try stop(slot: index, as: .exit, for: Self.tick)
    case .crashForGood where exposure != nil: return try stop(slot: index, as: .crash, for: nil)
    case .exitForGood where exposure != nil: return try stop(slot: index, as: .exit, for: nil)
    default: break
    }
    for process in slots[index].processes
    where process.isWorker || kind != .server || scenario.harm == .crashAtStartup {
      let isSick: Bool = sick == index && now - process.start >= 20
      if outage.contains(now) || isSick || isHarmed(process) {
        try end(process, of: index, as: .crash)
      }
    }
    guard slots[index].processes.last?.id == victim.id else { return }
    if let farewell: ReportTable.Farewell = accident(hasCandidate: victim.since != nil) {
      try end(victim, of: index, as: farewell)
    } else if scenario.events.contains(.recycling), age > 60, number(in: 1...12) == 1 {
      try stop(slot: index, as: .exit, for: Self.tick)
    }
  }

  private func isHarmed(_ process: Process) -> Bool {
    guard let since: Int64 = process.since else { return false }
    return switch scenario.harm {
    case .crashOnReload: true
    case .crashAtStartup: process.hasStartedOnCandidate
    case .crashInHook: !process.hasStartedOnCandidate
    case .lateCrash: now - since >= 480
    default: false
    }
  }

  private mutating func accident(hasCandidate: Bool) -> ReportTable.Farewell? {
    var rates: [(farewell: ReportTable.Farewell, perHundredBakes: Double)] = [(.crash, 0.23)]
    for event in scenario.events {
      if case .crashes(let rate) = event { rates.append((.crash, Double(rate))) }
      if case .kills(let rate) = event { rates.append((.silence, Double(rate))) }
    }
    if hasCandidate, case .randomCrashes(let rate) = scenario.harm {
      rates.append((.crash, Double(rate)))
    }
    let ticks = Double(100 * Self.bake / Self.tick)
    return rates.first { Double.random(in: 0..<ticks, using: &random) < $0.perHundredBakes }?
      .farewell
  }

  // MARK: - Processes

  private mutating func supervise(slot index: Int) throws {
    if slots[index].processes.isEmpty {
      guard now >= slots[index].nextStart else { return }
      try start(in: index, isWorker: false)
    }
    while kind == .server, slots[index].processes.count < 3 { try start(in: index, isWorker: true) }
  }

  private mutating func start(in index: Int, isWorker: Bool) throws {
    lastID += 1
    lastChange = now
    let slot: Slot = slots[index]
    var process = Process(id: lastID, isWorker: isWorker, start: now)
    let name: String = "\(slot.name):\(lastID)"
    if kind == .exec {
      process.command = ModelInstance(
        name: name, prefix: MonitoredFleet.api, draw: slot.draw, lease: lastID, isJob: false,
        at: now,
        ttl: Self.ttl)
      try process.command?.advance(isReady: true, acceptsCandidate: accepts, in: fleet, at: now)
    } else {
      var traits = InstanceTraits()
      traits.program = "web"
      traits.process = ProcessIdentity(id: lastID, isWorker: isWorker)
      try relay.start(
        process.handle, named: name, traits: traits, draw: slot.draw, in: fleet, at: now)
    }
    process.hasStartedOnCandidate = hasCandidate(process)
    slots[index].processes.append(process)
  }

  private mutating func end(_ process: Process, of index: Int, as farewell: ReportTable.Farewell)
    throws
  {
    guard slots[index].processes.contains(where: { $0.id == process.id }) else { return }
    lastChange = now
    slots[index].processes.removeAll { $0.id == process.id }
    try process.command?.end(with: farewell, in: fleet, at: now)
    try relay.end(
      process.handle, as: farewell == .silence ? nil : farewell == .crash ? .error : .clean,
      in: fleet, at: now)
    guard !process.isWorker else { return }
    for worker in slots[index].processes { try end(worker, of: index, as: farewell) }
    slots[index].crashes = now - process.start < Self.bake ? slots[index].crashes + 1 : 1
    let backoff: Int64 = min(300, Self.tick << min(5, slots[index].crashes - 1))
    slots[index].nextStart = now + (backsOff ? backoff : Self.tick)
  }

  /// - Parameter pause: nil if nothing starts the instance again.
  private mutating func stop(slot index: Int, as farewell: ReportTable.Farewell, for pause: Int64?)
    throws
  {
    for process in slots[index].processes.reversed() { try end(process, of: index, as: farewell) }
    slots[index].crashes = 0
    slots[index].nextStart = pause.map { now + $0 } ?? .max
  }

  /// False while a reload with the candidate fails.
  private var accepts: Bool {
    scenario.harm != .rejection
      && !(scenario.events.contains(.failingHook) && now <= Self.start + 2 * Self.tick)
  }

  private func hasCandidate(_ process: Process) -> Bool {
    process.command?.since != nil || relay.candidates(of: process.handle) == [true]
  }

  private mutating func report() throws {
    let accepts: Bool = accepts
    relay.acceptsCandidate = accepts
    // A library acknowledges each version without a pause.
    if kind != .exec { try relay.advance(polls: 2, in: fleet, at: now) }
    for index in slots.indices {
      for place in slots[index].processes.indices {
        try slots[index].processes[place].command?.advance(
          isReady: true, acceptsCandidate: accepts, in: fleet, at: now)
        let process: Process = slots[index].processes[place]
        slots[index].processes[place].since = hasCandidate(process) ? process.since ?? now : nil
        if hasCandidate(process) { exposed.insert(slots[index].name) }
      }
    }
  }

  private mutating func number(in range: ClosedRange<Int64>) -> Int64 {
    .random(in: range, using: &random)
  }
}
