import CoreMetrics
import Logging
import MetricsTestKit
import RecordModel
import Testing

@testable import ConfigSyncClient

struct ConsumerStateTests {
  private var state = ConsumerState(instance: "one", prefix: "/p/")

  private func keys(_ value: String, _ revision: Int64, in cluster: UInt64 = 1) -> ConfigKeys {
    var keys = ConfigKeys(prefix: "/p/", revision: revision, values: ["a": value])
    keys.cluster = cluster
    return keys
  }

  /// Gives keys to a service that rejects `bad`, and returns whether it saw them, and the record's two revisions.
  private mutating func give(_ keys: ConfigKeys) -> String {
    let isSeen = state.receive(keys)
    if isSeen, keys["a"] == Array("bad".utf8) {
      _ = state.reject(keys, because: "bad", at: "")
    } else if isSeen {
      state.accept(keys, at: "")
    }
    let revisions = [state.record.accepted, state.record.rejected].map {
      $0.map { "\($0.revision)" } ?? "-"
    }
    return "\(isSeen ? "seen" : "same") \(revisions[0]) \(revisions[1])"
  }

  @Test mutating func theServiceSeesEachChangeOnce() {
    let steps = [keys("good", 2), keys("good", 3), keys("bad", 4), keys("bad", 5), keys("good", 6)]
      .map { give($0) }
    #expect(steps == ["seen 2 -", "same 3 -", "seen 3 4", "same 3 5", "seen 6 -"])
  }

  @Test(arguments: [(5, 1), (20, 2)] as [(Int64, UInt64)])
  mutating func aRevisionOfAnotherHistoryIsNotClaimed(revision: Int64, cluster: UInt64) {
    let steps = [keys("good", 10), keys("bad", revision, in: cluster)].map { give($0) }
    #expect(steps == ["seen 10 -", "seen 0 \(revision)"])
  }

  @Test mutating func theStoreReplacesTheCacheEvenByTheSameValues() {
    state.fallBack(to: keys("good", 9), at: "")
    #expect(state.record.accepted?.revision == 0)
    #expect(give(keys("good", 9)) == "seen 9 -")
  }

  @Test mutating func keysThatFailAtARefreshAreNoLongerAccepted() {
    #expect(give(keys("good", 2)) == "seen 2 -")
    _ = state.reject(keys("good", 2), because: "the file can't be restored", at: "")
    #expect(give(keys("good", 3)) == "same - 3")
    state.accept(keys("good", 3), at: "")
    #expect(give(keys("good", 3)) == "same 3 -")
  }

  @Test mutating func aRetryAlertsOnlyForAnotherReason() {
    let bad = keys("bad", 2)
    #expect(["a", "a", "b"].map { state.reject(bad, because: $0, at: "") } == [true, false, true])
  }

  @Test mutating func postponedKeysAreNotAcceptedByBeingReadAgain() {
    let now: ContinuousClock.Instant = .now
    #expect(give(keys("good", 2)) == "seen 2 -")
    _ = state.receive(keys("new", 3))
    state.postpone(keys("new", 3))
    state.retryTime = now
    #expect(give(keys("new", 4)) == "same 2 -")
    #expect(state.record.pending == 4)
    #expect(state.keysToRetry(at: now) == keys("new", 4))
    #expect(give(keys("good", 5)) == "seen 5 -")
    #expect(state.record.pending == nil)
    #expect(state.keysToRetry(at: now) == nil)
  }

  @Test func reloadsAndRejectionsAreCounted() throws {
    let (metrics, reason) = (TestMetrics(), ConfigRejection("bad"))
    let monitor = ConsumerMonitor(
      prefix: "/p/", logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() }
    ) { _ in }
    withMetricsFactory(metrics) {
      monitor.applied(keys("good", 7), from: "cluster")
      monitor.raise(.rejected(revision: 8, reason: reason, cause: reason))
    }
    for name in ["reloads", "rejections"] {
      #expect(
        try metrics.expectCounter("configsync_client_\(name)_total", [("prefix", "/p/")]).totalValue
          == 1)
    }
    #expect(
      try metrics.expectGauge("configsync_client_revision", [("prefix", "/p/")]).lastValue == 7)
  }
}
