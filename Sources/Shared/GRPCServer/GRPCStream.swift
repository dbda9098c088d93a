import NIOCore

/// The state of one call, which belongs to the event loop of its connection.
final class GRPCStream {
  let id: Int32
  var path = ""
  var metadata: [String: String] = [:]
  var isFromGo = false
  /// True if the content type is that of gRPC.
  var isGRPC = false
  /// The request, if it is plain HTTP instead of a gRPC call.
  var plain: PlainRequest?
  var headerBytes = 0
  var reader = GRPCMessageReader()
  /// The message of a unary call, from its arrival until the method starts.
  var unaryRequest: [UInt8]?
  var requests: RequestQueue?
  /// Request bytes that count against the limits: of an incomplete message, and of a unary request
  /// until it is answered.
  var requestBytes = 0
  var method: GRPCMethod?
  var isStreaming: Bool { if case .streaming = method { true } else { false } }
  var task: Task<Void, Never>?
  var deadline: Scheduled<Void>?
  /// The timer that ends the call if a request message stays incomplete.
  var patience: Scheduled<Void>?
  /// Response bytes that wait until the client's flow control admits them.
  var output: [ArraySlice<UInt8>] = []
  var outputBytes = 0
  /// The final status, nil while the call runs. It is sent after `output`.
  var status: GRPCStatus?
  var hasSentHeaders = false
  /// True once the client has ended its side of the stream.
  var hasEnded = false
  /// True while the session waits for output, and must be resumed when there is some.
  var isDeferred = false
  var writers: [CheckedContinuation<Void, any Error>] = []

  init(id: Int32) { self.id = id }

  func append(_ bytes: [UInt8]) {
    guard !bytes.isEmpty else { return }
    output.append(bytes[...])
    outputBytes += bytes.count
  }

  /// Size from which a message is sent behind its prefix instead of being copied to it.
  private static let largeMessageBytes = 4 << 10

  /// Appends a message with its prefix.
  func append(message: [UInt8]) {
    guard message.count >= GRPCStream.largeMessageBytes else {
      return append(GRPCMessageReader.frame(message))
    }
    append(GRPCMessageReader.prefix(of: message))
    append(message)
  }

  /// Moves the next bytes of the output to `target`.
  ///
  /// - Precondition: `count` is at most `outputBytes`.
  func move(count: Int, to target: inout ByteBuffer) {
    precondition(count <= outputBytes, "a frame is longer than its stream's output")
    var missing: Int = count
    while missing > 0 {
      let first: ArraySlice<UInt8> = output[0]
      let moved: Int = first.prefix(missing).withUnsafeBytes { target.writeBytes($0) }
      missing -= moved
      if moved == first.count {
        output.removeFirst()
      } else {
        output[0] = first.dropFirst(moved)
      }
    }
    outputBytes -= count
  }

  /// Stores a header field if the server uses it. Returns false if the fields of the request
  /// together exceed `limit`.
  func take(
    _ name: UnsafeBufferPointer<UInt8>, _ value: UnsafeBufferPointer<UInt8>, limit: Int,
    _ lastPath: inout LastPath
  ) -> Bool {
    headerBytes += name.count + value.count
    guard headerBytes <= limit else { return false }
    switch HeaderField(name: name) {
    case .path: path = lastPath.text(of: value)
    case .contentType: isGRPC = value.starts(withLiteral: "application/grpc")
    case .userAgent: isFromGo = value.starts(withLiteral: "grpc-go/")
    case .metadata(let name): metadata[name] = String(decoding: value, as: UTF8.self)
    case nil: break
    }
    return true
  }

  /// Discards the buffered parts of the request.
  ///
  /// - Returns: the number of bytes that had counted against the limits.
  func dropRequest() -> Int {
    defer { (requestBytes, unaryRequest, reader) = (0, nil, GRPCMessageReader()) }
    return requestBytes
  }

  func endPatience() {
    patience?.cancel()
    patience = nil
  }

  func resumeWriters() {
    let waiting = writers
    writers = []
    for writer in waiting { writer.resume() }
  }

  func end(_ error: GRPCStatus) {
    deadline?.cancel()
    patience?.cancel()
    task?.cancel()
    requests?.finish()
    let waiting = writers
    writers = []
    for writer in waiting { writer.resume(throwing: error) }
  }
}

extension TimeAmount {
  /// Converts a client's timeout, and cuts it to 2^32 seconds so that it can't overflow.
  init(bounding time: Duration) {
    let (seconds, attoseconds) = time.components
    self = .nanoseconds(min(seconds, 1 << 32) * 1_000_000_000 + attoseconds / 1_000_000_000)
  }
}
