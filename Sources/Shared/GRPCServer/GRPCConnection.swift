import CNGHTTP2
import Identity
import NIOCore

/// The channel handler of an HTTP/2 connection: moves bytes to and from the session, and runs the
/// gRPC calls.
///
/// All state belongs to the connection's event loop. Calls hand their answers back to that loop,
/// and the output of one turn of the loop is written together.
final class GRPCConnection: ChannelInboundHandler, HTTP2SessionDelegate {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private let services: GRPCServices
  let limits: GRPCLimits
  let executor: EventLoopExecutor?
  /// The handler of requests that are not gRPC calls; nil if they are refused.
  let http: HTTPHandler?
  let peer: PeerCertificate?
  /// The header fields of the newest request, in case it is not a gRPC call.
  var headerBlock: HeaderBlock = HeaderBlock()
  private(set) var client: ClientConnection?
  var session: HTTP2Session?
  var context: ChannelHandlerContext?
  var streams: StreamTable = StreamTable()
  private var lastPath = LastPath()
  /// The method of the last call, which the next one usually has, too.
  private var lastMethod: (path: String, method: GRPCMethod)?
  private var isFlushScheduled = false
  /// True within `channelRead`, whose output `channelReadComplete` flushes.
  private var isReading: Bool = false
  /// Streams of unary calls that began in the current read.
  private var begun: [Int32] = []
  var held: HeldCalls?
  /// Request bytes that the calls of this connection hold.
  private(set) var share: RequestShare
  var pings: PingPolicy
  private var keepAlive: RepeatedTask?
  var heardAt = NIODeadline.now()
  var isGoingAway = false

  /// - Parameter executor: runs light unary calls on the event loop of this connection; without it,
  ///   they run on the shared thread pool.
  init(
    services: GRPCServices, limits: GRPCLimits, budget: RequestBudget,
    executor: EventLoopExecutor? = nil, peer: PeerCertificate? = nil, http: HTTPHandler? = nil
  ) {
    self.http = http
    self.peer = peer
    share = RequestShare(of: budget, limits: limits)
    self.services = services
    self.executor = executor
    self.limits = limits
    pings = PingPolicy(limits: limits)
  }

  // MARK: - Channel

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    client = ClientConnection(context.channel)
    do {
      session = try HTTP2Session(limits: limits, delegate: self)
    } catch {
      context.close(promise: nil)
    }
    let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
    let interval = TimeAmount.seconds(limits.keepAliveSeconds)
    keepAlive = context.eventLoop.scheduleRepeatedTask(initialDelay: interval, delay: interval) {
      _ in bound.value.checkLife()
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event is DrainEvent else { return context.fireUserInboundEventTriggered(event) }
    isGoingAway = true
    session?.goAway(NGHTTP2_NO_ERROR, "the server is shutting down")
    // A streaming call may last for ever, so it is ended. Unary calls still get their answers.
    for call in streams.all where call.isStreaming {
      finish(call, GRPCStatus(.unavailable, "etcdserver: server stopped"))
    }
    flush()
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let buffer = unwrapInboundIn(data)
    heardAt = .now()
    isReading = true
    defer { isReading = false }
    services.traffic.receive(buffer.readableBytes)
    do {
      try buffer.withUnsafeReadableBytes { try session?.receive($0) }
    } catch {  // The session may have queued a GOAWAY that tells the client why.
      flush()
      context.close(promise: nil)
    }
  }

  func channelReadComplete(context: ChannelHandlerContext) {
    // Most unary requests are complete after one read and need no timer.
    for stream in begun { if let call = streams[stream], !call.hasEnded { setPatience(of: call) } }
    begun.removeAll(keepingCapacity: true)
    startBarrier()
    flush()
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) { flush() }

