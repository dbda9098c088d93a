import Identity
import NIOCore
package import NIOHTTP1
import NIOWebSocket

/// The functions that serve WebSockets (RFC 6455) on the port of the gRPC services.
package struct WebSocketService: Sendable {
  /// The function that serves one socket, which closes when the function returns. It gets the
  /// request that opened the socket, the client's messages, and a function that sends a message and
  /// waits until it has left.
  package typealias Body =
    @Sendable (
      HTTPRequest, AsyncStream<[UInt8]>, @escaping @Sendable ([UInt8]) async throws -> Void
    ) async -> Void

  /// Returns header fields for the response that opens the socket; nil if the path has no
  /// WebSocket.
  var accept: @Sendable (HTTPRequest) -> HTTPHeaders?
  var body: Body

  package init(
    accept: @escaping @Sendable (HTTPRequest) -> HTTPHeaders?, body: @escaping Body
  ) {
    (self.accept, self.body) = (accept, body)
  }
}

/// The channel handler of one WebSocket, which sends its messages as text. All state belongs to the
/// connection's event loop.
final class WebSocketConnection: ChannelInboundHandler {
  typealias InboundIn = WebSocketFrame
  typealias OutboundOut = WebSocketFrame

  private let request: HTTPRequest
  private let service: WebSocketService
  private let requests: RequestQueue
  private let messageBytes: Int
  private var message = ByteBuffer()
  private var task: Task<Void, Never>?

  init(_ request: HTTPRequest, _ service: WebSocketService, limits: GRPCLimits) {
    self.request = request
    self.service = service
    requests = RequestQueue(limits: limits)
    messageBytes = limits.webSocketMessageBytes
  }

  func handlerAdded(context: ChannelHandlerContext) {
    let channel = context.channel
    let client = ClientConnection(channel)
    task = Task { [request, service, requests] in
      await service.body(request, requests.stream) { bytes in
        let frame = WebSocketFrame(fin: true, opcode: .text, data: ByteBuffer(bytes: bytes))
        try await client.write { continuation in
          channel.writeAndFlush(frame).whenComplete { continuation.resume(with: $0) }
        }
      }
      client.perform { WebSocketConnection.close(channel, .normalClosure) }
    }
  }

  private static func close(_ channel: any Channel, _ code: WebSocketErrorCode) {
    var data = ByteBuffer()
    data.write(webSocketErrorCode: code)
    channel.writeAndFlush(WebSocketFrame(fin: true, opcode: .connectionClose, data: data))
      .whenComplete { _ in channel.close(promise: nil) }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame = unwrapInboundIn(data)
    switch frame.opcode {
    case .text, .binary, .continuation:
      var part = frame.unmaskedData
      guard message.readableBytes + part.readableBytes <= messageBytes else {
        return WebSocketConnection.close(context.channel, .messageTooLarge)
      }
      message.writeBuffer(&part)
      guard frame.fin else { return }
      let whole = Array(message.readableBytesView)
      message.clear()
      if !requests.offer(whole) {
        WebSocketConnection.close(context.channel, .policyViolation)
      }
    case .ping:
      context.writeAndFlush(
        wrapOutboundOut(WebSocketFrame(fin: true, opcode: .pong, data: frame.unmaskedData)),
        promise: nil)
    case .connectionClose:
      // The answer repeats the status code of the client (RFC 6455, section 5.5.1).
      let channel = context.channel
      channel.writeAndFlush(
        WebSocketFrame(fin: true, opcode: .connectionClose, data: frame.unmaskedData)
      ).whenComplete { _ in channel.close(promise: nil) }
    default: break
    }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if event is DrainEvent { WebSocketConnection.close(context.channel, .goingAway) }
    context.fireUserInboundEventTriggered(event)
  }

  func channelInactive(context: ChannelHandlerContext) {
    requests.finish()
    task?.cancel()
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    context.close(promise: nil)
  }
}

extension HTTP1Connection {
  /// Adds the handlers of an HTTP/1.1 connection. If a client asks for a WebSocket that `service`
  /// accepts, a `WebSocketConnection` replaces them.
  static func add(
    to context: ChannelHandlerContext, answering http: @escaping HTTPHandler,
    _ service: WebSocketService?, limits: GRPCLimits, budget: RequestBudget, peer: PeerCertificate?
  ) throws {
    let connection = HTTP1Connection(
      handler: http, limits: limits, budget: budget, peer: peer)
    let bound = NIOLoopBound(connection, eventLoop: context.eventLoop)
    let upgrader = service.map { service in
      NIOWebSocketServerUpgrader(
        maxFrameSize: limits.webSocketMessageBytes,
        shouldUpgrade: { channel, head in
          channel.eventLoop.makeSucceededFuture(
            service.accept(HTTPRequest(head, from: peer, over: ClientConnection(channel))))
        },
        upgradePipelineHandler: { channel, head in
          channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(
              WebSocketConnection(
                HTTPRequest(head, from: peer, over: ClientConnection(channel)), service,
                limits: limits))
          }
        })
    }
    let upgrade: NIOHTTPServerUpgradeConfiguration? = upgrader.map { upgrader in
      (
        upgraders: [upgrader],
        completionHandler: { context in
          context.pipeline.syncOperations.removeHandler(bound.value, promise: nil)
        }
      )
    }
    try context.pipeline.syncOperations.configureHTTPServerPipeline(
      withPipeliningAssistance: true, withServerUpgrade: upgrade, withErrorHandling: true)
    try context.pipeline.syncOperations.addHandler(connection)
  }
}
