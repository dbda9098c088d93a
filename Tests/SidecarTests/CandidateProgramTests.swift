import ConfigSyncClient
import Foundation
import HostProcess
import RecordModel
import Testing

@testable import Sidecar

/// Tests of the decisions of `exec` while it is a canary.
struct CandidateProgramTests {
  private let live: Variables
  private let candidate: Variables
  private let old: ProgramVariables = ["A": [1]]
  private let new: ProgramVariables = ["A": [2]]
  private var state: ReloadState
  private var supervisor: SupervisorState = SupervisorState(reload: .restart(stoppedBy: SIGTERM))

  init() throws {
    live = try Variables(ConfigKeys(prefix: "/p/", values: ["mode": "live"]))
    candidate = try Variables(ConfigKeys(prefix: "/p/", values: ["mode": "candidate"]))
    var settings: ProgramSettings = ProgramSettings(
      words: ["true"], reload: .restart(stoppedBy: SIGTERM), stopTimeout: .zero,
      readiness: Readiness(settleTime: .zero, check: nil, timeout: .zero))
    settings.fallsBack = true
    state = ReloadState(settings)
    _ = state.note(.ready, of: live)
    state.finishStart()
    _ = supervisor.step(.apply(old))
    _ = supervisor.step(.probed(trial: 1, failure: nil))
  }

  @Test(arguments: [TrialResult.exited(status: 0), .exited(status: 3), .abandoned])
  mutating func theLiveKeysFollowAnUnfinishedTrialAtOnce(result: TrialResult) {
    let outcome: ReloadState.Outcome = state.note(result, ofCandidate: candidate)
    #expect(outcome != .accept && outcome != .complete)
    #expect(state.plan(for: live, from: .cluster) == .launch)
  }

  @Test(arguments: [false, true])
  mutating func onlyAPromotedCandidateIsAFallback(isPromoted: Bool) throws {
    #expect(state.note(.ready, ofCandidate: candidate) == .accept)
    #expect(state.plan(for: candidate, from: .cluster) == .keep && state.isWayBack(live))
    if isPromoted { state.keep(live: candidate) }
    _ = state.note(.exited(status: 3), of: try Variables(ConfigKeys(prefix: "/p/")))
    #expect(state.recovery == .fallBack(to: isPromoted ? candidate : live))
  }

  @Test func onlyAnUnrequestedFailureIsACrash() {
    let farewells = [0, 1, 130, 137, 143].map { ReloadState.farewell(afterExit: $0) }
    #expect(farewells == [.completion, .crash, .exit, .crash, .exit])
  }

  @Test mutating func aWithdrawnCandidateThatHasNotStartedNeverStarts() {
    #expect(supervisor.step(.applyCandidate(new)) == [.stop(signal: SIGTERM)])
    #expect(supervisor.step(.abandon) == [])
    _ = supervisor.step(.exited(status: 143))
    #expect(supervisor.step(.cleanedUp) == [.answer(.abandoned)])
    #expect(supervisor.step(.apply(old)) == [.start(old), .probe(trial: 2, .untilTimeout)])
    #expect(supervisor.step(.abandon) == [])
  }

  @Test mutating func aCrashJustAfterTheWithdrawalDoesNotEndTheSupervisor() {
    _ = supervisor.step(.applyCandidate(new))
    _ = supervisor.step(.exited(status: 143))
    _ = supervisor.step(.cleanedUp)
    #expect(supervisor.step(.abandon) == [.answer(.abandoned)])
    #expect(supervisor.step(.exited(status: 1)) == [.cleanUp])
    #expect(supervisor.step(.cleanedUp) == [])
    #expect(supervisor.step(.apply(old)) == [.start(old), .probe(trial: 3, .untilTimeout)])
  }
}