  func channelInactive(context: ChannelHandlerContext) {
    let open = streams.all
    (streams, self.context) = (StreamTable(), nil)
    share.giveBack()
    startBarrier()
    for stream in open { stream.end(GRPCStatus(.cancelled, "the connection is closed")) }
    keepAlive?.cancel()
    session = nil
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }

  func flush() {
    guard let context, let session, context.channel.isWritable else { return }
    do {
      while context.channel.isWritable, let output: ByteBuffer = try session.takeOutput() {
        services.traffic.send(output.readableBytes)
        context.writeAndFlush(wrapOutboundOut(output), promise: nil)
      }
    } catch {
      return context.close(promise: nil)
    }
    if session.isDone { context.close(promise: nil) }
  }

  /// Schedules one flush for all answers of this turn of the event loop.
  func scheduleFlush() {
    guard !isFlushScheduled, !isReading, let context else { return }
    isFlushScheduled = true
    let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
    context.eventLoop.execute {
      bound.value.isFlushScheduled = false
      bound.value.flush()
    }
  }

  /// Runs `body` and flushes its output, unless a flush is already scheduled.
  func flushing<Value>(_ body: () -> Value) -> Value {
    guard !isFlushScheduled else { return body() }
    isFlushScheduled = true
    let value: Value = body()
    isFlushScheduled = false
    flush()
    return value
  }

  // MARK: - Events of the session

  func began(stream: Int32) {
    // If an earlier frame of the same read has closed the connection, later frames begin no call.
    guard context != nil else { return }
    streams.open(id: stream)
    headerBlock.removeAll()
  }

  func received(
    name: UnsafeBufferPointer<UInt8>, value: UnsafeBufferPointer<UInt8>, stream: Int32
  ) {
    guard let call = streams[stream] else { return }
    if !call.take(name, value, limit: limits.headerBytes, &lastPath) {
      session?.reset(stream: stream, error: NGHTTP2_ENHANCE_YOUR_CALM)
    } else if http != nil, !call.isGRPC {
      headerBlock.append(name: name, value: value)
    }
  }

  func receivedHeaders(stream: Int32) {
    guard let call = streams[stream], call.method == nil, call.status == nil else { return }
    guard call.isGRPC, call.plain == nil else { return beginPlainRequest(call) }
    switch method(at: call.path) {
    case .failure(let status): finish(call, status)
    case .success(let method):
      call.method = method
      call.reader.encoding = call.metadata["grpc-encoding"] ?? "identity"
      setDeadline(of: call)
      switch method {
      case .streaming(let body): start(call, body)
      case .unary: begun.append(stream)
      }
    }
  }

  private func method(at path: String) -> Result<GRPCMethod, GRPCStatus> {
    if let lastMethod, lastMethod.path == path { return .success(lastMethod.method) }
    let found: Result<GRPCMethod, GRPCStatus> = services.method(at: path)
    if case .success(let method) = found { lastMethod = (path, method) }
    return found
  }

  func received(data: UnsafeBufferPointer<UInt8>, stream: Int32) {
    guard let call = streams[stream], call.status == nil else { return }
    count(data.count, of: call)
    guard call.plain == nil else { return receivePlainBody(data, of: call) }
    call.reader.append(data)
    if let refusal = share.refusal(ofBytes: call.requestBytes) { return finish(call, refusal) }
    do {
      while let (message, wireBytes) = try call.reader.take(limit: limits.messageBytes) {
        // The next message of the stream gets a timer of its own.
        if call.isStreaming { call.endPatience() }
        count(message.count - wireBytes, of: call)
        try take(message, call)
      }
    } catch {
      finish(call, error)
    }
    // On a streaming call, an incomplete message needs the timer as well.
    if call.isStreaming, !call.reader.isEmpty, call.patience == nil { setPatience(of: call) }
  }

  /// Discards the buffered request of a call that has ended, and frees its share of the limits.
  private func dropRequest(of call: GRPCStream) { share.add(-call.dropRequest()) }

