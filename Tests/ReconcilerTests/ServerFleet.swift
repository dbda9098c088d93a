import RecordModel
import RelayCore
import TestSupport
import Testing

/// A commit to two prefixes of a service whose libraries poll two relays.
///
/// Its servers have workers, and its pods may have a second container. Workers are recycled and scaled, a server is
/// restarted, one reloads its workers under a memory limit, pods are deployed, and the reconciler fails over.
struct ServerFleet {
  /// The effect of the candidate on each worker of one program, after a delay within the last bake.
  enum Harm: CaseIterable { case crash, kill, unhealthyExit }

  private static let prefixes: [String] = [MonitoredFleet.api, "/production/shared/"]
  private static let tick: Int64 = 5
  private static let bake: Int64 = 60
  private static let deadline: Int64 = 1_500

  private let harm: Harm?
  private var delay: Int64 = 0
  private var random: SeededRandomNumbers
  private var fleet: MonitoredFleet
  private var relays: [ModelRelay] = [998, 999].map { ModelRelay(of: prefixes, lease: $0) }
  private var servers: [ModelServer] = []
  private var victim: String = ""
  /// The times of the restart and of the deployment, and the pods that the latter has yet to replace.
  private var restartTime: Int64 = 0
  private var deployment: (time: Int64, pods: [String]) = (0, [])
  private var lastID: Int64 = 10_000
  /// The rollout starts at 0, once the fault log shows how often workers are recycled.
  private var now: Int64 = -6 * bake

  init(seed: UInt64, harm: Harm?) throws {
    self.harm = harm
    random = SeededRandomNumbers(seed: seed)
    fleet = try MonitoredFleet(
      steps: [MonitoredFleet.step(10, bake: 20), MonitoredFleet.step(50, bake: Int(Self.bake))],
      changes: [Self.prefixes], count: 0
    ) { $0.timeoutSeconds = 300 }
    let pods: [(name: String, draw: Draw)] = (0..<number(in: 1...5)).map {
      ("pod-\($0)", Draw(random.next()))
    }
    for program in ["web", "tasks"].prefix(Int(number(in: 1...2))) {
      add(program: program, to: pods)
      victim = program
    }
    delay = number(in: 0...Self.bake / 2)
    restartTime = Self.tick * number(in: 0...20)
    deployment = (Self.tick * number(in: 0...60), pods.map(\.name))
  }

  /// Returns the record at the end of the rollout, or at the deadline.
  mutating func rollOut() async throws -> RolloutRecord {
    while true {
      for index in servers.indices { try advance(server: index) }
      for index in relays.indices { try relays[index].advance(in: fleet, at: now) }
      try noteCandidates()
      if now >= 0 {
        try await fleet.settle(rounds: 2)
        let record: RolloutRecord = try fleet.record
        if [.passed, .failed].contains(record.phase) || now >= Self.deadline { return record }
        try disturb()
      }
      fleet.skip(seconds: Int(Self.tick))
      now += Self.tick
    }
  }

  private mutating func add(program: String, to pods: [(name: String, draw: Draw)]) {
    // Only a worker makes an unhealthy exit.
    let kind: ModelServer.Kind = .allCases[Int(number(in: (harm == .unhealthyExit ? 1 : 0)...2))]
    let prefixes: [String] = Array(
      Self.prefixes.prefix(servers.isEmpty ? 2 : Int(number(in: 1...2))))
    let size: Int = kind == .single ? 0 : Int(number(in: 1...4))
    // A worker that is recycled first would never show the harm.
    let recycling: Int64 = harm == nil ? [0, 5, 30, 100][Int(number(in: 0...3))] : 0
    servers += pods.map {
      ModelServer(
        kind: kind, program: program, prefixes: prefixes, size: size, recycling: recycling, pod: $0)
    }
  }

  // MARK: - Processes

  private mutating func advance(server index: Int) throws {
    let server: ModelServer = servers[index]
    guard now >= server.nextStart else { return }
    for process in server.kind == .single ? server.processes : server.workers {
      if let harm, server.program == victim, process.since.map({ now >= $0 + delay }) == true {
        let outcomes: [Harm: ConsumerRecord.Outcome] = [.crash: .error, .unhealthyExit: .clean]
        try end(process, of: index, as: outcomes[harm], isUnhealthy: harm != .crash)
      } else if process.isWorker, number(in: 1...100) <= server.recycling {
        try end(process, of: index, as: .clean)
      }
    }
    if server.kind != .spawning, servers[index].master == nil {
      servers[index].lastPID = 0
      try startProcess(of: index, isWorker: false)
    }
    // An autoscaler adds a worker now and then, which stays until it is recycled.
    let size: Int = server.size + (server.recycling > 0 && number(in: 1...10) == 1 ? 1 : 0)
    while server.kind != .single, servers[index].workers.count < size {
      try startProcess(of: index, isWorker: true)
    }
  }

  private mutating func startProcess(of index: Int, isWorker: Bool) throws {
    lastID += 1
    servers[index].lastPID = max(servers[index].lastPID, isWorker ? 1 : 0) + 1
    let process = ModelServer.Process(id: lastID, relay: Int(number(in: 0...1)), isWorker: isWorker)
    let server: ModelServer = servers[index]
    try relays[process.relay].start(
      process.handle, named: "\(server.pod.name):\(server.lastPID)",
      traits: server.traits(of: process), draw: server.pod.draw, following: server.prefixes,
      in: fleet, at: now)
    // A library acknowledges the live keys, and then the candidate, without a pause.
    for _ in 0..<2 { try relays[process.relay].poll(process.handle, in: fleet, at: now) }
    servers[index].processes.append(process)
  }

  private mutating func end(
    _ process: ModelServer.Process, of index: Int, as outcome: ConsumerRecord.Outcome?,
    isUnhealthy: Bool = false
  ) throws {
    servers[index].processes.removeAll { $0.id == process.id }
    try relays[process.relay].end(
      process.handle, as: outcome, isUnhealthy: isUnhealthy, in: fleet, at: now)
  }

  private mutating func stop(server index: Int) throws {
    for process in servers[index].processes.reversed() {
      try end(process, of: index, as: .clean)
    }
    servers[index].lastPID = 0
    servers[index].nextStart = now + Self.tick * number(in: 1...3)
  }

  private mutating func noteCandidates() throws {
    for index in servers.indices {
      for (place, process) in servers[index].processes.enumerated() {
        let candidates: Set<Bool> = Set(relays[process.relay].candidates(of: process.handle))
        try #require(candidates.count == 1, "a process runs half a commit")
        servers[index].processes[place].since = candidates == [true] ? process.since ?? now : nil
      }
    }
  }

  // MARK: - A normal week

  private mutating func disturb() throws {
    if number(in: 1...60) == 1 { fleet.restartMonitor() }
    if now == restartTime {
      try stop(server: Int(number(in: 0...Int64(servers.count - 1))))
    }
    // Under a memory limit, uWSGI can't tell a reload from that limit.
    if now == restartTime + 2 * Self.tick {
      for worker in servers[0].workers.prefix(harm == nil ? .max : 1) {
        try end(worker, of: 0, as: .clean, isUnhealthy: true)
      }
    }
    guard now >= deployment.time, now % (4 * Self.tick) == 0,
      let name: String = deployment.pods.popLast()
    else { return }
    let successor: (name: String, draw: Draw) = (name + "-new", Draw(random.next()))
    for index in servers.indices where servers[index].pod.name == name {
      try stop(server: index)
      servers[index].pod = successor
    }
  }

  private mutating func number(in range: ClosedRange<Int64>) -> Int64 {
    .random(in: range, using: &random)
  }
}
