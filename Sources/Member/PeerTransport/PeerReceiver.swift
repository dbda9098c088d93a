import BinaryCoding
import Cluster
import Foundation
import Identity
import Logging
import NIOCore
import Raft

/// Counter of the bytes that a connection receives, used on its event loop.
final class ReceivedBytes: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  private var count = 0

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    count += unwrapInboundIn(data).readableBytes
    context.fireChannelRead(data)
  }

  /// Returns the number of bytes received since the last call.
  func take() -> Int {
    defer { count = 0 }
    return count
  }
}

/// Handler of a connection that another member has opened.
final class PeerReceiver: ChannelInboundHandler {
  typealias InboundIn = PeerFrame
  typealias OutboundOut = ByteBuffer

  /// State of the connection, which determines the frames that are allowed next.
  private enum State {
    case expectsHello
    case open(from: MemberID)
    case receivesSnapshot(IncomingSnapshot)
    case closed
  }

  private struct IncomingSnapshot {
    var from: MemberID
    var term: Term
    var mark: SnapshotMark
    var bytesLeft: UInt64
    var crc: UInt32 = 0
    var path: String
    var file: FileHandle
  }

  /// The event that the same member has opened a newer connection for its messages.
  private struct Superseded: Sendable {}

  /// Time after which a connection that has begun no snapshot is known to be for messages.
  private static let purposeDelay: TimeAmount = .seconds(2)

  private let cluster: UInt64
  private let own: MemberID
  private let register: MemberRegister
  private let delegate: any TransportDelegate
  private let logger: Logger
  private let traffic: PeerTraffic
  private let bytes: ReceivedBytes
  /// True if the settings list who may connect.
  private let isListed: Bool
  /// The other member's certificate; nil in clear text.
  private var peer: PeerCertificate?
  private var state = State.expectsHello
  private var adoption: Scheduled<Void>?
  private var patience: Scheduled<Void>?

  /// - Parameter bytes: counter that stands before the frame decoder in the pipeline.
  init(
    cluster: UInt64, own: MemberID, register: MemberRegister, delegate: any TransportDelegate,
    logger: Logger, traffic: PeerTraffic = PeerTraffic(), bytes: ReceivedBytes = ReceivedBytes(),
    isListed: Bool = false
  ) {
    self.isListed = isListed
    self.traffic = traffic
    self.bytes = bytes
    self.cluster = cluster
    self.own = own
    self.register = register
    self.delegate = delegate
    self.logger = logger
  }

  func channelActive(context: ChannelHandlerContext) {
    let channel = context.channel
    patience = context.eventLoop.scheduleTask(in: .seconds(PeerLimits.greetingSeconds)) {
      channel.close(promise: nil)
    }
    context.fireChannelActive()
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if let secured = event as? SecuredConnection { peer = secured.peer }
    if event is Superseded, case .open = state { return context.close(promise: nil) }
    context.fireUserInboundEventTriggered(event)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    do {
      try receive(unwrapInboundIn(data), context: context)
    } catch {
      errorCaught(context: context, error: error)
    }
  }

  private func receive(_ frame: PeerFrame, context: ChannelHandlerContext) throws {
    patience?.cancel()
    if case .open(let from) = state { traffic.received(bytes.take(), from: from) }
    switch (state, frame) {
    case (.expectsHello, .hello(let hello)): greet(hello, context: context)
    case (.expectsHello, .claim(let hello, let claim)):
      witness(claim, after: hello, context: context)
    case (.expectsHello, .reportInquiry), (.expectsHello, .featureInquiry):
      reply(.report(delegate.selfReport()), context: context)
    case (.expectsHello, .inquiry):
      let roster = PeerFrame.Roster(cluster: cluster, peers: delegate.roster())
      reply(.roster(roster), context: context)
    // If the other member was removed after it had connected, its frame is ignored, and that member
    // is told of the removal.
    case (.open(let from), _) where register.isRemoved(from):
      refuseRemoved(from, context: context)
    case (.open(let from), .messages(let messages)):
      guard messages.allSatisfy({ $0.from == from && $0.to == own }) else {
        throw DecodingFailure("a message with the wrong sender or recipient")
      }
      delegate.received(messages)
    case (.open(let from), .lease(let message)):
      guard message.from == from, message.to == own else {
        throw DecodingFailure("a message with the wrong sender or recipient")
      }
      delegate.received(message)
    case (.open(let from), .snapshotBegin(let term, let mark, let bytes)):
      let path = delegate.incomingSnapshotPath(from: from)
      guard FileManager.default.createFile(atPath: path, contents: nil),
        let file = FileHandle(forWritingAtPath: path)
      else { throw DecodingFailure("can't write \(path)") }
      state = .receivesSnapshot(
        IncomingSnapshot(
          from: from, term: term, mark: mark, bytesLeft: bytes, path: path, file: file))
    case (.receivesSnapshot(var snapshot), .snapshotChunk(let bytes)):
      guard bytes.count <= snapshot.bytesLeft else {
        throw DecodingFailure("a snapshot is longer than announced")
      }
      try snapshot.file.write(contentsOf: bytes)
      snapshot.bytesLeft -= UInt64(bytes.count)
      snapshot.crc = crc32c(bytes[...], continuing: snapshot.crc)
      state = .receivesSnapshot(snapshot)
    case (.receivesSnapshot(let snapshot), .snapshotEnd(let crc)):
      try finish(snapshot, crc: crc, context: context)
    default: throw DecodingFailure("an unexpected frame")
    }
  }

