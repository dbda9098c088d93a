import RecordModel
import TestSupport

/// A commit to some of 20 services with up to three instances, among which are recycled workers and cron jobs.
/// Hosts are lost, a shared dependency fails, and the reconciler fails over.
struct SmallServices {
  /// The effect of the candidate on the first service, after a delay within the last bake.
  enum Harm: CaseIterable { case crash, silence, cleanExit, lostReadiness }

  /// The place of one instance, which a supervisor or cron fills.
  private struct Slot {
    let service: Int
    let host: Int
    /// The time after which the program exits with 0, and the pause before its next start.
    let runSeconds: Int64?
    let pause: Int64
    var name: String
    var draw: Draw
    var nextStart: Int64
    var instance: ModelInstance?
  }

  private static let tick: Int64 = 5
  private static let bake: Int64 = 60
  private static let hosts: Int = 6
  /// The time at which the services first start. The rollout starts at 0.
  private static let launch: Int64 = -300
  private static let deadline: Int64 = 2_000

  private let harm: Harm?
  private var delay: Int64 = 0
  private var random: SeededRandomNumbers
  private var fleet: MonitoredFleet
  private var slots: [Slot] = []
  private var outageEnd: Int64 = .min
  private var lastLease: Int64 = 10_000
  private var now: Int64 = launch

  init(seed: UInt64, harm: Harm?) throws {
    self.harm = harm
    random = SeededRandomNumbers(seed: seed)
    let changed: Int = [1, 1, 1, 2, 3, 5, 20][.random(in: 0...6, using: &random)]
    fleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(10, bake: 20), MonitoredFleet.step(50, bake: Int(Self.bake))],
      changes: [(0..<changed).map(Self.prefix)], count: 0
    ) { $0.timeoutSeconds = 300 }
    // The other services have no say in this rollout, so their processes are not simulated.
    for service in 0..<changed { add(service: service) }
    // A worker is harmed early in its run, before it ends normally.
    delay = number(
      in:
        0...min(
          Self.bake - Self.tick, slots[0].runSeconds.map { max(0, $0 / 2 - 2 * Self.tick) } ?? .max)
    )
  }

  /// Returns the record at the end of the rollout, or at the deadline.
  mutating func rollOut() async throws -> RolloutRecord {
    while true {
      for index in slots.indices { try advance(slot: index) }
      if now >= 0 {
        try await fleet.settle(rounds: 2)
        let record: RolloutRecord = try fleet.record
        if [.passed, .failed].contains(record.phase) || now >= Self.deadline { return record }
        fleet.skip(seconds: Int(Self.tick))
        try disturb()
      }
      now += Self.tick
    }
  }

  private static func prefix(of service: Int) -> String { "/production/s\(service)/" }

  private mutating func add(service: Int) {
    // Only a running service can be harmed, so the first is then a server or a worker. A worker's clean exit is normal.
    let kind: Int64 = number(in: 0...(service > 0 || harm == nil ? 9 : harm == .cleanExit ? 4 : 6))
    let runSeconds: Int64? = kind < 5 ? nil : number(in: kind < 7 ? 30...200 : 5...30)
    let pause: Int64 = kind < 7 ? 0 : kind < 9 ? number(in: 30...240) : Self.deadline * 2
    for index in 0..<(kind < 7 ? number(in: 1...3) : 1) {
      slots.append(
        Slot(
          service: service, host: (service + Int(index)) % Self.hosts, runSeconds: runSeconds,
          pause: pause,
          name: "s\(service)-\(index)", draw: Draw(random.next()),
          nextStart: Self.launch + number(in: 0...60)))
    }
  }

  private mutating func advance(slot index: Int) throws {
    let slot: Slot = slots[index]
    let effect: Harm? =
      slot.service == 0 && slot.instance?.since.map { now >= $0 + delay } == true ? harm : nil
    let farewells: [Harm?: ReportTable.Farewell] = [
      .crash: .crash, .silence: .silence, .cleanExit: .completion,
    ]
    if let farewell: ReportTable.Farewell = farewells[effect] {
      try end(slot: index, with: farewell, pause: number(in: 0...10))
    } else if let instance = slot.instance,
      now - (instance.since ?? instance.start) >= slot.runSeconds ?? .max
    {
      try end(slot: index, with: .completion, pause: slot.pause)
    }
    if slots[index].instance == nil, now >= slots[index].nextStart {
      lastLease += 1
      slots[index].instance = ModelInstance(
        name: slot.name, prefix: Self.prefix(of: slot.service), draw: slot.draw, lease: lastLease,
        isJob: slot.pause > 0, at: now)
    }
    let isReady: Bool = effect != .lostReadiness && (now >= outageEnd || slot.runSeconds != nil)
    try slots[index].instance?.advance(isReady: isReady, in: fleet, at: now)
  }

  private mutating func end(slot index: Int, with farewell: ReportTable.Farewell, pause: Int64)
    throws
  {
    try slots[index].instance.take()?.end(with: farewell, in: fleet, at: now)
    slots[index].nextStart = now + pause
  }

  /// A host is lost about every ten minutes, and the dependency fails as often.
  private mutating func disturb() throws {
    if number(in: 1...60) == 1 { fleet.restartMonitor() }
    if number(in: 1...120) == 1 { outageEnd = now + number(in: 15...90) }
    guard number(in: 1...120) == 1 else { return }
    let host: Int = .random(in: 0..<Self.hosts, using: &random)
    for index in slots.indices where slots[index].host == host && slots[index].instance != nil {
      try end(slot: index, with: .silence, pause: number(in: 10...120))
      slots[index].name += "+"
      slots[index].draw = Draw(random.next())
    }
  }

  private mutating func number(in range: ClosedRange<Int64>) -> Int64 {
    .random(in: range, using: &random)
  }
}
