import RecordModel
import Testing

struct RestoreWaitTests {
  private static func origin(
    current: [String] = [], lagging: [String] = [], stale: [String] = [],
    restoredAt revision: Int64? = nil
  ) -> StoreOrigin {
    var origin = StoreOrigin(restoredRevision: revision)
    origin.currentPrefixes = current
    origin.laggingPrefixes = lagging
    origin.stalePrefixes = stale
    return origin
  }

  /// Returns the reason why a copy of cluster 1 at revision 10 stays.
  private static func reason(
    of wait: inout RestoreWait, against store: (cluster: UInt64, revision: Int64),
    in origin: StoreOrigin,
    key: String = "/app/size",
    at now: Duration = .zero
  ) -> RestoreWait.Reason? {
    do {
      try wait.check(
        .init(cluster: 1, revision: 10),
        against: .init(cluster: store.cluster, revision: store.revision),
        differingIn: [Array(key.utf8)], origin: origin, at: now)
      return nil
    } catch {
      return error
    }
  }

  @Test func aCopyStaysUntilItsSourceIsLiveAndCurrent() {
    var wait = RestoreWait()
    #expect(Self.reason(of: &wait, against: (1, 0), in: Self.origin()) == .noLiveSource)
    #expect(
      Self.reason(of: &wait, against: (1, 3), in: Self.origin(lagging: ["/app/"])) == .lagging)
    #expect(Self.reason(of: &wait, against: (1, 4), in: Self.origin(current: ["/app/"])) == nil)
  }

  @Test func keysWithoutASourceHoldNothingUp() {
    var wait = RestoreWait()
    #expect(
      Self.reason(
        of: &wait, against: (2, 3), in: Self.origin(current: ["/app/"], restoredAt: 3),
        key: "/overrides/a") == nil)
    #expect(Self.reason(of: &wait, against: (2, 3), in: Self.origin(restoredAt: 3)) == nil)
    #expect(Self.reason(of: &wait, against: (2, 3), in: Self.origin()) == nil)
  }

  @Test func aRestoredDiskGetsTimeToCatchUp() {
    var wait = RestoreWait()
    let origin: StoreOrigin = Self.origin(current: ["/app/"])
    #expect(Self.reason(of: &wait, against: (1, 3), in: origin) == .lagging)
    #expect(Self.reason(of: &wait, against: (1, 3), in: origin, at: RestoreWait.noticeTime) == nil)
  }

  @Test func theTimeToCatchUpStartsOnceGitIsBack() {
    var wait = RestoreWait()
    let outage: StoreOrigin = Self.origin(current: ["/app/"], stale: ["/app/"])
    let repaired: StoreOrigin = Self.origin(current: ["/app/"])
    let hour: Duration = .seconds(3600)
    #expect(Self.reason(of: &wait, against: (1, 3), in: outage) == .lagging)
    #expect(Self.reason(of: &wait, against: (1, 3), in: outage, at: hour) == .lagging)
    #expect(Self.reason(of: &wait, against: (1, 3), in: repaired, at: hour * 2) == .lagging)
    #expect(
      Self.reason(of: &wait, against: (1, 3), in: repaired, at: hour * 2 + RestoreWait.noticeTime)
        == nil)
  }

  @Test func aStaleSourceHoldsUpNoNestedOne() {
    var wait = RestoreWait()
    let origin: StoreOrigin = Self.origin(current: ["/", "/app/"], stale: ["/"])
    #expect(Self.reason(of: &wait, against: (1, 3), in: origin) == .lagging)
    #expect(Self.reason(of: &wait, against: (1, 3), in: origin, at: RestoreWait.noticeTime) == nil)
  }

  @Test func aNewerBackupReplacesTheCopy() {
    var wait = RestoreWait()
    #expect(
      Self.reason(of: &wait, against: (2, 12), in: Self.origin(lagging: ["/app/"], restoredAt: 12))
        == nil)
  }
}
