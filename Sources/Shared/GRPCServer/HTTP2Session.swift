import CNGHTTP2
import NIOCore

/// The connection's functions that an HTTP/2 session calls.
protocol HTTP2SessionDelegate: AnyObject {
  func began(stream: Int32)
  func received(name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>, stream: Int32)
  func receivedHeaders(stream: Int32)
  func received(data: UnsafeBufferPointer<UInt8>, stream: Int32)
  func ended(stream: Int32)
  /// Handles that a HEADERS or DATA frame of a response was sent.
  func sentFrame(stream: Int32, endsStream: Bool)
  /// Handles a PING of the client.
  func pinged()
  func closed(stream: Int32)
  /// Returns the length of the next DATA frame. After `.wait`, the session asks again only once
  /// `resume` was called.
  func provide(stream: Int32, capacity: Int) -> HTTP2Provided
  /// Moves the bytes that `provide` has announced to `output`. Returns false if the stream is gone.
  func move(count: Int, of stream: Int32, to output: inout ByteBuffer) -> Bool
}

enum HTTP2Provided {
  case bytes(Int)
  /// The last bytes; the trailers follow.
  case last(Int, trailers: HTTP2Fields)
  /// The last bytes of a response without trailers.
  case end(Int)
  case wait
}

struct HTTP2Error: Error {
  var code: Int32
  var description: String { String(cString: nghttp2_strerror(code)) }
}

/// Header fields in nghttp2's layout, encoded once for many responses.
final class HTTP2Fields: Sendable {
  // Safe to share between threads, because only `init` writes them.
  nonisolated(unsafe) private let bytes: UnsafeMutablePointer<UInt8>
  nonisolated(unsafe) fileprivate let fields: UnsafeMutableBufferPointer<nghttp2_nv>

  init(_ headers: [(String, String)]) {
    let size = headers.reduce(0) { $0 + $1.0.utf8.count + $1.1.utf8.count }
    bytes = .allocate(capacity: max(1, size))
    fields = .allocate(capacity: headers.count)
    var at = bytes
    func place(_ text: String) -> (UnsafeMutablePointer<UInt8>, Int) {
      let start = at
      for byte in text.utf8 {
        at.initialize(to: byte)
        at += 1
      }
      return (start, text.utf8.count)
    }
    for (index, (name, value)) in headers.enumerated() {
      var field = nghttp2_nv()
      (field.name, field.namelen) = place(name)
      (field.value, field.valuelen) = place(value)
      fields.initializeElement(at: index, to: field)
    }
  }

  deinit {
    fields.deallocate()
    bytes.deallocate()
  }
}

/// The server side of an HTTP/2 connection (RFC 9113), based on nghttp2. Not thread-safe.
final class HTTP2Session {
  /// SETTINGS and PING acknowledgements that may wait to be sent. With more, the session fails.
  private static let outboundAcknowledgements = 10_000
  /// Streams that a client may reset at once, and then per second. With more, the session ends.
  private static let resetBurst: UInt64 = 2_000
  private static let resetsPerSecond: UInt64 = 500

  private static let frameHeaderBytes: Int = 9

  private var session: OpaquePointer?
  /// The frames that `takeOutput` is collecting.
  private var output: ByteBuffer = ByteBuffer()
  /// Bytes of the last output, for which the next one reserves memory.
  private var lastOutputBytes: Int = 4096
  /// Bytes of output above which no further frame is added.
  private let outputLimit: Int
  /// The connection, which owns this session and so outlives it.
  private unowned let delegate: any HTTP2SessionDelegate

