import Foundation
import HostProcess
import Testing

@testable import Sidecar

struct SupervisorStateTests {
  private let old: ProgramVariables = ["A": [1]]
  private let new: ProgramVariables = ["A": [2]]
  private var state: SupervisorState = SupervisorState(reload: .restart(stoppedBy: SIGQUIT))

  private mutating func becomeReady() {
    #expect(state.step(.apply(old)) == [.start(old), .probe(trial: 1, .untilTimeout)])
    #expect(state.step(.probed(trial: 1, failure: nil)) == [.answer(.ready)])
  }

  private mutating func restart() {
    becomeReady()
    #expect(state.step(.apply(new)) == [.stop(signal: SIGQUIT)])
    #expect(state.step(.exited(status: 131)) == [.cleanUp])
    #expect(state.step(.cleanedUp) == [.start(new), .probe(trial: 2, .untilTimeout)])
  }

  @Test mutating func aFailedStartIsRetriedByAStartEvenIfKeysAreSignaled() {
    state = SupervisorState(reload: .signal(SIGHUP))
    becomeReady()
    #expect(state.step(.restartWithCandidate(new)) == [.stop(signal: SIGTERM)])
    #expect(state.step(.exited(status: 143)) == [.cleanUp])
    #expect(state.step(.cleanedUp) == [.start(new), .probe(trial: 2, .untilTimeout)])
  }

  @Test mutating func aReadyProgramThatExitsEndsTheSupervisor() {
    becomeReady()
    #expect(state.step(.exited(status: 3)) == [.cleanUp])
    #expect(state.step(.cleanedUp) == [.finish(status: 3)])
  }

  @Test mutating func aCrashIsReportedBeforeTheCleanupAndALateProbeIsIgnored() {
    restart()
    #expect(state.step(.exited(status: 3)) == [.answer(.exited(status: 3)), .cleanUp])
    #expect(state.step(.probed(trial: 2, failure: nil)) == [])
    #expect(state.step(.cleanedUp) == [])
    #expect(state.step(.end) == [.finish(status: 3)])
  }

  @Test mutating func aFallbackStartsAfterTheCleanupAndHasItsOwnTrial() {
    restart()
    _ = state.step(.exited(status: 3))
    #expect(state.step(.apply(old)) == [])
    #expect(state.step(.cleanedUp) == [.start(old), .probe(trial: 3, .untilTimeout)])
    #expect(state.step(.probed(trial: 2, failure: nil)) == [])
    #expect(state.step(.probed(trial: 3, failure: nil)) == [.answer(.ready)])
    #expect(state.step(.end) == [])
    #expect(state.step(.apply(new)) == [.stop(signal: SIGQUIT)])
  }

  @Test mutating func aStopSignalBeforeTheFirstStartFinishesAtOnce() {
    #expect(state.step(.signal(TrappedSignal(SIGWINCH))) == [])
    #expect(state.step(.signal(TrappedSignal(SIGTERM))) == [.finish(status: 143)])
  }

  @Test(arguments: [
    (TrappedSignal(SIGTERM), 1, true), (TrappedSignal(SIGINT, isTyped: true), 1, true),
    (TrappedSignal(SIGHUP), 129, true), (TrappedSignal(SIGHUP), 1, false),
  ])
  mutating func anExitThatASignalCausedIsNoCrash(signal: TrappedSignal, code: Int, isCause: Bool) {
    restart()
    let status: Int32 = Int32(code)
    #expect(state.step(.signal(signal)) == (signal.isTyped ? [] : [.send(signal: signal.number)]))
    #expect(
      state.step(.exited(status: status))
        == [.answer(isCause ? .interrupted : .exited(status: status)), .cleanUp])
    #expect(state.step(.cleanedUp) == (isCause ? [.finish(status: status)] : []))
  }

  @Test mutating func aStopSignalDuringARestartPreventsTheNextStart() {
    becomeReady()
    _ = state.step(.apply(new))
    _ = state.step(.exited(status: 0))
    #expect(state.step(.signal(TrappedSignal(SIGTERM))) == [])
    #expect(state.step(.cleanedUp) == [.answer(.interrupted), .finish(status: 0)])
    #expect(state.wasToldToStop)
  }

  @Test mutating func aProgramThatWasToldToStopIsNotRestarted() {
    becomeReady()
    _ = state.step(.signal(TrappedSignal(SIGTERM)))
    #expect(state.step(.apply(new)) == [.answer(.refused)])
  }

  @Test mutating func aReloadBySignalHasATrialToo() {
    state = SupervisorState(reload: .signal(SIGHUP))
    becomeReady()
    #expect(state.step(.apply(new)) == [.send(signal: SIGHUP), .probe(trial: 2, .untilTimeout)])
    #expect(state.step(.probed(trial: 2, failure: "no")) == [.answer(.notReady(reason: "no"))])
    #expect(state.step(.recheck) == [.probe(trial: 3, .one)])
  }
}
