import ConfigSyncClient
import Testing

@testable import Sidecar

struct ReloadStateTests {
  private let good: Variables
  private let bad: Variables
  private let crash: ReloadState.Outcome = .fail(
    reason: "the program exited with code 3 before it was ready")

  init() throws {
    good = try Variables(ConfigKeys(prefix: "/p/", values: ["mode": "good"]))
    bad = try Variables(ConfigKeys(prefix: "/p/", values: ["mode": "bad"]))
  }

  private func fresh(fallback: Bool = false, check: String? = nil, slots: Int? = nil) -> ReloadState
  {
    var settings: ProgramSettings = ProgramSettings(
      words: ["true"], reload: .restart(stoppedBy: 15), stopTimeout: .zero,
      readiness: Readiness(settleTime: .zero, check: check, timeout: .zero))
    settings.fallsBack = fallback
    settings.stagger = slots.map { ProgramSettings.Stagger(group: "g", slots: $0) }
    return ReloadState(settings)
  }

  private func serving(_ start: ReloadState) -> ReloadState {
    var state: ReloadState = start
    #expect(state.plan(for: good, from: .cluster) == .launch)
    #expect(state.note(.ready, of: good) == .accept)
    state.finishStart()
    return state
  }

  @Test func onlyOtherVariablesReloadAServingProgram() {
    let state: ReloadState = serving(fresh())
    #expect(state.plan(for: good, from: .cluster) == .keep)
    #expect(state.plan(for: bad, from: .cluster) == .reload)
  }

  @Test(arguments: [false, true]) func aCrashEndsOrFallsBack(fallback: Bool) {
    var state: ReloadState = serving(fresh(fallback: fallback))
    #expect(state.note(.exited(status: 3), of: bad) == crash)
    #expect(state.isFailing)
    #expect(state.recovery == (fallback ? .fallBack(to: good) : .exit))
  }

  @Test(arguments: [false, true]) func onlyAFailedStartIsRepeatedAsAStart(wasServing: Bool) {
    var state: ReloadState = wasServing ? serving(fresh()) : fresh()
    #expect(state.note(.exited(status: 3), ofCandidate: bad) == crash)
    #expect(state.note(.ready, of: good) == .accept)
    #expect(state.needsRestart(withCandidate: bad) == !wasServing)
    #expect(!state.needsRestart(withCandidate: good))
  }

  @Test func aRevertAfterAFallbackNeedsNoRestart() {
    var state: ReloadState = serving(fresh(fallback: true))
    _ = state.note(.exited(status: 3), of: bad)
    #expect(state.note(.ready, of: good) == .accept)
    #expect(!state.isFailing)
    #expect(state.plan(for: good, from: .cluster) == .keep)
  }

  @Test func aFailedFallbackIsNotRepeated() {
    var state: ReloadState = serving(fresh(fallback: true))
    _ = state.note(.exited(status: 3), of: bad)
    _ = state.note(.exited(status: 3), of: good)
    #expect(state.recovery == .exit)
  }

  @Test(arguments: [false, true]) func theCacheFollowsACrashOnlyOnRequest(fallback: Bool) {
    var state: ReloadState = fresh(fallback: fallback)
    #expect(state.note(.exited(status: 3), of: bad) == crash)
    #expect(state.recovery == .awaitCache)
    #expect(state.plan(for: good, from: .cache) == (fallback ? .launch : .refuse))
    #expect(state.plan(for: bad, from: .cache) == .refuse)
  }

  @Test func aProgramThatIsNotReadyIsCheckedAgainAndWaitsForNoSlot() {
    var state: ReloadState = serving(fresh(check: "false", slots: 1))
    #expect(state.note(.notReady(reason: "no"), of: bad) == .fail(reason: "no"))
    #expect(state.recovery == .keepChecking)
    #expect(state.plan(for: bad, from: .cluster) == .recheck)
    #expect(state.plan(for: good, from: .cluster) == .launch)
  }

  @Test func exitCodeZeroCompletesAJobAndFailsAService() {
    let states: [ReloadState] = [
      fresh(), serving(fresh()), fresh(slots: 1), serving(fresh(slots: 1)), fresh(check: "true"),
    ]
    let isComplete: [Bool] = states.map { start in
      var state: ReloadState = start
      return state.note(.exited(status: 0), of: bad) == .complete
    }
    #expect(isComplete == [true, true, true, false, false])
  }

  @Test func anInterruptionDecidesNothing() {
    var state: ReloadState = serving(fresh(fallback: true))
    #expect(state.note(.interrupted, of: bad) == .undecided)
    #expect(!state.isFailing)
  }
}