  init(limits: GRPCLimits, delegate: some HTTP2SessionDelegate) throws {
    self.delegate = delegate
    outputLimit = limits.streamBufferBytes
    var callbacks: OpaquePointer?
    var option: OpaquePointer?
    guard nghttp2_session_callbacks_new(&callbacks) == 0, nghttp2_option_new(&option) == 0 else {
      throw HTTP2Error(code: NGHTTP2_ERR_NOMEM.rawValue)
    }
    defer {
      nghttp2_session_callbacks_del(callbacks)
      nghttp2_option_del(option)
    }
    nghttp2_option_set_max_outbound_ack(option, HTTP2Session.outboundAcknowledgements)
    nghttp2_option_set_stream_reset_rate_limit(
      option, HTTP2Session.resetBurst, HTTP2Session.resetsPerSecond)
    // etcdctl 3.4 sends `:authority: http://HOST:PORT`, which newer releases of nghttp2 refuse as
    // malformed. The connection checks the headers that it uses, and ignores the others.
    nghttp2_option_set_no_http_messaging(option, 1)
    // nghttp2 keeps closed streams for priorities, which gRPC does not use.
    nghttp2_option_set_no_closed_streams(option, 1)
    HTTP2Session.setCallbacks(callbacks)
    HTTP2Session.setSendCallbacks(callbacks)
    let own = Unmanaged.passUnretained(self).toOpaque()
    try check(nghttp2_session_server_new2(&session, callbacks, own, option))
    let settings = [
      nghttp2_settings_entry(
        settings_id: Int32(NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS.rawValue),
        value: limits.concurrentStreams),
      nghttp2_settings_entry(
        settings_id: Int32(NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE.rawValue),
        value: UInt32(limits.streamWindowBytes)),
      nghttp2_settings_entry(
        settings_id: Int32(NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE.rawValue),
        value: UInt32(limits.headerBytes)),
      // SwiftNIO's client can't split headers into frames, and a token with many groups needs more
      // than the default of 16 KiB.
      nghttp2_settings_entry(
        settings_id: Int32(NGHTTP2_SETTINGS_MAX_FRAME_SIZE.rawValue),
        value: UInt32(max(limits.headerBytes, 16 << 10))),
    ]
    try check(
      nghttp2_submit_settings(session, UInt8(NGHTTP2_FLAG_NONE.rawValue), settings, settings.count))
    try check(
      nghttp2_session_set_local_window_size(
        session, UInt8(NGHTTP2_FLAG_NONE.rawValue), 0, limits.connectionWindowBytes))
  }

  deinit { nghttp2_session_del(session) }

  private func check(_ code: Int32) throws {
    if code != 0 { throw HTTP2Error(code: code) }
  }

  func receive(_ bytes: UnsafeRawBufferPointer) throws {
    let base = bytes.bindMemory(to: UInt8.self).baseAddress
    let taken = nghttp2_session_mem_recv(session, base, bytes.count)
    if taken < 0 { throw HTTP2Error(code: Int32(taken)) }
  }

  /// Returns the next frames to write, which exceed `streamBufferBytes` by at most one frame; nil if
  /// there are none.
  func takeOutput() throws -> ByteBuffer? {
    while output.readableBytes <= outputLimit {
      var pointer: UnsafePointer<UInt8>?
      // DATA frames are not returned here: nghttp2 passes them to `appendDataFrame`.
      let count: Int = nghttp2_session_mem_send(session, &pointer)
      if count < 0 { throw HTTP2Error(code: Int32(count)) }
      if count == 0 { break }
      append(bytes: UnsafeRawBufferPointer(start: pointer, count: count))
    }
    guard output.readableBytes > 0 else { return nil }
    lastOutputBytes = output.readableBytes
    defer { output = ByteBuffer() }
    return output
  }

  private func append(bytes: UnsafeRawBufferPointer) {
    if output.capacity == 0 { output.reserveCapacity(lastOutputBytes) }
    output.writeBytes(bytes)
  }

  /// Appends a DATA frame, whose payload comes straight from its stream, and returns nghttp2's code.
  private func appendDataFrame(header: UnsafePointer<UInt8>, count: Int, stream: Int32) -> Int32 {
    append(bytes: UnsafeRawBufferPointer(start: header, count: HTTP2Session.frameHeaderBytes))
    guard delegate.move(count: count, of: stream, to: &output) else {
      return NGHTTP2_ERR_CALLBACK_FAILURE.rawValue
    }
    return output.readableBytes > outputLimit ? NGHTTP2_ERR_PAUSE.rawValue : 0
  }

  /// True if the session has nothing left to read or write, and the connection may be closed.
  var isDone: Bool {
    nghttp2_session_want_read(session) == 0 && nghttp2_session_want_write(session) == 0
  }

  /// Sends the headers of a response. With `withData`, the delegate provides the data that follows;
  /// otherwise the headers end the stream.
  func respond(stream: Int32, headers: HTTP2Fields, withData: Bool) {
    var provider = nghttp2_data_provider()
    provider.read_callback = { _, stream, _, capacity, flags, _, context in
      guard let context, let flags else { return 0 }
      let session = Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
      return session.provide(stream, capacity: capacity, flags: flags)
    }
    // nghttp2 copies the fields, so they need not outlive this call.
    let code = withUnsafePointer(to: &provider) {
      nghttp2_submit_response(
        session, stream, headers.fields.baseAddress, headers.fields.count, withData ? $0 : nil)
    }
    if code != 0 { reset(stream: stream, error: NGHTTP2_INTERNAL_ERROR) }
  }

