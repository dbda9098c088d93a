import Foundation
import HostProcess
import UnixSignals

/// Runs a program as its only parent, and carries out the actions of a `SupervisorState`.
actor Supervisor {
  private typealias Event = SupervisorState.Event

  private static let forwarded: [UnixSignal] = [
    .sigterm, .sigint, .sigquit, .sighup, .sigusr1, .sigusr2, .sigwinch,
  ]

  private let settings: ProgramSettings
  // The loop in `run` never suspends while it handles an event, so only a few can wait.
  private let events = AsyncStream.makeStream(of: Event.self, bufferingPolicy: .unbounded)
  /// Yields when a signal tells the program to exit.
  nonisolated let stops = AsyncStream.makeStream(
    of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private let orphans: Orphans = Orphans()
  /// The terminal's settings before the first start; nil without a terminal.
  private let terminal: termios?
  private var state: SupervisorState
  private var variables: ProgramVariables = [:]
  private var child: ChildProcess?
  /// The wait for readiness. It is a task of its own, so that it can be cancelled without the others.
  private var probe: Task<Void, Never>?
  private var caller: CheckedContinuation<TrialResult, Never>?
  private var hasFinished: Bool = false

  init(_ settings: ProgramSettings) {
    self.settings = settings
    self.state = SupervisorState(reload: settings.reload)
    var terminal: termios = termios()
    let hasTerminal: Bool =
      tcgetpgrp(STDIN_FILENO) == getpgrp() && tcgetattr(STDIN_FILENO, &terminal) == 0
    self.terminal = hasTerminal ? terminal : nil
  }

  /// True if this process is in the foreground of a terminal that one of its standard streams is connected to.
  static var isInForeground: Bool { (0...2).contains { tcgetpgrp($0) == getpgrp() } }

  var wasToldToStop: Bool { state.wasToldToStop }
  var hasHadStopSignal: Bool { state.hasHadStopSignal }

  /// Starts, restarts or signals the program, and waits for the result. Calls must not overlap.
  func apply(_ variables: ProgramVariables) async -> TrialResult {
    self.variables = variables
    return await ask(.apply(variables))
  }

  /// Does what `apply` does, but returns early after `abandonCandidate`.
  ///
  /// - Parameter restarts: true to restart a program that is usually signaled.
  func apply(candidate variables: ProgramVariables, restarts: Bool) async -> TrialResult {
    self.variables = variables
    return await ask(restarts ? .restartWithCandidate(variables) : .applyCandidate(variables))
  }

  /// Ends the trial of a candidate, if one is in progress.
  nonisolated func abandonCandidate() { events.continuation.yield(.abandon) }

  /// Runs the readiness check once more.
  func recheck() async -> TrialResult { await ask(.recheck) }

  /// Makes `run` return if the program has exited during a trial.
  nonisolated func end() { events.continuation.yield(.end) }

  /// Handles requests and forwards signals until the program has exited for the last time.
  ///
  /// - Returns: its exit code, or 128 plus the number of the signal that ended it.
  /// - Throws: `ProgramError`; `CancellationError`.
  func run() async throws -> Int32 {
    defer {
      hasFinished = true
      probe?.cancel()
      caller.take()?.resume(returning: .interrupted)
    }
    let forwarded = Supervisor.forwarded.filter { $0 != .sighup || !ChildProcess.ignoresHangUp }
    let signals: UnixSignalsSequence = await UnixSignalsSequence(trapping: forwarded)
    OrphanReaper.start()
    return try await withThrowingDiscardingTaskGroup { group in
      defer { group.cancelAll() }
      group.addTask { await self.report(signals) }
      for await event in events.stream {
        for action in state.step(event) {
          if case .finish(let status) = action { return status }
          if let work = try perform(action) { group.addTask { await work() } }
        }
        if state.wasToldToStop { stops.continuation.yield() }
      }
      throw CancellationError()
    }
  }

  private func ask(_ event: Event) async -> TrialResult {
    guard !hasFinished else { return .interrupted }
    return await withCheckedContinuation { continuation in
      caller = continuation
      events.continuation.yield(event)
    }
  }

  /// Carries out an action, and returns the part of it that takes time.
  private func perform(_ action: SupervisorState.Action) throws -> (@Sendable () async -> Void)? {
    let sink: AsyncStream<Event>.Continuation = events.continuation
    switch action {
    case .start(let variables):
      let started: ChildProcess = try start(variables)
      return {
        let status: Int32 = await started.wait()
        // After a cancellation, nothing reads the event.
        if status != 0 { try? await Task.sleep(for: ExecLimits.signalGrace) }
        sink.yield(.exited(status: status))
      }
    case .send(let signal):
      child?.send(signal)
    case .stop(let signal):
      child?.send(signal)
      return { [child, settings] in await child?.kill(after: settings.stopTimeout) }
    case .probe(let trial, let attempts):
      // The probe of an abandoned candidate may still be running.
      probe?.cancel()
      probe = Task { [settings, variables] in
        do {
          let failure: String? = try await settings.readiness.wait(attempts, variables: variables)
          sink.yield(.probed(trial: trial, failure: failure))
        } catch {
          // The trial is over, since the program has exited.
        }
      }
    case .cleanUp:
      probe?.cancel()
      return { [probe, orphans, settings] in
        await probe?.value
        await orphans.end(within: settings.stopTimeout)
        sink.yield(.cleanedUp)
      }
    case .answer(let result):
      caller.take()?.resume(returning: result)
    case .finish:
      break
    }
    return nil
  }

  private func start(_ variables: ProgramVariables) throws -> ChildProcess {
    // A program that is stopped may leave the terminal without its echo.
    if child != nil, var terminal, tcgetpgrp(STDIN_FILENO) == getpgrp() {
      tcsetattr(STDIN_FILENO, TCSANOW, &terminal)
    }
    var options: ChildProcess.Options = ChildProcess.Options()
    options.environment = ProgramEnvironment.withoutLogin()
    options.binaryEnvironment = variables
    options.descriptors = Inheritance.programDescriptors
    let started: ChildProcess = try SocketActivation.start(settings.words, options: options)
    child = started
    return started
  }

  private nonisolated func report(_ signals: UnixSignalsSequence) async {
    for await signal in signals {
      // A terminal sends these to the program itself, and many programs take a second one for "at once".
      let isTyped: Bool =
        [.sigint, .sigquit, .sigwinch].contains(signal) && Supervisor.isInForeground
      events.continuation.yield(.signal(TrappedSignal(signal.rawValue, isTyped: isTyped)))
    }
  }
}
