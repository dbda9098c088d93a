import NIOCore

/// Closes a connection that stays unwritable, because its client has stopped reading.
final class StallTimeout: ChannelInboundHandler {
  typealias InboundIn = NIOAny

  private let limit: TimeAmount
  private var timer: Scheduled<Void>?

  init(seconds: Int64) { limit = .seconds(seconds) }

  /// - Parameter seconds: nil for no timeout.
  static func add(to channel: any Channel, seconds: Int64?) throws {
    guard let seconds else { return }
    try channel.pipeline.syncOperations.addHandler(StallTimeout(seconds: seconds), position: .first)
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    timer.take()?.cancel()
    if !context.channel.isWritable {
      // Later handlers, such as that for TLS, would wait to send a last message.
      timer = context.eventLoop.assumeIsolated().scheduleTask(in: limit) {
        context.close(promise: nil)
      }
    }
    context.fireChannelWritabilityChanged()
  }

  func handlerRemoved(context: ChannelHandlerContext) { timer.take()?.cancel() }
}
