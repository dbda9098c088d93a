import ConfigSyncClient
import Foundation
import RecordModel

/// The decisions of `exec` about keys: how to apply them, and whether a trial accepts them.
/// `ProgramConsumer` carries them out.
struct ReloadState {
  enum Plan: Equatable {
    /// The program is ready with these variables.
    case keep
    /// The program is running with these variables, but was not ready.
    case recheck
    /// The program is not serving, so it gets the variables at once.
    case launch
    /// The program is serving, so it waits for its turn if restarts are staggered.
    case reload
    /// The cached keys must not replace those that the program has failed on.
    case refuse
  }

  enum Outcome: Equatable {
    case accept
    /// The program was a job, and has succeeded.
    case complete
    case fail(reason: String)
    /// The program was told to stop, and has not.
    case refuse
    case undecided
  }

  /// The way to continue after a failure.
  enum Recovery: Equatable {
    case fallBack(to: Variables)
    /// The program keeps running, and is checked again later.
    case keepChecking
    /// The first start has failed, and the consumer offers its cache next.
    case awaitCache
    case exit
  }

  private enum Condition { case notStarted, ready, notReady, exited }

  /// True if the last trial has failed.
  private(set) var isFailing: Bool = false
  /// True if the program was last started or signaled with a candidate that has not been promoted.
  private(set) var hasCandidate: Bool = false
  /// The candidate with which the program has failed to start.
  private var failedStart: Variables?
  private let settings: ProgramSettings
  private var condition: Condition = .notStarted
  private var current: Variables?
  private var lastGood: Variables?
  private var isStarting: Bool = true

  init(_ settings: ProgramSettings) { self.settings = settings }

  var hasStarted: Bool { condition != .notStarted }
  var isWaitingForReadiness: Bool { condition == .notReady }

  func plan(for variables: Variables, from origin: ConfigOrigin) -> Plan {
    let isCurrent: Bool = current.map(variables.hasValues) ?? false
    switch condition {
    case .notStarted: return .launch
    case .exited where hasCandidate: return .launch
    case .ready: return isCurrent ? .keep : .reload
    case .notReady where origin == .cluster: return isCurrent ? .recheck : .launch
    case .notReady, .exited: return settings.fallsBack && !isCurrent ? .launch : .refuse
    }
  }

  /// Notes the result of a trial with `variables`.
  mutating func note(_ result: TrialResult, of variables: Variables) -> Outcome {
    // Either setting says that the program is a service. Its early exit is an outage, whatever the code.
    let isService: Bool =
      settings.readiness.check != nil || (settings.stagger != nil && condition == .ready)
    let outcome: Outcome
    switch result {
    case .refused: return .refuse
    case .abandoned:
      condition = .notReady
      current = nil
      return .undecided
    case .interrupted:
      if condition == .notStarted { condition = .exited }
      return .undecided
    case .ready:
      condition = .ready
      lastGood = variables
      outcome = .accept
    case .notReady(let reason):
      condition = .notReady
      outcome = .fail(reason: reason)
    case .exited(let status):
      condition = .exited
      outcome =
        status == 0 && !isService
        ? .complete : .fail(reason: "the program exited with code \(status) before it was ready")
    }
    current = variables
    hasCandidate = false
    isFailing = outcome != .accept && outcome != .complete
    return outcome
  }

  /// Notes the result of a trial with a candidate, which never becomes the target of a fallback.
  mutating func note(_ result: TrialResult, ofCandidate variables: Variables) -> Outcome {
    let wasRunning: Bool = condition == .ready || condition == .notReady
    let good: Variables? = lastGood
    var outcome: Outcome = note(result, of: variables)
    // A program that was running on the live keys is no job, so its exit is a failure.
    if outcome == .complete, wasRunning {
      outcome = .fail(reason: "the program exited with code 0 before it was ready")
    }
    if case .fail = outcome, !wasRunning { failedStart = variables }
    lastGood = good
    isFailing = false
    hasCandidate = hasCandidate || (result != .refused && result != .interrupted)
    return outcome
  }

  /// Returns true if the program has failed to start with a candidate. A signal would not repeat that test.
  func needsRestart(withCandidate variables: Variables) -> Bool {
    failedStart.map(variables.hasValues) == true
  }

  /// Notes that the program is ready with variables that are live, as after the promotion of its candidate.
  mutating func keep(live variables: Variables) {
    lastGood = variables
    hasCandidate = false
  }

  /// Returns true if the program has a candidate, and these are the last live variables that it was ready with.
  func isWayBack(_ variables: Variables) -> Bool {
    hasCandidate && lastGood.map(variables.hasValues) == true
  }

  /// Returns the meaning of an exit that no signal to `exec` has asked for. Only a crash counts against a candidate at once.
  static func farewell(afterExit status: Int32) -> ReportTable.Farewell {
    status == 0 ? .completion : [SIGINT, SIGTERM].contains(status - 128) ? .exit : .crash
  }

  /// Notes that the consumer has finished its start, with or without its cache.
  mutating func finishStart() { isStarting = false }

  /// The way to continue after the outcome `fail`.
  var recovery: Recovery {
    if settings.fallsBack, let lastGood, current.map(lastGood.hasValues) != true {
      return .fallBack(to: lastGood)
    }
    if isStarting { return .awaitCache }
    return condition == .notReady ? .keepChecking : .exit
  }
}

extension Variables {
  /// Returns true if a program would get the same environment from both.
  fileprivate func hasValues(of other: Variables) -> Bool {
    Set(all.map { [Array($0.name.utf8), $0.bytes] })
      == Set(other.all.map { [Array($0.name.utf8), $0.bytes] })
  }
}
