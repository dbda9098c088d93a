import Identity
import NIOCore
import NIOHTTP1
import NIOHTTP2
import NIOPosix

/// Shares a few HTTP/2 connections among many long-lived GET requests to one `https` server.
package actor StreamPool {
  private struct Connection {
    let multiplexer: EventLoopFuture<NIOHTTP2Handler.StreamMultiplexer>
    /// Completing this closes the connection.
    let end: EventLoopPromise<Void>
    var streams: Int = 0
  }

  /// The least that a server should allow (RFC 9113, 6.5.2). Further streams get another connection.
  private static let streamsPerConnection: Int = 100

  private let client: OutboundClient
  private var connections: [Int: Connection] = [:]
  private var lastID: Int = 0

  /// - Parameter client: supplies the TLS settings, the proxy and the timeout for a silent connection.
  package init(like client: OutboundClient) {
    var client: OutboundClient = client
    client.tls.applicationProtocols = ["h2"]
    self.client = client
  }

  /// Sends a request, and returns the response's status when it ends.
  ///
  /// - Parameter activity: called when a successful response begins, and for each part of its body.
  package func listen(to request: OutboundRequest, activity: @escaping @Sendable () -> Void)
    async throws -> Int
  {
    let exchange: Exchange = try client.exchange(for: request)
    let (id, connection): (Int, Connection) = try acquire(for: exchange)
    defer { release(id) }
    let status: EventLoopPromise<Int> = connection.multiplexer.eventLoop.makePromise()
    connection.multiplexer.flatMap { multiplexer in
      multiplexer.createStreamChannel { stream in
        stream.eventLoop.makeCompletedFuture {
          try stream.pipeline.syncOperations.addHandler(
            HTTP2FramePayloadToHTTP1ClientCodec(httpProtocol: .https))
          try stream.pipeline.syncOperations.addHandler(
            ActivityReader(status: status, activity: activity))
        }
      }
    }.flatMap { (stream: any Channel) -> EventLoopFuture<Void> in
      status.futureResult.whenComplete { _ in stream.close(promise: nil) }
      stream.write(HTTPClientRequestPart.head(exchange.head), promise: nil)
      return stream.writeAndFlush(HTTPClientRequestPart.end(nil))
    }.cascadeFailure(to: status)
    return try await withTaskCancellationHandler {
      try await status.futureResult.get()
    } onCancel: {
      status.fail(CancellationError())
    }
  }

  private func acquire(for exchange: Exchange) throws -> (Int, Connection) {
    let free: Int? = connections.filter { $0.value.streams < Self.streamsPerConnection }.keys.min()
    if free == nil { lastID += 1 }
    let id: Int = free ?? lastID
    var connection: Connection = try connections[id] ?? connect(for: exchange)
    connection.streams += 1
    connections[id] = connection
    return (id, connection)
  }

  /// A connection that fails ends all its streams, and so leaves the pool here, too.
  private func release(_ id: Int) {
    connections[id]?.streams -= 1
    if connections[id]?.streams == 0 { connections.removeValue(forKey: id)?.end.succeed() }
  }

  private func connect(for exchange: Exchange) throws -> Connection {
    var exchange: Exchange = exchange
    exchange.identity = try client.loadIdentity()
    let timeout = TimeAmount(client.timeout)
    let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    let end: EventLoopPromise<Void> = loop.makePromise()
    let timer: Scheduled<Void> = loop.scheduleTask(in: timeout) { end.succeed() }
    // The handlers must be in place before the event loop reads the server's first frame.
    let multiplexer: EventLoopFuture<NIOHTTP2Handler.StreamMultiplexer> = loop.flatSubmit {
      [exchange] in
      exchange.connect(until: end, timeout: timeout).flatMapThrowing { channel in
        timer.cancel()
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        let multiplexer: NIOHTTP2Handler.StreamMultiplexer = try pipeline.configureHTTP2Pipeline(
          mode: .client, connectionConfiguration: .init(), streamConfiguration: .init()
        ) { $0.close() }
        try pipeline.addHandler(IdleStateHandler(readTimeout: timeout))
        try pipeline.addHandler(ConnectionProbe())
        return multiplexer
      }
    }
    return Connection(multiplexer: multiplexer, end: end)
  }
}

/// Reports the parts of a response without keeping them.
private final class ActivityReader: ChannelInboundHandler {
  typealias InboundIn = HTTPClientResponsePart

  private let status: EventLoopPromise<Int>
  private let activity: @Sendable () -> Void
  private var isRefused: Bool = false

  init(status: EventLoopPromise<Int>, activity: @escaping @Sendable () -> Void) {
    self.status = status
    self.activity = activity
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    switch Self.unwrapInboundIn(data) {
    case .head(let head) where head.status != .ok:
      isRefused = true
      status.succeed(Int(head.status.code))
    case .head, .body: if !isRefused { activity() }
    case .end: status.succeed(200)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { status.fail(error) }

  func handlerRemoved(context: ChannelHandlerContext) {
    status.fail(OutboundFailure(.connection, "the connection was closed"))
  }
}

/// Pings a silent connection, and closes it if it stays silent or if the server is going away.
private final class ConnectionProbe: ChannelInboundHandler {
  typealias InboundIn = HTTP2Frame
  typealias OutboundOut = HTTP2Frame

  private var awaitsResponse: Bool = false

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    awaitsResponse = false
    if case .goAway = Self.unwrapInboundIn(data).payload { context.close(promise: nil) }
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard event is IdleStateHandler.IdleStateEvent else { return }
    guard !exchange(&awaitsResponse, with: true) else { return context.close(promise: nil) }
    let ping = HTTP2Frame(streamID: .rootStream, payload: .ping(HTTP2PingData(), ack: false))
    context.writeAndFlush(Self.wrapOutboundOut(ping), promise: nil)
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if !(error is NIOHTTP2Errors.StreamError) { context.close(promise: nil) }
  }
}
