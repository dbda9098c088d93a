import Foundation
import HostProcess
import Testing

@testable import Sidecar

/// Tests of `lock` with a TTL of 100 seconds. `CLITests/Consumers/lock.sh` runs real processes.
struct LockStateTests {
  private let start: ContinuousClock.Instant
  private var state: LockState
  private let terminate: LockState.Action = .forward(TrappedSignal(SIGTERM))
  private let notRenewed: LockState.Action = .finish(
    .lost(reason: "its lease could not be renewed in time"))

  init() {
    start = .now
    state = LockState(ttl: .seconds(100), now: start)
  }

  private func time(_ seconds: Int) -> ContinuousClock.Instant { start + .seconds(seconds) }

  private mutating func expect(
    _ event: LockState.Event, at seconds: Int, gives expected: LockState.Action?,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    let action: LockState.Action? = state.step(event, at: time(seconds))
    #expect(action == expected, sourceLocation: sourceLocation)
  }

  private func deadline(renewedAt seconds: Int) -> ContinuousClock.Instant {
    time(seconds) + Duration.seconds(100) * 0.95
  }

  private mutating func startProgram() {
    expect(.acquired, at: 0, gives: nil)
    expect(.renewed(sentAt: time(0)), at: 1, gives: .start(deadline: deadline(renewedAt: 0)))
  }

  @Test mutating func theProgramStartsOnlyWithTheLockAndAFreshLease() {
    expect(.renewed(sentAt: time(1)), at: 1, gives: nil)
    expect(.acquired, at: 2, gives: nil)
    expect(.renewed(sentAt: time(2)), at: 90, gives: nil)
    expect(.renewed(sentAt: time(90)), at: 91, gives: .start(deadline: deadline(renewedAt: 90)))
    expect(.exited(status: 3), at: 92, gives: .finish(.exited(status: 3, signal: nil)))
  }

  @Test mutating func aSignalWhileWaitingEndsTheWait() {
    expect(.signal(TrappedSignal(SIGINT)), at: 1, gives: .finish(.interrupted(signal: SIGINT)))
  }

  @Test mutating func aWaiterGivesUpAfterAFullTTL() {
    expect(.timer, at: 99, gives: nil)
    expect(.timer, at: 100, gives: notRenewed)
  }

  @Test mutating func theLeaseIsKeptWhileASignaledProgramFinishes() {
    startProgram()
    expect(.signal(TrappedSignal(SIGTERM)), at: 2, gives: terminate)
    expect(.renewed(sentAt: time(70)), at: 71, gives: .extend(deadline: deadline(renewedAt: 70)))
    expect(.timer, at: 100, gives: nil)
    expect(.exited(status: 0), at: 140, gives: .finish(.exited(status: 0, signal: SIGTERM)))
  }

  @Test mutating func withoutRenewalsTheProgramIsStoppedBeforeTheLeaseExpires() {
    startProgram()
    expect(.timer, at: 79, gives: nil)
    expect(.timer, at: 81, gives: terminate)
    expect(.renewed(sentAt: time(70)), at: 82, gives: nil)
    expect(.exited(status: 0), at: 83, gives: notRenewed)
  }

  @Test mutating func aRevokedLeaseIsReportedAfterTheProgramHasExited() {
    startProgram()
    expect(.lost(reason: "revoked"), at: 5, gives: terminate)
    expect(.lost(reason: "again"), at: 6, gives: nil)
    expect(.signal(TrappedSignal(SIGINT)), at: 7, gives: .forward(TrappedSignal(SIGINT)))
    expect(.exited(status: 0), at: 8, gives: .finish(.lost(reason: "revoked")))
  }

  @Test mutating func aProgramKilledDuringASuspensionHasLostTheLock() {
    startProgram()
    expect(.exited(status: 137), at: 500, gives: notRenewed)
  }
}
