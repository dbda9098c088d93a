import Reconciler

/// A run of a reconciler, a consumer or a command, with its own clock and its own connection to the
/// store. The fault classes of the seed apply to both.
// Unchecked: a simulation runs in one thread.
final class SimulatedProcess: @unchecked Sendable {
  /// Clock of the process. It drifts, and its timers wait while the process is paused.
  struct Timers: Clock {
    let process: SimulatedProcess

    var now: SimulatedClock.Instant { process.oscillator.now }
    var minimumResolution: Duration { .microseconds(20) }

    func sleep(until deadline: SimulatedClock.Instant, tolerance: Duration?) async throws {
      // Rounding must not end a sleep before its deadline.
      try await process.oscillator.sleep(
        until: deadline.advanced(by: minimumResolution), tolerance: nil)
      try await process.waitWhilePaused()
    }
  }

  /// Time after which a request without a response fails.
  private static let requestTimeout: Duration = .seconds(2)

  /// Times on the clock of `RolloutStage`.
  var pausedUntil: Duration = .zero
  var isolatedUntil: Duration = .zero
  /// Error of the wall clock.
  var leapSeconds: Int64 = 0
  /// Number of further responses that the process gets before it is killed; nil for no limit.
  var responsesUntilDeath: Int?
  private(set) var isAlive: Bool = true
  let name: String
  private let stage: RolloutStage
  private let oscillator: SimulatedClock
  private let startUptime: Duration
  private var random: SeededRandom
  private var task: Task<Void, Never>?

  init(on stage: RolloutStage, name: String) {
    let options: SimulationOptions = stage.world.options
    self.stage = stage
    self.name = name
    random = SeededRandom(seed: options.seed, purpose: "\(name) at \(stage.world.events)")
    let drift: Int = random.number(in: -stage.driftPermille...stage.driftPermille)
    oscillator = SimulatedClock(
      world: stage.world, owner: nil, driftPermille: Int64(stage.speed * (1000 + drift) - 1000))
    startUptime = .seconds(random.number(in: 0...100_000))
  }

  var timers: Timers { Timers(process: self) }
  var uptime: Duration { startUptime + .microseconds(oscillator.now.microseconds) }

  var clock: ReconcilerClock {
    ReconcilerClock(
      now: { [self] in 1_800_000_000 + stage.now.components.seconds + leapSeconds },
      offset: { _, _ in 0 }, uptime: { [self] in uptime })
  }

  /// Runs `body` in the process, and returns when the process has ended.
  func run(_ body: @escaping @Sendable () async -> Void) async {
    let task: Task<Void, Never> = Task(executorPreference: stage.world.executor, operation: body)
    self.task = task
    await withTaskCancellationHandler {
      await task.value
    } onCancel: {
      kill()
    }
    isAlive = false
    self.task = nil
  }

  /// Ends the process. A request that it has sent may still arrive.
  func kill() {
    isAlive = false
    task?.cancel()
  }

  /// Sends a request to the store, which runs `body`. The request or its response may be late or lost.
  func request<Response>(_ body: () async throws -> Response) async throws -> Response {
    try await waitWhilePaused()
    guard isAlive else { throw CancellationError() }
    guard await travel() else { throw await timeOut() }
    let response: Response = try await body()
    responsesUntilDeath = responsesUntilDeath.map { $0 - 1 }
    if responsesUntilDeath == -1, !stage.world.isHealing { kill() }
    try await receive()
    return response
  }

  /// Waits for a message from the store, and throws if it is lost.
  func receive() async throws {
    guard await travel() else { throw await timeOut() }
    try await waitWhilePaused()
    guard isAlive else { throw CancellationError() }
  }

  private func waitWhilePaused() async throws {
    while stage.now < pausedUntil { try await stage.sleep(for: pausedUntil - stage.now) }
  }

  private func timeOut() async -> any Error {
    do { try await timers.sleep(for: SimulatedProcess.requestTimeout) } catch { return error }
    stage.count("lost requests")
    return StoreFailure.unknownOutcome("timed out")
  }

  /// Waits for the time that a message takes. Returns false if it is lost.
  private func travel() async -> Bool {
    let world: World = stage.world
    let options: SimulationOptions = world.options
    var microseconds: Int = random.number(in: 100...1000)
    var isLost: Bool = stage.now < isolatedUntil
    if !world.isHealing {
      // A run makes dozens of requests, and none would succeed at the rates of Raft's messages.
      isLost = isLost || options.has(.loss) && random.happens(permille: options.lossPermille / 40)
      if options.has(.delays) { microseconds += random.number(in: 0...options.delayMicroseconds) }
      if options.has(.spikes), random.happens(permille: options.spikePermille / 10) {
        microseconds += random.number(in: 0...options.spikeMilliseconds) * 1000
      }
    }
    // A message is not cancelled with its sender.
    await withCheckedContinuation { continuation in
      world.after(VirtualTime(microseconds / stage.speed), owner: nil, "message") {
        continuation.resume()
      }
    }
    return !isLost
  }
}
