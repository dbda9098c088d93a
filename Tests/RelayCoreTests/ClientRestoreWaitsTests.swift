import RecordModel
import RelayCore
import Testing

struct ClientRestoreWaitsTests {
  private static let lost = ClientRestoreWaits.Version(of: "/", name: "lost")

  private static func reason(
    in waits: inout ClientRestoreWaits, toKeep version: ClientRestoreWaits.Version = lost,
    at now: Duration
  )
    -> RestoreWait.Reason?
  {
    var origin = StoreOrigin()
    origin.currentPrefixes = ["/app/"]
    return waits.reason(
      toKeep: version, at: .init(cluster: 1, revision: 10), against: .init(cluster: 1, revision: 3),
      origin: origin, now: now)
  }

  @Test func aLostVersionStaysUntilTheReconcilerHasHadTimeToCatchUp() {
    var waits = ClientRestoreWaits()
    #expect(Self.reason(in: &waits, at: .zero) == .lagging)
    #expect(Self.reason(in: &waits, at: .seconds(1)) == .lagging)
    #expect(waits.isWaiting(for: Self.lost, at: .seconds(1)))
    #expect(Self.reason(in: &waits, at: RestoreWait.noticeTime) == nil)
    #expect(!waits.isWaiting(for: Self.lost, at: RestoreWait.noticeTime))
  }

  @Test func versionsPastTheLimitWaitForAFreePlace() {
    var waits = ClientRestoreWaits()
    let extra = ClientRestoreWaits.Version(of: "/", name: "extra")
    let end: Duration = RestoreWait.noticeTime
    #expect(Self.reason(in: &waits, at: .zero) == .lagging)
    for number in 1..<ClientRestoreWaits.limit {
      _ = Self.reason(in: &waits, toKeep: .init(of: "/", name: "\(number)"), at: .zero)
    }
    #expect(Self.reason(in: &waits, toKeep: extra, at: .seconds(1)) == .lagging)
    #expect(Self.reason(in: &waits, at: end) == nil)
    #expect(Self.reason(in: &waits, toKeep: extra, at: end) == .lagging)
    #expect(Self.reason(in: &waits, toKeep: extra, at: end + end) == nil)
  }

  @Test func aWidePrefixWaitsForEachOfItsSources() {
    var waits = ClientRestoreWaits()
    var origin = StoreOrigin()
    origin.currentPrefixes = ["/app/", "/db/"]
    origin.stalePrefixes = ["/db/"]
    for now in [.zero, RestoreWait.noticeTime] {
      let reason: RestoreWait.Reason? = waits.reason(
        toKeep: Self.lost, at: .init(cluster: 1, revision: 10),
        against: .init(cluster: 1, revision: 3), origin: origin, now: now)
      #expect(reason == .lagging)
    }
  }

  @Test func itHoldsUpNoOtherVersion() {
    var waits = ClientRestoreWaits()
    #expect(Self.reason(in: &waits, at: .zero) == .lagging)
    #expect(!waits.isWaiting(for: .init(of: "/", name: "other"), at: .zero))
    #expect(!waits.isWaiting(for: .init(of: "/app/", name: "lost"), at: .zero))
  }
}
