import Cluster
import Logging
import NIOCore
import NIOEmbedded
import NIOPosix
import Raft
import Testing

@testable import PeerTransport

/// Tests of the answers on a connection that another member has opened, and of when it is closed.
struct PeerReceiverTests {
  private let quiet = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

  private func connection() throws -> EmbeddedChannel {
    let quiet = quiet
    let register = MemberRegister(own: MemberID(1)) { peer, address in
      PeerLink(
        to: address, hello: .init(cluster: 7, from: MemberID(1), to: peer, urls: []),
        group: MultiThreadedEventLoopGroup.singleton, logger: quiet, lost: {}, removed: {})
    }
    let channel = EmbeddedChannel()
    try channel.pipeline.syncOperations.addHandlers(
      ByteToMessageHandler(PeerFrameDecoder(limitOfFurther: PeerLimits.frameBytes)),
      PeerReceiver(
        cluster: 7, own: MemberID(1), register: register, delegate: Nobody(), logger: quiet))
    try channel.connect(to: SocketAddress(ipAddress: "127.0.0.1", port: 1)).wait()
    return channel
  }

  private func hello(cluster: UInt64 = 7, to: UInt64 = 1) -> [UInt8] {
    PeerFrame.hello(.init(cluster: cluster, from: MemberID(2), to: MemberID(to), urls: []))
      .encoded()
  }

  /// Delivers `bytes` to the channel.
  ///
  /// The error for wrong bytes is ignored: the handlers get it too, and the tests check their
  /// reaction.
  private func arrive(_ bytes: [UInt8], at channel: EmbeddedChannel) {
    _ = try? channel.writeInbound(ByteBuffer(bytes: bytes))
    channel.embeddedEventLoop.run()
  }

  /// Returns the reason of a refusal; nil if the connection is accepted.
  private func refusal(of bytes: [UInt8]) throws -> String? {
    let channel = try connection()
    arrive(bytes, at: channel)
    let answer = try channel.readOutbound(as: ByteBuffer.self)
    #expect((answer != nil) == !channel.isActive, "whoever is refused is not kept")
    guard let answer else { return nil }
    guard
      case .refused(let reason) = try PeerFrame(
        decoding: Array(answer.readableBytesView.dropFirst(4)))
    else { return "another answer" }
    return reason
  }

  @Test func whoIsOfAnotherClusterOrVersionIsToldSo() throws {
    #expect(try refusal(of: hello()) == nil)
    #expect(try refusal(of: hello(cluster: 8))?.contains("cluster 8") == true)
    #expect(try refusal(of: hello(to: 3))?.contains("member 3") == true)
    // The magic follows the length and the kind, and its last byte is the version.
    var old = hello()
    old[12] -= 1
    // Releases f60e72d and 50f4c3f send exactly this text, and members match it.
    let released: String =
      "this one speaks another version of the members' protocol: upgrade the older of the two"
    #expect(try refusal(of: old) == released)
  }

  /// If the first frame is no greeting, the connection is closed without an answer.
  @Test func whoIsNoMemberIsClosed() throws {
    for bytes in [Array("GET / HTTP/1.1\r\n\r\n".utf8), PeerFrame.removed.encoded(), [0, 0, 0, 0]] {
      let channel = try connection()
      arrive(bytes, at: channel)
      #expect(!channel.isActive)
      #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)
    }
  }

  /// Before its greeting, a peer can occupy only little memory, and only for a short time.
  @Test func aGreetingIsShortAndComesSoon() throws {
    func announcement(of bytes: Int) -> [UInt8] {
      withUnsafeBytes(of: UInt32(bytes).littleEndian) { Array($0) }
    }
    var channel = try connection()
    arrive(announcement(of: PeerLimits.greetingBytes), at: channel)
    #expect(channel.isActive)
    channel.embeddedEventLoop.advanceTime(by: .seconds(PeerLimits.greetingSeconds - 1))
    #expect(channel.isActive)
    channel.embeddedEventLoop.advanceTime(by: .seconds(1))
    #expect(!channel.isActive)
    channel = try connection()
    arrive(announcement(of: PeerLimits.greetingBytes + 1), at: channel)
    #expect(!channel.isActive)
    // After the hello, frames may be larger and arrive slowly.
    channel = try connection()
    arrive(hello() + announcement(of: PeerLimits.frameBytes), at: channel)
    channel.embeddedEventLoop.advanceTime(by: .seconds(10 * PeerLimits.greetingSeconds))
    #expect(channel.isActive)
    channel = try connection()
    arrive(hello() + announcement(of: PeerLimits.frameBytes + 1), at: channel)
    #expect(!channel.isActive)
  }

  /// On an open connection, a hello of another version is a wrong frame like any other, and is not
  /// answered.
  @Test func anOpenConnectionEndsWithItsFirstWrongFrame() throws {
    let channel = try connection()
    try channel.writeInbound(ByteBuffer(bytes: hello()))
    #expect(channel.isActive)
    var old = hello()
    old[12] -= 1
    arrive(old, at: channel)
    #expect(!channel.isActive)
    #expect(try channel.readOutbound(as: ByteBuffer.self) == nil)
  }
}

/// Delegate that ignores everything.
private final class Nobody: TransportDelegate {
  func received(_ messages: [Message]) {}
  func received(_ message: LeaseMessage) {}
  func unreachable(_ member: MemberID) {}
  func received(_ claim: DirectoryClaim, respond: @escaping @Sendable (Testimony) -> Void) {}
  func greeted(by member: MemberID) {}
  func wasRemoved() {}
  func selfReport() -> PeerReport { PeerReport(format: 0) }
  func roster() -> [Peer] { [] }
  func incomingSnapshotPath(from member: MemberID) -> String { "" }
  func receivedSnapshot(
    from member: MemberID, term: Term, mark: SnapshotMark, path: String,
    accepted: @escaping @Sendable (Bool) -> Void
  ) { accepted(false) }
}
