import Foundation
import NIOConcurrencyHelpers
import NIOCore

/// The state of the TCP connection beneath a gRPC client, which gRPC itself does not expose.
final class SocketState: Sendable {
  private struct State {
    var channel: (any Channel)?
    var isUsable: Bool = true
    var hasConnected: Bool = false
    var receivedBytes: Int = 0
    var tlsFailure: String?
    /// Closes the connection once its calls have ended.
    var shutDownGracefully: (@Sendable () -> Void)?
  }

  /// Time that a request has to start its call on a connection that was retired after it was chosen.
  private static let retirementDelay: TimeAmount = .seconds(1)

  /// Reports a channel's traffic. It follows the TLS handler, so a handshake does not count.
  private final class Observer: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let socket: SocketState
    private var pings: PingBudget = PingBudget()

    init(socket: SocketState) { self.socket = socket }

    func channelActive(context: ChannelHandlerContext) {
      socket.state.withLockedValue { $0.hasConnected = true }
      context.fireChannelActive()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      let bytes: ByteBuffer = unwrapInboundIn(data)
      socket.state.withLockedValue { $0.receivedBytes += bytes.readableBytes }
      if pings.receive(bytes, at: .now()) { socket.retire(on: context.eventLoop) }
      context.fireChannelRead(data)
    }
  }

  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(State())
  private let closure: (stream: AsyncStream<Void>, continuation: AsyncStream<Void>.Continuation) =
    AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))

  /// False once the connection has closed or is draining.
  var isUsable: Bool { state.withLockedValue { $0.isUsable } }
  var receivedBytes: Int { state.withLockedValue { $0.receivedBytes } }
  /// The reason why TLS failed; nil if it has not.
  var tlsFailure: String? { state.withLockedValue { $0.tlsFailure } }

  /// Observes a channel that is about to connect. Must be called on the channel's event loop.
  ///
  /// Any channel after the first is gRPC redialing an address that may be outdated, and is closed.
  func attach(to channel: any Channel) throws {
    let isFirst: Bool = state.withLockedValue { state in
      state.isUsable = state.isUsable && state.channel == nil
      if state.isUsable { state.channel = channel }
      return state.isUsable
    }
    guard isFirst else {
      // This runs once the connect has begun, so gRPC sees an ordinary failed attempt.
      return channel.eventLoop.execute { channel.close(promise: nil) }
    }
    try channel.pipeline.syncOperations.addHandler(Observer(socket: self), position: .first)
    channel.closeFuture.whenComplete { _ in self.close() }
  }

  func markUnusable() { state.withLockedValue { $0.isUsable = false } }

  /// Sets the action that ends a connection whose `PingBudget` is exhausted.
  func onRetirement(_ shutDown: @escaping @Sendable () -> Void) {
    state.withLockedValue { $0.shutDownGracefully = shutDown }
  }

  private func retire(on loop: any EventLoop) {
    markUnusable()
    guard let shutDown = state.withLockedValue({ $0.shutDownGracefully.take() }) else { return }
    loop.scheduleTask(in: SocketState.retirementDelay, shutDown)
  }

  /// Closes the connection or aborts the attempt to connect, without waiting.
  func close() {
    let channel: (any Channel)? = state.withLockedValue { state in
      state.isUsable = false
      state.shutDownGracefully = nil
      return state.channel.take()
    }
    channel?.close(promise: nil)
    closure.continuation.finish()
  }

  /// Returns once the connection is closed. Only one task may call this.
  func waitUntilClosed() async {
    for await _ in closure.stream {}
  }

  /// - Parameter ownExpiry: the expiry of this client's certificate.
  func noteTLSFailure(_ error: any Error, ownExpiry: Date?) {
    state.withLockedValue { state in
      // Without a TCP connection the handshake fails too, but TLS is not the cause.
      guard state.hasConnected, state.tlsFailure == nil else { return }
      state.tlsFailure = "\(error)"
      if let ownExpiry, ownExpiry < Date() {
        state.tlsFailure = "this client's certificate expired on \(ownExpiry.formatted(.iso8601))"
      }
    }
  }
}
