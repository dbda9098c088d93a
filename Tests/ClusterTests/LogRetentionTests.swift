import Raft
import Testing

@testable import Cluster

struct LogRetentionTests {
  private static let limits: ClusterLimits = ClusterLimits()

  /// Returns the retention after one tick at each applied index, where a tick is a whole period.
  private func retention(
    after applied: [UInt64], log: LogRetention.Extent
  ) -> (value: LogRetention, isDue: Bool) {
    var value = LogRetention(limits: Self.limits, tickInterval: Self.limits.entryAge)
    var isDue: Bool = false
    for index in applied { isDue = value.tick(applied: LogIndex(index), log: log) }
    return (value, isDue)
  }

  @Test func entriesOlderThanAPeriodAreDropped() {
    let log = LogRetention.Extent(base: LogIndex(0), bytes: Self.limits.agedBytes + 1)
    #expect(!retention(after: [100], log: log).isDue)
    let (value, isDue) = retention(after: [100, 300], log: log)
    #expect(isDue)
    #expect(value.lastToDrop(durable: LogIndex(300), log: log) == LogIndex(100))
    #expect(value.lastToDrop(durable: LogIndex(80), log: log) == LogIndex(80))
  }

  @Test func aSmallLogIsKept() {
    let log = LogRetention.Extent(base: LogIndex(0), bytes: Self.limits.agedBytes)
    let (value, isDue) = retention(after: [100, 300], log: log)
    #expect(!isDue)
    #expect(value.lastToDrop(durable: LogIndex(300), log: log) == nil)
  }

  @Test func aLeaderKeepsWhatAFollowerLacksUntilTheLogIsFull() {
    let log = LogRetention.Extent(
      base: LogIndex(40), bytes: Self.limits.agedBytes + 1, replicated: LogIndex(40))
    let (value, isDue) = retention(after: [100, 300], log: log)
    #expect(!isDue)
    #expect(!value.isFull(applied: LogIndex(15_039), base: log.base, bytes: log.bytes))
    #expect(value.isFull(applied: LogIndex(15_040), base: log.base, bytes: log.bytes))
    #expect(value.lastToDrop(durable: LogIndex(15_040), log: log) == LogIndex(10_040))
  }

  @Test func aLogAboveItsByteLimitKeepsNothing() {
    let log = LogRetention.Extent(base: LogIndex(0), bytes: Self.limits.bytesBeforeCompaction + 1)
    let (value, _) = retention(after: [], log: log)
    #expect(value.isFull(applied: LogIndex(3), base: log.base, bytes: log.bytes))
    #expect(value.lastToDrop(durable: LogIndex(3), log: log) == LogIndex(3))
  }
}