  func resume(stream: Int32) { nghttp2_session_resume_data(session, stream) }

  func ping() { nghttp2_submit_ping(session, UInt8(NGHTTP2_FLAG_NONE.rawValue), nil) }

  /// Tells the client to begin no further streams. Open streams go on.
  func goAway(_ error: nghttp2_error_code, _ text: String) {
    let bytes = Array(text.utf8)
    nghttp2_submit_goaway(
      session, UInt8(NGHTTP2_FLAG_NONE.rawValue), nghttp2_session_get_last_proc_stream_id(session),
      error.rawValue, bytes, bytes.count)
  }

  func reset(stream: Int32, error: nghttp2_error_code) {
    nghttp2_submit_rst_stream(
      session, UInt8(NGHTTP2_FLAG_NONE.rawValue), stream, error.rawValue)
  }

  private func provide(
    _ stream: Int32, capacity: Int, flags: UnsafeMutablePointer<UInt32>
  ) -> Int {
    flags.pointee |= NGHTTP2_DATA_FLAG_NO_COPY.rawValue
    switch delegate.provide(stream: stream, capacity: capacity) {
    case .bytes(let count): return count
    case .wait: return Int(NGHTTP2_ERR_DEFERRED.rawValue)
    case .end(let count):
      flags.pointee |= NGHTTP2_DATA_FLAG_EOF.rawValue
      return count
    case .last(let count, let trailers):
      flags.pointee |= NGHTTP2_DATA_FLAG_EOF.rawValue | NGHTTP2_DATA_FLAG_NO_END_STREAM.rawValue
      nghttp2_submit_trailer(
        session, stream, trailers.fields.baseAddress, trailers.fields.count)
      return count
    }
  }

  // A C callback can't capture the session, and gets it as its context.
  private static func setCallbacks(_ callbacks: OpaquePointer?) {
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks) { _, frame, context in
      guard let frame, let context else { return 0 }
      Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
        .delegate.began(stream: frame.pointee.hd.stream_id)
      return 0
    }
    nghttp2_session_callbacks_set_on_header_callback(callbacks) {
      _, frame, name, nameLength, value, valueLength, _, context in
      guard let frame, let context else { return 0 }
      Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
        .delegate.received(
          name: UnsafeBufferPointer(start: name, count: nameLength),
          value: UnsafeBufferPointer(start: value, count: valueLength),
          stream: frame.pointee.hd.stream_id)
      return 0
    }
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) {
      _, _, stream, bytes, count, context in
      guard let context else { return 0 }
      Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
        .delegate.received(data: UnsafeBufferPointer(start: bytes, count: count), stream: stream)
      return 0
    }
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { _, frame, context in
      guard let header = frame?.pointee.hd, let context else { return 0 }
      let delegate = Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue().delegate
      let isHeaders = UInt32(header.type) == NGHTTP2_HEADERS.rawValue
      let isData = UInt32(header.type) == NGHTTP2_DATA.rawValue
      let isAcknowledgement = UInt32(header.flags) & NGHTTP2_FLAG_ACK.rawValue != 0
      if UInt32(header.type) == NGHTTP2_PING.rawValue, !isAcknowledgement { delegate.pinged() }
      if isHeaders { delegate.receivedHeaders(stream: header.stream_id) }
      let endsStream = UInt32(header.flags) & NGHTTP2_FLAG_END_STREAM.rawValue != 0
      if endsStream, isHeaders || isData { delegate.ended(stream: header.stream_id) }
      return 0
    }
  }

  private static func setSendCallbacks(_ callbacks: OpaquePointer?) {
    nghttp2_session_callbacks_set_send_data_callback(callbacks) {
      _, frame, header, count, _, context in
      guard let frame, let header, let context else { return NGHTTP2_ERR_CALLBACK_FAILURE.rawValue }
      return Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
        .appendDataFrame(header: header, count: count, stream: frame.pointee.hd.stream_id)
    }
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks) { _, frame, context in
      guard let header = frame?.pointee.hd, let context else { return 0 }
      let type = UInt32(header.type)
      guard type == NGHTTP2_HEADERS.rawValue || type == NGHTTP2_DATA.rawValue else { return 0 }
      Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
        .delegate.sentFrame(
          stream: header.stream_id,
          endsStream: UInt32(header.flags) & NGHTTP2_FLAG_END_STREAM.rawValue != 0)
      return 0
    }
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks) { _, stream, _, context in
      guard let context else { return 0 }
      Unmanaged<HTTP2Session>.fromOpaque(context).takeUnretainedValue()
        .delegate.closed(stream: stream)
      return 0
    }
  }
}
