/// Decides when a connection has stopped responding, as behind a proxy that hangs. While a call is open, pings
/// keep a working connection from being silent for that long, and any data counts as an answer.
struct SilenceWatch: Sendable {
  static let tick: Duration = .seconds(5)
  private static let tickLimit: Int = 4

  private var openCalls: Int = 0
  private var wasUsed: Bool = false
  private var receivedBytes: Int = 0
  private var silentTicks: Int = 0

  mutating func beginCall() {
    openCalls += 1
    wasUsed = true
  }

  mutating func endCall() { openCalls -= 1 }

  /// Notes a tick, and returns true if the connection must be closed. Time without a call does not count.
  mutating func isDead(havingReceived bytes: Int) -> Bool {
    silentTicks = bytes == receivedBytes ? silentTicks + (wasUsed ? 1 : 0) : 0
    receivedBytes = bytes
    wasUsed = openCalls > 0
    return silentTicks >= Self.tickLimit
  }
}
