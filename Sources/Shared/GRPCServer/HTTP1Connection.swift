import Identity
import NIOCore
import NIOHTTP1
import NIOWebSocket

/// The channel handler of an HTTP/1.1 connection: gives one request at a time to `handler`. All
/// state belongs to the connection's event loop.
final class HTTP1Connection: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = HTTPServerRequestPart
  typealias OutboundOut = HTTPServerResponsePart

  private let handler: HTTPHandler
  private let limits: GRPCLimits
  private let peer: PeerCertificate?
  private var client: ClientConnection?
  /// Bytes of the request body that is arriving or being answered.
  private var share: RequestShare
  private var head: HTTPRequestHead?
  private var body: [UInt8] = []
  private var context: ChannelHandlerContext?
  private var task: Task<Void, Never>?
  /// The head of the request that is being answered.
  private var answering: HTTPRequestHead?
  private var started = 0
  private var writers: [CheckedContinuation<Void, any Error>] = []
  /// The timer that closes the connection if no complete request arrives in time.
  private var patience: Scheduled<Void>?
  private var isGoingAway = false

  init(
    handler: @escaping HTTPHandler, limits: GRPCLimits, budget: RequestBudget,
    peer: PeerCertificate? = nil
  ) {
    self.peer = peer
    share = RequestShare(of: budget, limits: limits)
    self.handler = handler
    self.limits = limits
  }

  func handlerAdded(context: ChannelHandlerContext) {
    self.context = context
    client = ClientConnection(context.channel)
    expectRequest(within: limits.requestSeconds)
  }

  private func expectRequest(within seconds: Int64) {
    guard let context else { return }
    let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
    patience?.cancel()
    patience = context.eventLoop.scheduleTask(in: .seconds(seconds)) {
      bound.value.context?.close(promise: nil)
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch unwrapInboundIn(data) {
    case .head(let head):
      self.head = head
      body = []
      expectRequest(within: limits.requestSeconds)
      if HTTP1Connection.waitsForConsent(head) { answerConsent(context) }
    case .body(let part):
      guard head != nil else { return }
      guard body.count + part.readableBytes <= limits.messageBytes else {
        return refuse(.payloadTooLarge)
      }
      share.add(part.readableBytes)
      if share.refusal(ofBytes: body.count + part.readableBytes) != nil {
        return refuse(.tooManyRequests)
      }
      body += part.readableBytesView
    case .end:
      guard let head else { return }
      self.head = nil
      patience?.cancel()
      start(head, body)
      body = []
    }
  }

  /// Returns true if the client sends the body only after a "100 Continue" (RFC 9110, section
  /// 10.1.1).
  private static func waitsForConsent(_ head: HTTPRequestHead) -> Bool {
    head.version == .http1_1
      && head.headers[canonicalForm: "expect"].contains { $0.lowercased() == "100-continue" }
  }

  private func answerConsent(_ context: ChannelHandlerContext) {
    context.writeAndFlush(
      wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))), promise: nil)
  }

  private func refuse(_ status: HTTPResponseStatus) {
    head = nil
    body = []
    share.giveBack()
    guard let context else { return }
    let headers: HTTPHeaders = ["content-length": "0", "connection": "close"]
    context.write(
      wrapOutboundOut(
        .head(HTTPResponseHead(version: .http1_1, status: status, headers: headers))),
      promise: nil)
    let channel = context.channel
    context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in
      channel.close(promise: nil)
    }
  }

  private func start(_ head: HTTPRequestHead, _ body: [UInt8]) {
    guard let loop = context?.eventLoop, let client else { return }
    let bound = NIOLoopBound(self, eventLoop: loop)
    let request = HTTPRequest(
      head, body: body, from: peer, over: client)
    let writer = HTTPResponseWriter { parts in
      try await client.write { bound.value.write(parts, $0) }
    }
    answering = head
    started += 1
    let number = started
    task = Task { [handler] in
      await handler(request, writer)
      client.perform { bound.value.handlerReturned(number) }
    }
  }

  /// Closes the connection if the handler has returned without completing its response.
  private func handlerReturned(_ number: Int) {
    if answering != nil, started == number { context?.close(promise: nil) }
  }

  private func write(
    _ parts: [HTTPResponseWriter.Part], _ continuation: CheckedContinuation<Void, any Error>
  ) {
    guard let context, let request = answering else {
      return continuation.resume(throwing: GRPCStatus(.cancelled, "the client disconnected"))
    }
    for part in parts { write(part: part, answering: request, to: context) }
    // If the write has closed the connection, nothing would resume a writer that waits.
    if context.channel.isWritable || self.context == nil {
      continuation.resume()
    } else {
      writers.append(continuation)
    }
  }

  private func write(
    part: HTTPResponseWriter.Part, answering request: HTTPRequestHead,
    to context: ChannelHandlerContext
  ) {
    switch part {
    case .head(let status, let headers):
      var head = HTTPResponseHead(version: request.version, status: status, headers: headers)
      if closes(after: request) { head.headers.replaceOrAdd(name: "connection", value: "close") }
      context.write(wrapOutboundOut(.head(head)), promise: nil)
    // A response to HEAD has a length but no body (RFC 9110, section 9.3.2).
    case .body where request.method == .HEAD: break
    case .body(let bytes):
      context.writeAndFlush(
        wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: bytes)))), promise: nil)
    case .end:
      // This comes before the write, because the write may let the next request in.
      task = nil
      answering = nil
      share.giveBack()
      expectRequest(within: limits.idleSeconds)
      let channel = context.channel
      let closes = closes(after: request)
      context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { _ in
        if closes { channel.close(promise: nil) }
      }
    }
  }

  /// Returns true if the connection closes after this response. NIO's decoder reads nothing more
  /// after a request for an upgrade or with CONNECT.
  private func closes(after request: HTTPRequestHead) -> Bool {
    isGoingAway || !request.isKeepAlive || request.headers.contains(name: "upgrade")
      || request.method == .CONNECT
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event is DrainEvent else { return context.fireUserInboundEventTriggered(event) }
    isGoingAway = true
    if answering == nil { context.close(promise: nil) }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    guard context.channel.isWritable else { return }
    let waiting = writers
    writers = []
    for writer in waiting { writer.resume() }
  }

  func handlerRemoved(context: ChannelHandlerContext) {
    patience?.cancel()
    // The context holds this handler. After a change to a WebSocket, no `channelInactive` parts them.
    self.context = nil
  }

  func channelInactive(context: ChannelHandlerContext) {
    self.context = nil
    answering = nil
    share.giveBack()
    patience?.cancel()
    task?.cancel()
    let waiting = writers
    writers = []
    for writer in waiting {
      writer.resume(throwing: GRPCStatus(.cancelled, "the client disconnected"))
    }
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    // If the path has no WebSocket, the request gets a plain HTTP answer (RFC 9110, section 7.8).
    if error is NIOWebSocketUpgradeError { return }
    context.close(promise: nil)
  }
}