  private func count(_ bytes: Int, of call: GRPCStream) {
    call.requestBytes += bytes
    share.add(bytes)
  }

  private func take(_ message: [UInt8], _ call: GRPCStream) throws(GRPCStatus) {
    if let requests = call.requests {
      count(-message.count, of: call)
      if !requests.offer(message) {
        throw GRPCStatus(.resourceExhausted, "too many requests are pending on the stream")
      }
    } else if call.unaryRequest == nil {
      call.unaryRequest = message
    } else {
      throw GRPCStatus(.internalError, "a unary call must have exactly one request")
    }
  }

  func ended(stream: Int32) {
    guard let call: GRPCStream = streams[stream] else { return }
    call.hasEnded = true
    guard call.status == nil else { return }
    call.requests?.finish()
    call.endPatience()
    guard call.plain == nil else { return startPlainRequest(call) }
    let cut = GRPCStatus(.internalError, "the request ended in the middle of a message")
    guard call.reader.isEmpty else { return finish(call, cut) }
    guard case .unary(let body, let place, let shortcut) = call.method else { return }
    guard let request = call.unaryRequest else { return finish(call, cut) }
    let isLight = place == .onEventLoop && request.count <= limits.lightRequestBytes
    // The task owns the request while it runs.
    call.unaryRequest = nil
    let head: GRPCCall = GRPCCall(
      path: call.path, metadata: call.metadata, peer: peer, over: client)
    let unary: UnaryCall = UnaryCall(
      stream: stream, head: head, request: request, body: body, isLight: isLight)
    run(unary, on: call, shortcut: shortcut)
  }

  /// Tells `pings` that a frame has left. If the response is complete before the request is, also
  /// resets the stream, so that the client stops sending (RFC 9113, section 8.1).
  func sentFrame(stream: Int32, endsStream: Bool) {
    pings.sentFrame()
    guard endsStream, let call = streams[stream], !call.hasEnded else { return }
    session?.reset(stream: stream, error: NGHTTP2_NO_ERROR)
  }

  func closed(stream: Int32) {
    guard let call = streams.remove(id: stream) else { return }
    dropRequest(of: call)
    call.end(GRPCStatus(.cancelled, "the client disconnected"))
  }

  func provide(stream: Int32, capacity: Int) -> HTTP2Provided {
    guard let call = streams[stream] else { return .wait }
    let count: Int = min(capacity, call.outputBytes)
    if count == call.outputBytes, let status = call.status {
      return call.plain == nil ? .last(count, trailers: GRPCFields.trailers(status)) : .end(count)
    }
    if count == 0 {
      call.isDeferred = true
      return .wait
    }
    return .bytes(count)
  }

  func move(count: Int, of stream: Int32, to output: inout ByteBuffer) -> Bool {
    guard let call: GRPCStream = streams[stream] else { return false }
    call.move(count: count, to: &output)
    if call.outputBytes < limits.streamBufferBytes { call.resumeWriters() }
    return true
  }

  // MARK: - Calls

  /// Sends what the call has appended to its output.
  func respond(_ call: GRPCStream) {
    if !call.hasSentHeaders {
      call.hasSentHeaders = true
      session?.respond(stream: call.id, headers: GRPCFields.head, withData: true)
    }
    wake(call)
  }

  func finish(_ call: GRPCStream, _ status: GRPCStatus) {
    guard call.status == nil else { return }
    dropRequest(of: call)
    call.status = status
    call.end(status)
    if call.plain != nil {
      endPlainResponse(call, status: status)
    } else if call.hasSentHeaders {
      wake(call)
    } else {
      call.hasSentHeaders = true
      session?.respond(
        stream: call.id, headers: GRPCFields.head(endingWith: status), withData: false)
      scheduleFlush()
    }
  }

  func wake(_ call: GRPCStream) {
    if call.isDeferred {
      call.isDeferred = false
      session?.resume(stream: call.id)
    }
    scheduleFlush()
  }
}
