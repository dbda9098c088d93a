import RelayCore
import Store
import Testing

struct FollowerStateTests {
  private var state = FollowerState(prefixes: [.prefix("/app/")], maxBytes: 1_000)

  @Test(arguments: [
    FollowerState.Failure.unreachable, .historyLost, .tooLarge, .noLiveSource, .misconfigured,
  ])
  mutating func theCopyOutlasts(_ failure: FollowerState.Failure) {
    #expect(state.react(to: failure).copy == .serve)
  }

  @Test mutating func onlyAPermissionThatWasLostErasesTheFile() throws {
    #expect(state.react(to: .denied).copy == .withhold)
    _ = try state.verify(
      nil, against: [], in: [.prefix("/app/")], at: .init(cluster: 1, revision: Revision(1)))
    #expect(state.react(to: .denied).copy == .erase)
  }

  @Test mutating func aHistoryThatStaysLostIsNotRetriedInALoop() {
    #expect(state.react(to: .historyLost).retry == .now)
    #expect(state.react(to: .historyLost).retry == .soon)
  }
}
