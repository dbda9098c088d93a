import Testing

@testable import Identity

struct LogLimiterTests {
  private let start: ContinuousClock.Instant = .now

  @Test func aRepeatedLineIsCountedUntilTheNextInterval() {
    let limiter: LogLimiter = LogLimiter(interval: .seconds(60))
    #expect(limiter.admit(key: "a", now: start) == 0)
    #expect(limiter.admit(key: "a", now: start + .seconds(1)) == nil)
    #expect(limiter.admit(key: "a", now: start + .seconds(59)) == nil)
    #expect(limiter.admit(key: "a", now: start + .seconds(60)) == 2)
    #expect(limiter.admit(key: "b", now: start + .seconds(60)) == 0)
  }

  @Test func distinctKeysCannotFloodTheLog() {
    let limiter: LogLimiter = LogLimiter(interval: .seconds(60), linesPerInterval: 3)
    let logged: [Int] = (0..<100).compactMap { limiter.admit(key: "\($0)", now: start) }
    #expect(logged == [0, 0, 0])
    #expect(limiter.admit(key: "next", now: start + .seconds(61)) == 97)
  }

  @Test func aStrangersStringCannotForgeALine() {
    #expect(LogLimiter.printable("a\nb\u{1b}[0m é") == "a?b?[0m é")
    #expect(LogLimiter.printable(String(repeating: "x", count: 999)).count == 303)
  }
}
