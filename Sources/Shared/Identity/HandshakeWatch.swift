import NIOCore
import NIOSSL
import NIOTLS
import SwiftASN1
import X509

/// The event that follows a handshake, before any data: the other side's certificate, if it has shown one.
public struct SecuredConnection: Sendable {
  public var peer: PeerCertificate?
}

/// A handler behind the one for TLS. It checks the other side's certificate once the handshake is
/// complete, and closes a connection whose handshake takes too long.
final class HandshakeWatch: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  /// Time after a handshake in which a server refuses a certificate, if it does.
  private static let atOnce = TimeAmount.seconds(1)

  private let check: CertificateCheck
  /// Nil for a connection to a server, which this side has chosen.
  private let limits: HandshakeLimits?
  private let open: OpenConnections?
  private let secured: EventLoopPromise<Void>?
  private let lost: @Sendable (TLSFailure) -> Void
  private var patience: Scheduled<Void>?
  private var address: SocketAddress?
  private var isOpen = true
  private var isAccepted = false
  private var hasRead = false
  private var acceptedAt = NIODeadline.now()

  init(
    check: CertificateCheck, limits: HandshakeLimits?, open: OpenConnections? = nil,
    secured: EventLoopPromise<Void>? = nil,
    lost: @escaping @Sendable (TLSFailure) -> Void = { _ in }
  ) {
    self.open = open
    (self.check, self.limits, self.secured, self.lost) = (check, limits, secured, lost)
  }

  func handlerAdded(context: ChannelHandlerContext) {
    address = context.remoteAddress
    let (channel, secured) = (context.channel, secured)
    patience = context.eventLoop.scheduleTask(in: .seconds(HandshakeLimits.seconds)) {
      secured?.fail(TLSFailure("there was no answer in time"))
      channel.close(promise: nil)
    }
  }

  func handlerRemoved(context: ChannelHandlerContext) { end() }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    guard case .handshakeCompleted = event as? TLSUserEvent else {
      return context.fireUserInboundEventTriggered(event)
    }
    defer { end() }
    do {
      let shown = try context.pipeline.syncOperations.nioSSL_peerCertificate()
      let certificate = try shown.map { try Certificate(derEncoded: $0.toDERBytes()) }
      let peer = try certificate.map(check.accept)
      if let certificate { open?.add(context.channel, showing: certificate) }
      (isAccepted, acceptedAt) = (true, .now())
      secured?.succeed()
      context.fireUserInboundEventTriggered(event)
      context.fireUserInboundEventTriggered(SecuredConnection(peer: peer))
    } catch {
      secured?.fail(error)
      context.close(promise: nil)
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    // Data may follow a refused certificate before the connection is closed.
    hasRead = true
    if isAccepted { context.fireChannelRead(data) }
  }

  func channelInactive(context: ChannelHandlerContext) {
    end()
    // The alert that says why may be lost with the connection.
    if isAccepted, !hasRead, .now() - acceptedAt < HandshakeWatch.atOnce { lost(.closedAtOnce) }
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    if isOpen {
      let shown = try? context.pipeline.syncOperations.nioSSL_peerCertificate()
      let certificate = shown.flatMap { try? Certificate(derEncoded: $0.toDERBytes()) }
      secured?.fail(TLSFailure(error, showing: certificate))
    } else if let refusal = TLSFailure(refusal: error) {
      lost(refusal)
    }
    context.fireErrorCaught(error)
  }

  /// Ends the limits of the handshake, once.
  private func end() {
    guard isOpen else { return }
    isOpen = false
    patience?.cancel()
    limits?.end(from: address)
    // Nothing happens if the result is known already.
    if !isAccepted { secured?.fail(TLSFailure("the other side has closed the connection")) }
  }
}
