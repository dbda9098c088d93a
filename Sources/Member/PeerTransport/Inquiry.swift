package import Cluster
package import Identity
import NIOCore
import NIOPosix
import Raft

/// Cluster id and members, as a member reports them to one that wants to join.
package struct ClusterRoster: Hashable, Sendable {
  package var cluster: UInt64
  package var peers: [Peer]
}

/// Asks the member at `address` for the id and the members of its cluster.
///
/// - Parameter identity: this member's certificate, for an address with TLS.
/// - Throws: the operating system's error, or `InquiryError` if the other side sends no roster
///   within `PeerLimits.inquirySeconds` after it is connected.
package func inquire(
  at address: PeerAddress, as identity: TLSIdentity? = nil
) async throws -> ClusterRoster {
  switch try await ask(.inquiry, at: address, as: identity) {
  case .roster(let roster): return ClusterRoster(cluster: roster.cluster, peers: roster.peers)
  case .refused(let reason): throw InquiryError(address: address, reason: reason)
  default: throw InquiryError(address: address)
  }
}

/// Asks a member about itself; nil without an answer.
package func inquireReport(of peer: Peer, as identity: TLSIdentity?) async -> PeerReport? {
  guard let address = peer.urls.compactMap(PeerAddress.init(url:)).first,
    case .report(let report)? = try? await ask(.reportInquiry, at: address, as: identity)
  else { return nil }
  return report
}

/// Sends a claim to the member at `address`.
func present(
  _ claim: DirectoryClaim, after hello: PeerFrame.Hello, at address: PeerAddress,
  as identity: TLSIdentity?
) async -> ClaimResponse {
  // The link to the same member logs why it is unreachable or refuses this one.
  switch try? await ask(.claim(hello, claim), at: address, as: identity) {
  case .testimony(let testimony): .testimony(testimony)
  default: .unreachable
  }
}

/// Sends a frame on a new connection, and returns the first one that comes back.
private func ask(_ question: PeerFrame, at address: PeerAddress, as identity: TLSIdentity?)
  async throws -> PeerFrame
{
  let group = MultiThreadedEventLoopGroup.singleton
  let answer = group.next().makePromise(of: PeerFrame.self)
  let connecting = address.connect(group: group, as: identity) { channel in
    channel.eventLoop.makeCompletedFuture {
      try channel.pipeline.syncOperations.addHandlers(
        ByteToMessageHandler(PeerFrameDecoder()),
        InquiryHandler(answer, orFail: InquiryError(address: address)))
    }
  }
  connecting.cascadeFailure(to: answer)
  connecting.whenSuccess { channel in
    let timeout = channel.eventLoop.scheduleTask(in: .seconds(PeerLimits.inquirySeconds)) {
      answer.fail(InquiryError(address: address))
    }
    channel.writeAndFlush(ByteBuffer(bytes: question.encoded()), promise: nil)
    answer.futureResult.whenComplete { _ in
      timeout.cancel()
      channel.close(promise: nil)
    }
  }
  return try await withTaskCancellationHandler {
    try await answer.futureResult.get()
  } onCancel: {
    answer.fail(CancellationError())
  }
}

package struct InquiryError: Error, CustomStringConvertible {
  package var address: PeerAddress
  /// Reason that the other side gave.
  package var reason: String?
  package var description: String {
    "\(address) did not report its cluster membership" + (reason.map { ": \($0)" } ?? "")
  }
}

private final class InquiryHandler: ChannelInboundHandler {
  typealias InboundIn = PeerFrame
  private let answer: EventLoopPromise<PeerFrame>
  private let error: InquiryError

  init(_ answer: EventLoopPromise<PeerFrame>, orFail error: InquiryError) {
    self.answer = answer
    self.error = error
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    answer.succeed(unwrapInboundIn(data))
  }

  /// Fails the inquiry if the connection ends without an answer: then the other side is no member.
  func channelInactive(context: ChannelHandlerContext) {
    answer.fail(error)
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    answer.fail(error)
    context.close(promise: nil)
  }
}
