import Testing

@testable import Sidecar

struct StaggerStateTests {
  private let start: ContinuousClock.Instant = .now
  private var state: StaggerState = StaggerState()

  init() { state.acquire(slot: 1, pauses: [9], sentAt: start) }

  private mutating func request(after seconds: Int64) -> StaggerState.Request? {
    state.nextRequest(at: start + .seconds(seconds))
  }

  @Test mutating func aSlotIsRenewedUntilItIsReleasedOnce() {
    #expect(request(after: 1) == nil)
    #expect(request(after: 14) == .renewSlot(id: 1))
    state.complete(.renewSlot(id: 1), sentAt: start + .seconds(14))
    state.finish()
    #expect(request(after: 20) == .releaseSlot(id: 1))
    #expect(request(after: 20) == nil)
    #expect(!state.isBusy)
  }

  @Test mutating func thePauseIsGrantedBeforeTheSlotIsReleased() {
    state.fail()
    state.finish()
    #expect(request(after: 1) == .grantPause(id: 9))
    #expect(request(after: 2) == .grantPause(id: 9), "a failed request is repeated")
    state.complete(.grantPause(id: 9), sentAt: start)
    #expect(request(after: 2) == .releaseSlot(id: 1))
  }

  @Test(arguments: [false, true])
  mutating func aLostSlotIsLeftToItsNextHolder(wasRevoked: Bool) {
    if wasRevoked { state.complete(.renewSlot(id: 1), sentAt: start, isFound: false) }
    let seconds: Int64 = wasRevoked ? 4 : ExecLimits.slotSeconds
    #expect(request(after: seconds) == nil)
    state.fail()
    state.finish()
    #expect(request(after: seconds) == .grantPause(id: 9))
    state.complete(.grantPause(id: 9), sentAt: start)
    #expect(request(after: seconds) == nil)
    #expect(!state.isBusy)
  }

  @Test mutating func eachPauseIsGrantedBeforeTheSlotIsReleased() {
    state.acquire(slot: 1, pauses: [8, 9], sentAt: start)
    state.fail()
    state.finish()
    for id: Int64 in [8, 9] {
      #expect(request(after: 1) == .grantPause(id: id))
      state.complete(.grantPause(id: id), sentAt: start)
    }
    #expect(request(after: 1) == .releaseSlot(id: 1))
  }
}