  private func refuseRemoved(_ member: MemberID, context: ChannelHandlerContext) {
    logger.info(
      "notified a peer that it was removed from the cluster", metadata: ["member": "\(member)"])
    reply(.removed, context: context)
  }

  private func greet(_ hello: PeerFrame.Hello, context: ChannelHandlerContext) {
    // A member that lost its disk knows only the IDs of the founders, which may all be gone.
    if hello.cluster == cluster, register.isRemoved(hello.from) {
      return refuseRemoved(hello.from, context: context)
    }
    // A client's certificate from the same CA has been turned away during the handshake.
    if hello.cluster == cluster, !register.isRemoved(hello.from) {
      delegate.greeted(by: hello.from)
    }
    let problem: String? =
      if hello.cluster != cluster {
        """
        cluster ID mismatch: the sender is in cluster \(String(hello.cluster, radix: 16)), the \
        receiver in 
        """
          + String(cluster, radix: 16)
      } else if hello.to != own {
        "member ID mismatch: the sender expected member \(hello.to), but reached \(own)"
      } else {
        peer.flatMap {
          PeerNames.problem(with: $0, of: hello, known: delegate.roster(), isListed: isListed)
        }
      }
    if let problem { return refuse(problem, context: context) }
    // An unknown member is accepted, since it may have been added while this member was away.
    register.introduce(Peer(id: hello.from, name: "", urls: hello.urls))
    state = .open(from: hello.from)
    let bound = NIOLoopBound(self, eventLoop: context.eventLoop)
    adoption = context.eventLoop.scheduleTask(in: PeerReceiver.purposeDelay) {
      [channel = context.channel] in
      guard case .open(let from) = bound.value.state else { return }
      bound.value.register.replaceInbound(from: from, with: channel)?.pipeline
        .fireUserInboundEventTriggered(Superseded())
    }
  }

  /// Responds to a claim. Its sender must pass the same checks as one that sends Raft messages.
  private func witness(
    _ claim: DirectoryClaim, after hello: PeerFrame.Hello, context: ChannelHandlerContext
  ) {
    greet(hello, context: context)
    guard case .open = state else { return }
    state = .closed
    delegate.received(claim) { [channel = context.channel] testimony in
      channel.writeAndFlush(ByteBuffer(bytes: PeerFrame.testimony(testimony).encoded()))
        .whenComplete { _ in channel.close(promise: nil) }
    }
  }

  private func refuse(_ problem: String, context: ChannelHandlerContext) {
    logger.warning("rejected a peer connection", metadata: ["reason": "\(problem)"])
    reply(.refused(reason: problem), context: context)
  }

  /// Sends a last frame and closes the connection.
  private func reply(_ frame: PeerFrame, context: ChannelHandlerContext) {
    state = .closed
    context.writeAndFlush(wrapOutboundOut(ByteBuffer(bytes: frame.encoded())))
      .whenComplete { [channel = context.channel] _ in channel.close(promise: nil) }
  }

  private func finish(
    _ snapshot: IncomingSnapshot, crc: UInt32, context: ChannelHandlerContext
  ) throws {
    try snapshot.file.close()
    state = .closed
    guard snapshot.bytesLeft == 0, crc == snapshot.crc else {
      throw DecodingFailure("the received snapshot is corrupt")
    }
    let channel = context.channel
    delegate.receivedSnapshot(
      from: snapshot.from, term: snapshot.term, mark: snapshot.mark, path: snapshot.path
    ) { accepted in
      let frame = PeerFrame.verdict(accepted: accepted).encoded()
      channel.writeAndFlush(ByteBuffer(bytes: frame), promise: nil)
    }
  }

  func channelInactive(context: ChannelHandlerContext) {
    patience?.cancel()
    adoption.take()?.cancel()
    if case .receivesSnapshot(let snapshot) = state {
      // The file is incomplete and will be removed, so an error does not matter.
      try? snapshot.file.close()
    }
    state = .closed
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) {
    logger.debug("closed a peer connection", metadata: ["error": "\(error)"])
    // Members of every version can read a refusal, and log it once. Without it, neither side would
    // log why the two can't connect. This side logs no warning, since any stranger could cause it.
    if case .expectsHello = state, error as? DecodingFailure == PeerFrame.Hello.otherVersion {
      return reply(.refused(reason: PeerFrame.Hello.versionRefusal), context: context)
    }
    context.close(promise: nil)
  }
}
