import NIOCore

/// The limit on a client's pings, which cost the server more than the client. It follows gRPC's
/// keep-alive enforcement
/// (https://github.com/grpc/proposal/blob/master/A8-client-side-keepalive.md).
struct PingPolicy {
  /// Early pings that are tolerated.
  private static let strikes = 2

  private let limits: GRPCLimits
  private var last: NIODeadline?
  private var count = 0
  /// True if a response frame was sent since the last ping; the next ping then resets `count`.
  /// Clients in Go ping during a response to measure the connection, so a large response brings
  /// many pings.
  private var isForgiven = false

  init(limits: GRPCLimits) { self.limits = limits }

  mutating func sentFrame() { isForgiven = true }

  /// Counts a ping.
  ///
  /// - Returns: true if the client must be disconnected.
  mutating func isTooMany(at now: NIODeadline, hasCalls: Bool) -> Bool {
    defer { last = now }
    if isForgiven {
      isForgiven = false
      count = 0
      return false
    }
    let least = hasCalls ? limits.pingSeconds : limits.idlePingSeconds
    if let last, now - last < .seconds(least) { count += 1 }
    return count > PingPolicy.strikes
  }
}
