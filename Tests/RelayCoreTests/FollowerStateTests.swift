import RecordModel
import RelayCore
import Synchronization
import Testing

@testable import Store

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

  /// Compares a replica that has `newer` at revision 10 and epoch 7 with a store that has a value at revision 3.
  private mutating func failure(finding value: String, in origin: StoreOrigin)
    -> FollowerState.Failure?
  {
    func items(_ value: String, at revision: Int64) -> [ReplicaItem] {
      [
        ReplicaItem(
          KeyValue(
            key: "/app/size", value: Array(value.utf8), createRevision: Revision(2),
            modRevision: Revision(revision), version: 1, lease: 0))
      ]
    }
    let replica = Replica(
      of: [.prefix("/app/")], cluster: 1, revision: Revision(10), items: items("newer", at: 10),
      historyBytes: 1_000)
    replica.secretsEpoch.store(7, ordering: .releasing)
    do {
      try state.checkRestore(
        of: replica, against: items(value, at: 3), at: .init(cluster: 1, revision: Revision(3)),
        head: Revision(3), origin: origin, now: .zero)
      return nil
    } catch {
      return error
    }
  }

  @Test(arguments: [(UInt64(7), true), (0, true), (8, false)])
  mutating func onlyAStoreThatMayBeARestoredDiskGetsTimeToCatchUp(epoch: UInt64, waits: Bool) {
    var origin = StoreOrigin()
    origin.currentPrefixes = ["/app/"]
    origin.secretsEpoch = epoch
    #expect(failure(finding: "older", in: origin) == (waits ? .lagging : nil))
  }

  @Test(arguments: [("older", true), ("newer", false)])
  mutating func aLaggingSourceHoldsOnlyOtherValues(value: String, waits: Bool) {
    var origin = StoreOrigin()
    origin.laggingPrefixes = ["/app/"]
    #expect(failure(finding: value, in: origin) == (waits ? .lagging : nil))
  }

  @Test mutating func aHistoryThatStaysLostIsNotRetriedInALoop() {
    #expect(state.react(to: .historyLost).retry == .now)
    #expect(state.react(to: .historyLost).retry == .soon)
  }
}
