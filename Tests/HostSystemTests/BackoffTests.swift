import HostSystem
import Testing

struct BackoffTests {
  @Test func theDelayDoublesUpToTheMaximum() {
    var backoff: Backoff = Backoff(initial: .seconds(1), maximum: .seconds(10))
    let delays: [Duration] = (0..<6).map { _ in backoff.next(jitter: 1) }
    #expect(delays == [1, 2, 4, 8, 10, 10].map { Duration.seconds($0) })
    #expect(backoff.failures == 6)
  }

  @Test func aLongOutageDoesNotOverflow() {
    var backoff: Backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(60))
    let delays: [Duration] = (0..<1000).map { _ in backoff.next(jitter: 1) }
    #expect(delays.last == .seconds(60))
  }

  @Test func aResetStartsOver() {
    var backoff: Backoff = Backoff(initial: .seconds(1), maximum: .seconds(10))
    _ = backoff.next()
    _ = backoff.next()
    backoff.reset()
    #expect(backoff == Backoff(initial: .seconds(1), maximum: .seconds(10)))
  }

  @Test func jitterScalesOnlyItsOwnDelay() {
    var backoff: Backoff = Backoff(initial: .seconds(2), maximum: .seconds(60))
    let delays: [Duration] = [0.5, 1.25, 1].map { backoff.next(jitter: $0) }
    #expect(delays == [.seconds(1), .seconds(5), .seconds(8)])
  }

  @Test func randomJitterStaysInItsRange() {
    var backoff: Backoff = Backoff(initial: .seconds(4), maximum: .seconds(4), jitter: 0.5...1)
    let delays: [Duration] = (0..<200).map { _ in backoff.next() }
    #expect(delays.allSatisfy { $0 >= .seconds(2) && $0 <= .seconds(4) })
    #expect(Set(delays).count > 1)
  }
}
