import ConfigSyncClient
import Testing

@testable import Sidecar

/// Tests of an instance with two prefixes. The value in each prefix also serves as its pause id.
struct PauseStateTests {
  private var state: PauseState = PauseState()

  init() { _ = accept(shared: 10, own: 20) }

  private func keys(shared: Int64, own: Int64) -> ConfigKeys {
    var keys: ConfigKeys = ConfigKeys(prefix: "/shared/", values: ["a": "\(shared)"])
    keys.others = [ConfigKeys(prefix: "/own/", values: ["b": "\(own)"])]
    return keys
  }

  private mutating func begin(shared: Int64, own: Int64) -> [Int64] {
    state.begin(with: keys(shared: shared, own: own), ids: [shared, own])
  }

  private mutating func accept(shared: Int64, own: Int64) -> Bool {
    state.accept(keys(shared: shared, own: own))
  }

  private mutating func restarts(shared: Int64, own: Int64, paused: [Int64]) -> Bool {
    let relevant: [Int64] = begin(shared: shared, own: own)
    return !state.isStopped(by: relevant.filter { paused.contains($0) })
  }

  @Test mutating func onlyChangedPrefixesHavePauses() {
    #expect(begin(shared: 11, own: 20) == [11])
    #expect(begin(shared: 10, own: 21) == [21])
    #expect(begin(shared: 11, own: 21) == [11, 21])
  }

  @Test mutating func aChangeToAnotherPrefixDoesNotEndAPause() {
    #expect(restarts(shared: 11, own: 20, paused: [11]) == false)
    #expect(restarts(shared: 11, own: 21, paused: [11]) == false)
    #expect(restarts(shared: 12, own: 21, paused: [11]) == true)
    #expect(accept(shared: 12, own: 21) == false)
  }

  @Test mutating func aFixToOneOfTwoPausedPrefixesResumesBoth() {
    #expect(restarts(shared: 11, own: 21, paused: [11, 21]) == false)
    #expect(restarts(shared: 11, own: 22, paused: [11, 21]) == true)
    #expect(accept(shared: 11, own: 22) == true)
  }

  @Test mutating func aPartialRevertThatFailsElsewherePausesAgain() {
    #expect(restarts(shared: 11, own: 21, paused: [11, 21]) == false)
    #expect(begin(shared: 11, own: 20) == [11, 20])
    #expect(restarts(shared: 11, own: 20, paused: [11, 21, 20]) == false)
  }

  @Test mutating func theFailedInstanceTriesAFixInAnyPrefix() {
    #expect(restarts(shared: 11, own: 20, paused: []) == true)
    state.fail()
    #expect(restarts(shared: 11, own: 21, paused: [11]) == true)
    #expect(accept(shared: 11, own: 21) == true)
  }
}
