import RecordModel
import RelayCore
import Testing

struct ClientRestoreWaitsTests {
  private static let lost = ClientRestoreWaits.Version(of: "/", name: "lost")

  private static func reason(in waits: inout ClientRestoreWaits, at now: Duration)
    -> RestoreWait.Reason?
  {
    var origin = StoreOrigin()
    origin.currentPrefixes = ["/app/"]
    return waits.reason(toKeep: lost, at: (1, 10), against: (1, 3), origin: origin, now: now)
  }

  @Test func aLostVersionStaysUntilTheReconcilerHasHadTimeToCatchUp() {
    var waits = ClientRestoreWaits()
    #expect(Self.reason(in: &waits, at: .zero) == .lagging)
    #expect(Self.reason(in: &waits, at: .seconds(1)) == .lagging)
    #expect(waits.isWaiting(for: Self.lost, at: .seconds(1)))
    #expect(Self.reason(in: &waits, at: RestoreWait.noticeTime) == nil)
    #expect(!waits.isWaiting(for: Self.lost, at: RestoreWait.noticeTime))
  }

  @Test func itHoldsUpNoOtherVersion() {
    var waits = ClientRestoreWaits()
    #expect(Self.reason(in: &waits, at: .zero) == .lagging)
    #expect(!waits.isWaiting(for: .init(of: "/", name: "other"), at: .zero))
    #expect(!waits.isWaiting(for: .init(of: "/app/", name: "lost"), at: .zero))
  }
}
