import NIOCore

/// A count of the HTTP/2 PING frames that a server sends on one connection.
///
/// etcd sends a PING for each request, to estimate the bandwidth. SwiftNIO takes more than 200 in 30
/// seconds for an attack and breaks the connection, which leaves the outcome of a write unknown. gRPC has
/// no setting for that limit, so the client moves to a new connection before it is reached.
struct PingBudget {
  /// Leaves room for the calls that are still in flight.
  static let pings: Int = 150
  static let window: TimeAmount = .seconds(30)
  private static let headerBytes: Int = 9
  private static let pingType: UInt8 = 6

  /// The received part of the next frame's header: length (3 bytes), type, flags, stream (4).
  private var header: [UInt8] = []
  /// The bytes of the current frame's payload that are yet to come.
  private var payloadBytes: Int = 0
  /// The times of the last `pings` PING frames.
  private var times: CircularBuffer<NIODeadline> = CircularBuffer()

  /// Takes the next received bytes, and returns true if they exhaust the budget.
  mutating func receive(_ bytes: ByteBuffer, at now: NIODeadline) -> Bool {
    var rest: ByteBufferView = bytes.readableBytesView
    var isExhausted: Bool = false
    while !rest.isEmpty {
      let skipped: Int = min(payloadBytes, rest.count)
      payloadBytes -= skipped
      let part: ByteBufferView = rest.dropFirst(skipped).prefix(
        PingBudget.headerBytes - header.count)
      header += part
      rest = rest.dropFirst(skipped + part.count)
      guard header.count == PingBudget.headerBytes else { continue }
      payloadBytes = header.prefix(3).reduce(0) { $0 << 8 | Int($1) }
      if header[3] == PingBudget.pingType, countPing(at: now) { isExhausted = true }
      header.removeAll(keepingCapacity: true)
    }
    return isExhausted
  }

  private mutating func countPing(at now: NIODeadline) -> Bool {
    times.append(now)
    guard times.count == PingBudget.pings else { return false }
    return now - times.removeFirst() < PingBudget.window
  }
}
