import Foundation
import Identity
import NIOCore
import NIOHTTP1
import NIOPosix

/// A request on its own connection: connect, tunnel through the proxy, start TLS, send.
struct Exchange: Sendable {
  let request: OutboundRequest
  let target: Origin
  let proxy: Proxy?
  /// Nil for `http`.
  var identity: TLSIdentity?
  let maxResponseBytes: Int

  /// Starts the exchange. Completing `result` early, as a timeout does, closes the connection.
  func start(result: EventLoopPromise<OutboundResponse>, timeout: TimeAmount) {
    connect(until: result, timeout: timeout).flatMap { send(over: $0) }.cascade(to: result)
  }

  /// Returns a connection to the target, which is closed when `result` completes.
  func connect(until result: EventLoopPromise<some Sendable>, timeout: TimeAmount)
    -> EventLoopFuture<any Channel>
  {
    let peer: Origin = proxy?.origin ?? target
    return ClientBootstrap(group: result.futureResult.eventLoop)
      .connectTimeout(timeout)
      .connect(host: peer.host, port: peer.port)
      .flatMapErrorThrowing { throw connectionFailure($0) }
      .flatMap { (channel: any Channel) -> EventLoopFuture<any Channel> in
        result.futureResult.whenComplete { _ in channel.close(promise: nil) }
        return tunnel(through: channel).flatMap { secure(channel, result: result) }.map { channel }
      }
  }

  /// Describes a timeout, which names the proxy because it may be the cause.
  func timeoutFailure(after timeout: Duration) -> OutboundFailure {
    let route: String = proxy.map { " through \(name(of: $0))" } ?? ""
    return OutboundFailure(.timeout, "no complete response within \(timeout)\(route)")
  }

  private func tunnel(through channel: any Channel) -> EventLoopFuture<Void> {
    guard let proxy, target.usesTLS else { return channel.eventLoop.makeSucceededVoidFuture() }
    var head = HTTPRequestHead(version: .http1_1, method: .CONNECT, uri: target.hostAndPort)
    head.headers.add(name: "Host", value: target.hostAndPort)
    if let credentials = proxy.authorization {
      head.headers.add(name: "Proxy-Authorization", value: credentials)
    }
    return roundTrip(head: head, body: nil, needsOnlyStatus: true, over: channel)
      .flatMapErrorThrowing { error in
        throw OutboundFailure(.proxy, "\(name(of: proxy)) failed: \(error)")
      }
      .flatMapThrowing { response in
        guard !(200..<300).contains(response.status) else { return }
        let hint: String = response.status == 407 ? "check its credentials" : "see also no_proxy"
        throw OutboundFailure(
          .proxy, "\(name(of: proxy)) responded to CONNECT with \(response.status); \(hint)")
      }
  }

  private func secure(
    _ channel: any Channel, result: EventLoopPromise<some Sendable>
  ) -> EventLoopFuture<Void> {
    guard let identity else { return channel.eventLoop.makeSucceededVoidFuture() }
    let failure: @Sendable (any Error) -> OutboundFailure = { error in
      OutboundFailure(.tls, "the TLS handshake failed: \(error)")
    }
    // With TLS 1.3, a server rejects a client's certificate only after the handshake.
    let sendsCertificate: Bool = !identity.settings.certificateFile.isEmpty
    return channel.eventLoop
      .makeCompletedFuture {
        guard channel.isActive else { throw ChannelError.ioOnClosedChannel }
        return try identity.secure(
          connecting: channel, to: target.host,
          lost: { if sendsCertificate { result.fail(failure($0)) } })
      }
      .flatMap { $0 }
      .flatMapErrorThrowing { throw failure($0) }
  }

  var head: HTTPRequestHead {
    let path: String = request.url.path(percentEncoded: true)
    var head = HTTPRequestHead(
      version: .http1_1, method: HTTPMethod(rawValue: request.method),
      uri: (path.isEmpty ? "/" : path)
        + (request.url.query(percentEncoded: true).map { "?" + $0 } ?? ""),
      headers: HTTPHeaders(request.headers))
    let defaults: [(String, String)] = [
      ("Host", target.authority), ("User-Agent", "configsync"), ("Accept-Encoding", "identity"),
    ]
    for (name, value) in defaults where !head.headers.contains(name: name) {
      head.headers.add(name: name, value: value)
    }
    if request.body != nil || [.POST, .PUT, .PATCH].contains(head.method) {
      head.headers.replaceOrAdd(name: "Content-Length", value: "\(request.body?.count ?? 0)")
    }
    if let proxy, !target.usesTLS {
      head.uri = "http://" + target.authority + head.uri
      if let credentials = proxy.authorization {
        head.headers.add(name: "Proxy-Authorization", value: credentials)
      }
    }
    return head
  }

  private func send(over channel: any Channel) -> EventLoopFuture<OutboundResponse> {
    roundTrip(
      head: head, body: request.body, needsOnlyStatus: request.needsOnlyStatus, over: channel)
  }

  /// Sends a request with handlers that are removed again after its response.
  private func roundTrip(
    head: HTTPRequestHead, body: Data?, needsOnlyStatus: Bool, over channel: any Channel
  ) -> EventLoopFuture<OutboundResponse> {
    let promise = channel.eventLoop.makePromise(of: OutboundResponse.self)
    let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
    let handlers: [any RemovableChannelHandler] = [
      HTTPRequestEncoder(),
      ByteToMessageHandler(HTTPResponseDecoder(leftOverBytesStrategy: .dropBytes)),
      ResponseReader(
        promise: promise, maxBytes: maxResponseBytes, needsOnlyStatus: needsOnlyStatus),
    ]
    do {
      guard channel.isActive else { throw ChannelError.ioOnClosedChannel }
      try pipeline.addHandlers(handlers)
    } catch {
      promise.fail(OutboundFailure(.connection, "the connection was closed"))
      return promise.futureResult
    }
    channel.write(HTTPClientRequestPart.head(head), promise: nil)
    if let body {
      channel.write(HTTPClientRequestPart.body(.byteBuffer(ByteBuffer(bytes: body))), promise: nil)
    }
    channel.writeAndFlush(HTTPClientRequestPart.end(nil), promise: nil)
    return promise.futureResult.assumeIsolated()
      .flatMap { (response: OutboundResponse) -> EventLoopFuture<OutboundResponse> in
        EventLoopFuture.andAllComplete(
          handlers.reversed().map { pipeline.removeHandler($0) }, on: channel.eventLoop
        ).map { response }
      }
      .nonisolated()
  }

  private func name(of proxy: Proxy) -> String {
    "the proxy \(proxy.origin.hostAndPort) (from \(proxy.variable))"
  }

  private func connectionFailure(_ error: any Error) -> OutboundFailure {
    var cause: any Error = error
    var reason: String = "the connection failed"
    if let attempts = error as? NIOConnectionError {
      cause = attempts.connectionErrors.first?.error ?? error
      if attempts.connectionErrors.isEmpty { reason = "the host name can't be resolved" }
    }
    if let cause = cause as? IOError {
      reason = String(cString: strerror(cause.errnoCode)).lowercased()
    }
    if case .connectTimeout = cause as? ChannelError { reason = "connecting timed out" }
    guard let proxy else { return OutboundFailure(.connection, reason) }
    return OutboundFailure(.proxy, "\(name(of: proxy)) is unreachable: \(reason)")
  }
}
