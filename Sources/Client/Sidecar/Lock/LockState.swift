import Foundation
import HostProcess

/// The result of running a program under a lock.
package enum LockOutcome: Sendable, Equatable {
  /// The program ran and the lock was held throughout. `signal` is the last stop request, if any.
  case exited(status: Int32, signal: Int32?)
  /// A signal arrived before the program was started.
  case interrupted(signal: Int32)
  /// The lock was lost. If the program was running, it has been stopped.
  case lost(reason: String)
}

/// The decisions of `lock`, as a value. `LockHolder` carries them out.
///
/// The store can't expire a lease earlier than one TTL after a successful renewal was sent. Without a
/// further renewal, the program gets SIGTERM and then SIGKILL before that time.
struct LockState {
  typealias Instant = ContinuousClock.Instant

  enum Event: Sendable {
    case acquired
    case renewed(sentAt: Instant)
    /// The store has reported that the lease or the lock's key is gone.
    case lost(reason: String)
    case signal(TrappedSignal)
    case exited(status: Int32)
    /// A time in `checkTimes` has been reached.
    case timer
  }

  enum Action: Equatable {
    case start(deadline: Instant)
    case extend(deadline: Instant)
    case forward(TrappedSignal)
    case finish(LockOutcome)
  }

  private enum Phase: Equatable {
    case waiting
    /// The lock is held. The program starts with the next renewal, so that it has a full TTL.
    case acquired
    case running
    /// The lock is lost, and the program has been asked to stop.
    case stopping(reason: String)
  }

  /// Fractions of the TTL, counted from the last renewal, at which SIGTERM and SIGKILL are sent.
  private static let terminateFraction: Double = 0.8
  private static let killFraction: Double = 0.95
  private static let notRenewed: String = "its lease could not be renewed in time"

  private let ttl: Duration
  private var renewedAt: Instant
  private var phase: Phase = .waiting
  private var stopSignal: Int32?

  init(ttl: Duration, now: Instant) {
    self.ttl = ttl
    self.renewedAt = now
  }

  /// The times at which `timer` must be delivered, unless the lease is renewed first.
  var checkTimes: [Instant] { [terminateTime, renewedAt + ttl] }

  private var terminateTime: Instant { renewedAt + ttl * LockState.terminateFraction }
  private var killTime: Instant { renewedAt + ttl * LockState.killFraction }

  mutating func step(_ event: Event, at now: Instant) -> Action? {
    switch (event, phase) {
    case (.acquired, .waiting):
      phase = .acquired
      return nil
    case (.renewed(let sentAt), .waiting), (.renewed(let sentAt), .acquired):
      renewedAt = max(renewedAt, sentAt)
      guard phase == .acquired, now < sentAt + ttl * LockState.terminateFraction else { return nil }
      phase = .running
      renewedAt = sentAt
      return .start(deadline: killTime)
    case (.renewed(let sentAt), .running):
      // After a suspension, the guard may already have killed the program.
      guard now < killTime else { return lose(LockState.notRenewed) }
      renewedAt = max(renewedAt, sentAt)
      return .extend(deadline: killTime)
    case (.timer, .waiting), (.timer, .acquired):
      return now < renewedAt + ttl ? nil : lose(LockState.notRenewed)
    case (.timer, .running):
      return now < terminateTime ? nil : lose(LockState.notRenewed)
    case (.signal(let signal), .waiting), (.signal(let signal), .acquired):
      return .finish(.interrupted(signal: signal.number))
    case (.signal(let signal), _):
      if signal.requestsStop { stopSignal = signal.number }
      return .forward(signal)
    case (.exited, .stopping(let reason)):
      return .finish(.lost(reason: reason))
    case (.exited(let status), _):
      return .finish(
        now < killTime
          ? .exited(status: status, signal: stopSignal) : .lost(reason: LockState.notRenewed))
    case (_, .stopping), (.acquired, _):
      return nil
    case (.lost(let reason), _):
      return lose(reason)
    }
  }

  private mutating func lose(_ reason: String) -> Action {
    guard phase == .running else { return .finish(.lost(reason: reason)) }
    phase = .stopping(reason: reason)
    return .forward(TrappedSignal(SIGTERM))
  }
}
