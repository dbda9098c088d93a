import Foundation
import HostProcess

/// The variables that keys give a program.
typealias ProgramVariables = [String: [UInt8]]

/// The way in which the program learns of new variables.
package enum ProgramReload: Sendable, Equatable {
  /// The program is stopped by this signal, and started again.
  case restart(stoppedBy: Int32)
  /// The program gets this signal, and reads the variables from a file.
  case signal(Int32)
}

/// The result of a trial: the time from a start or reload of the program until it is ready.
enum TrialResult: Sendable, Equatable {
  case ready
  /// The program is running, but has not passed its readiness check.
  case notReady(reason: String)
  case exited(status: Int32)
  /// The program was told to stop and is still running, so it did not get the variables.
  case refused
  /// The supervisor is exiting for a reason that says nothing about the variables.
  case interrupted
  /// The candidate was withdrawn before the program was ready. The program may be running with it, or down.
  case abandoned
}

/// The life cycle of the program of `exec`, as a value. `Supervisor` carries out the actions.
///
/// Each `apply` and `recheck` gets one `answer`, and they do not overlap. After the answer `exited`, the
/// state waits for another `apply` or for `end`.
struct SupervisorState {
  enum Event: Sendable {
    case apply(ProgramVariables)
    /// Like `apply`, but `abandon` ends the trial early. Unless the program gets ready, an `apply` or `end` follows.
    case applyCandidate(ProgramVariables)
    /// Like `applyCandidate`, but the program is restarted even if it is usually signaled.
    case restartWithCandidate(ProgramVariables)
    /// The candidate was withdrawn. It has no effect on the trial of live keys.
    case abandon
    /// Asks for one more readiness check of the running program.
    case recheck
    /// No further `apply` follows the program's exit.
    case end
    /// `failure` is nil if the program is ready.
    case probed(trial: Int, failure: String?)
    case exited(status: Int32)
    /// The processes that the program left behind are gone.
    case cleanedUp
    case signal(TrappedSignal)
  }

  enum Action: Equatable {
    case start(ProgramVariables)
    case send(signal: Int32)
    /// Sends the signal, and kills the program after the stop timeout.
    case stop(signal: Int32)
    case probe(trial: Int, Readiness.Attempts)
    case cleanUp
    case answer(TrialResult)
    case finish(status: Int32)
  }

  private enum Phase: Equatable {
    case notStarted
    case running
    case stopping
    case cleaningUp(status: Int32)
    /// The program has exited during a trial.
    case down(status: Int32)
  }

  private enum Candidate { case inTrial, abandoned, awaitingReplacement }

  /// True once the program has got a signal that usually stops a program.
  private(set) var hasHadStopSignal: Bool = false
  /// True once a signal has told the program to exit.
  private(set) var wasToldToStop: Bool = false
  private let reload: ProgramReload
  private var phase: Phase = .notStarted
  /// The variables for the start that follows the current program's exit.
  private var next: ProgramVariables?
  /// Nil unless the latest variables are a candidate with which the program has not become ready.
  private var candidate: Candidate?
  private var trials: Int = 0
  /// The signals that the program has got from outside during the trial; nil outside of a trial.
  private var trialSignals: Set<Int32>?
  /// True if the program is not started again.
  private var isEnding: Bool = false

  init(reload: ProgramReload) { self.reload = reload }

  mutating func step(_ event: Event) -> [Action] {
    switch event {
    case .apply(let variables):
      candidate = nil
      return apply(variables, by: reload)
    case .applyCandidate(let variables):
      candidate = .inTrial
      return apply(variables, by: reload)
    case .restartWithCandidate(let variables):
      candidate = .inTrial
      guard case .signal = reload else { return apply(variables, by: reload) }
      return apply(variables, by: .restart(stoppedBy: SIGTERM))
    case .abandon: return abandon()
    case .recheck:
      candidate = nil
      return phase == .running ? [beginTrial(.one)] : [.answer(.interrupted)]
    case .end:
      candidate = nil
      guard phase != .running, phase != .notStarted else { return [] }
      isEnding = true
      return finishIfDown()
    case .probed(let trial, let failure):
      guard trial == trials, trialSignals.take() != nil else { return [] }
      candidate = candidate != nil && failure != nil ? .awaitingReplacement : nil
      guard let failure else { return [.answer(.ready)] }
      return [.answer(isEnding ? .interrupted : .notReady(reason: failure))]
    case .exited(let status): return exited(status: status)
    case .cleanedUp:
      guard case .cleaningUp(let status) = phase else { return [] }
      phase = .down(status: status)
      guard let variables: ProgramVariables = next.take() else { return finishIfDown() }
      guard !isEnding else { return [.answer(.interrupted)] + finishIfDown() }
      return candidate == .abandoned ? [.answer(.abandoned)] : start(variables)
    case .signal(let signal): return receive(signal)
    }
  }

  private mutating func apply(_ variables: ProgramVariables, by reload: ProgramReload) -> [Action] {
    switch (phase, reload) {
    case (.notStarted, _), (.down, _):
      return start(variables)
    case (.running, .signal(let number)):
      return [.send(signal: number), beginTrial(.untilTimeout)]
    case (.running, .restart(let number)):
      guard !isEnding else { return [.answer(.refused)] }
      phase = .stopping
      next = variables
      return [.stop(signal: number)]
    case (.stopping, _), (.cleaningUp, _):
      next = variables
      return []
    }
  }

  private mutating func abandon() -> [Action] {
    guard candidate == .inTrial, !isEnding else { return [] }
    guard trialSignals.take() != nil else {
      // The previous program is still stopping, so the candidate never starts.
      if next != nil { candidate = .abandoned }
      return []
    }
    candidate = .awaitingReplacement
    return [.answer(.abandoned)]
  }

  private mutating func start(_ variables: ProgramVariables) -> [Action] {
    phase = .running
    return [.start(variables), beginTrial(.untilTimeout)]
  }

  private mutating func beginTrial(_ attempts: Readiness.Attempts) -> Action {
    trials += 1
    trialSignals = []
    return .probe(trial: trials, attempts)
  }

  private mutating func exited(status: Int32) -> [Action] {
    let isRestart: Bool = phase == .stopping || candidate == .awaitingReplacement
    phase = .cleaningUp(status: status)
    guard let signals: Set<Int32> = trialSignals.take() else {
      isEnding = isEnding || !isRestart
      return [.cleanUp]
    }
    if signals.contains(status - 128) || !signals.isDisjoint(with: [SIGINT, SIGQUIT]) {
      isEnding = true
    }
    return [.answer(isEnding ? .interrupted : .exited(status: status)), .cleanUp]
  }

  private mutating func receive(_ signal: TrappedSignal) -> [Action] {
    guard phase != .notStarted else {
      return signal.requestsStop ? [.finish(status: 128 + signal.number)] : []
    }
    trialSignals?.insert(signal.number)
    if [SIGTERM, SIGINT, SIGQUIT].contains(signal.number) { hasHadStopSignal = true }
    // An interactive program survives Ctrl-C, and is still restarted afterwards.
    if signal.number == SIGTERM || (signal.number == SIGINT && !signal.isTyped)
      || ([SIGINT, SIGQUIT].contains(signal.number) && phase != .running)
    {
      isEnding = true
      wasToldToStop = true
    }
    guard phase == .running || phase == .stopping else { return finishIfDown() }
    return signal.isTyped ? [] : [.send(signal: signal.number)]
  }

  private func finishIfDown() -> [Action] {
    guard isEnding, case .down(let status) = phase else { return [] }
    return [.finish(status: status)]
  }
}
