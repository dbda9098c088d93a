import CNGHTTP2
import NIOCore

/// Pings in both directions, which show whether the other side is still there.
extension GRPCConnection {
  /// Pings a client that has been silent for `keepAliveSeconds`. If the client stays silent for
  /// `keepAliveTimeoutSeconds` more, closes the connection.
  func checkLife() {
    guard let context, NIODeadline.now() - heardAt >= .seconds(limits.keepAliveSeconds) else {
      return
    }
    session?.ping()
    flush()
    let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
    let askedAt = NIODeadline.now()
    context.eventLoop.scheduleTask(in: .seconds(limits.keepAliveTimeoutSeconds)) {
      if bound.value.heardAt < askedAt { bound.value.context?.close(promise: nil) }
    }
  }

  func pinged() {
    guard !isGoingAway, pings.isTooMany(at: .now(), hasCalls: !streams.isEmpty) else { return }
    isGoingAway = true
    session?.goAway(NGHTTP2_ENHANCE_YOUR_CALM, "too_many_pings")
    flush()
    context?.close(promise: nil)
  }
}
