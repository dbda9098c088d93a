/// The outcome of a call (https://grpc.io/docs/guides/status-codes/).
package struct GRPCStatus: Error, Hashable, Sendable {
  package enum Code: Int, CaseIterable, Sendable {
    case ok = 0
    case cancelled, unknown, invalidArgument, deadlineExceeded, notFound, alreadyExists
    case permissionDenied, resourceExhausted, failedPrecondition, aborted, outOfRange
    case unimplemented, internalError, unavailable, dataLoss, unauthenticated
  }

  package var code: Code
  package var message: String
  /// The cause of a failure whose message must stay as it is, because etcd's clients compare it. It
  /// is sent in the trailer `configsync-detail`, and does not count for equality.
  package var detail: String?

  /// Characters of `detail` that are sent, since clients limit trailers to 8 KiB.
  private static let maxDetailLength: Int = 600

  package init(_ code: Code, _ message: String = "") {
    self.code = code
    self.message = message
  }

  package static let ok = GRPCStatus(.ok)

  package static func == (left: GRPCStatus, right: GRPCStatus) -> Bool {
    left.code == right.code && left.message == right.message
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(code)
    hasher.combine(message)
  }

  /// The message as the header `grpc-message` carries it: printable ASCII, all else
  /// percent-encoded.
  var encodedMessage: String { GRPCStatus.encoded(message) }

  var encodedDetail: String? {
    guard let scalars = detail?.unicodeScalars else { return nil }
    let rest: String = scalars.count > GRPCStatus.maxDetailLength ? "..." : ""
    return GRPCStatus.encoded(String(scalars.prefix(GRPCStatus.maxDetailLength)) + rest)
  }

  private static func encoded(_ message: String) -> String {
    let digits = Array("0123456789ABCDEF".utf8)
    var encoded: [UInt8] = []
    for byte in message.utf8 {
      if byte >= 0x20, byte <= 0x7e, byte != UInt8(ascii: "%") {
        encoded.append(byte)
      } else {
        encoded += [UInt8(ascii: "%"), digits[Int(byte >> 4)], digits[Int(byte & 15)]]
      }
    }
    return String(decoding: encoded, as: UTF8.self)
  }
}

/// The limits of one listener.
package struct GRPCLimits: Hashable, Sendable {
  /// Size of one request message, or of one HTTP/1.1 body. A larger one is refused.
  package var messageBytes = 66 << 20
  package var concurrentStreams: UInt32 = 10_000
  /// Size of all header fields of one request, names and values. A request with more is reset.
  package var headerBytes = 64 << 10
  /// Response bytes that a stream buffers before its method must wait.
  package var streamBufferBytes = 1 << 20
  /// Messages of a streaming call that its method has not read yet. With more, the call fails.
  package var waitingRequests = 1_000
  /// Bytes of the messages that the method has not read yet. A single message may be larger.
  package var waitingRequestBytes = 8 << 20
  /// Request bytes that one connection holds, of incomplete and of unanswered requests. A request
  /// that exceeds this is refused.
  package var connectionRequestBytes = 256 << 20
  /// Request bytes that all connections hold together. Requests up to `lightRequestBytes` may use
  /// twice as much.
  package var requestBytes = 512 << 20
  /// Open connections of a listener. Further ones are closed at once.
  package var connections = 10_000
  /// HTTP/2 flow control: bytes that a client may send before the server has taken them, on one
  /// stream and on the whole connection.
  package var streamWindowBytes: Int32 = 1 << 20
  package var connectionWindowBytes: Int32 = 16 << 20
  /// Time for the first bytes of a connection, then for the head and for the body of an HTTP/1.1
  /// request. If it passes, the connection is closed.
  package var requestSeconds: Int64 = 30
  /// Size of one WebSocket message. A larger one closes the socket.
  package var webSocketMessageBytes = 2 << 20
  /// Shortest time between a client's pings while it has calls, and while it has none; etcd's
  /// values. `PingPolicy` disconnects clients that ping more often.
  package var pingSeconds: Int64 = 5
  package var idlePingSeconds: Int64 = 7200
  /// Silence after which a client is pinged, and the time that it has to answer before its
  /// connection is closed; etcd's values.
  package var keepAliveSeconds: Int64 = 7200
  package var keepAliveTimeoutSeconds: Int64 = 20
  /// Time for one message of a gRPC request to arrive completely. If it passes, the call fails.
  package var unaryRequestSeconds: Int64 = 300
  /// Largest unary request that runs on the event loop of its connection, if its method allows
  /// that.
  package var lightRequestBytes = 64 << 10
  /// Time that unary calls have to finish when the listener shuts down.
  package var drainSeconds: Int64 = 5
  /// Time after which an HTTP/1.1 connection without a further request is closed.
  package var idleSeconds: Int64 = 120
  /// Time after which a connection is closed whose client reads nothing; nil for no limit.
  package var stallSeconds: Int64?

  package init() {}
}

extension GRPCStatus {
  package func with(detail: String) -> GRPCStatus {
    var status: GRPCStatus = self
    status.detail = detail
    return status
  }
}
