// Frames that members send each other over TCP. Integers are little-endian.
//
//   0  length of what follows the length (u32)      4  kind (u8)      5  body
//
// The member that opens a connection sends a hello first. Then it sends either batches of messages
// and lease messages, or one snapshot: begin, chunks, end. The receiver answers a snapshot with a
// verdict. If the hello is for another cluster or member, the receiver answers with a refusal and
// closes the connection.
//
// A member that wants to join sends an inquiry instead of the hello, and is answered with the
// roster. An inquiry with another magic asks for the member's report about itself.
// A frame that breaks these rules closes the connection.
//
// A member with a new data directory sends a claim: an inquiry with a third magic, the fields of a
// hello, and the body in ClaimCoding.swift. The response is a testimony.
//
// An inquiry with a fourth magic asks for the report, too. During a rolling upgrade, the previous release
// sends it, and refuses writes by groups until a quorum has responded.

import BinaryCoding
import Cluster
import Raft

/// The version of these frames: the last digit of a hello's magic.
package let peerProtocolVersion = Int(PeerFrame.Hello.magic >> 56 & 15)

package enum PeerLimits {
  /// Limit on a frame, which holds at most one command of the largest size and its overhead.
  package static let frameBytes = 80 << 20
  /// Limit on a greeting (hello or inquiry) and on its answer, so that an unknown peer can occupy
  /// little memory. In the roster of the largest cluster it leaves 16 KiB for each member's URLs.
  package static let greetingBytes = 1 << 20
  /// Time within which the opener of a connection must send its greeting, or the connection is
  /// closed.
  package static let greetingSeconds: Int64 = 10
  /// Time after which a connection ends if the peer has acknowledged, or accepted, no data. etcd
  /// uses the same value for its streams.
  ///
  /// To connect again takes less time than to wait: the old connection repeats lost data after
  /// pauses that double up to two minutes (RFC 6298).
  package static let silentSeconds = 5
  /// Size up to which messages share a frame. A larger message has a frame of its own.
  package static let frameTargetBytes = 4 << 20
  /// Limit on the bytes that wait for one peer. Further frames are dropped, and Raft sends their
  /// messages again.
  package static let queuedBytes = 160 << 20
  /// Interval at which the round trip time of a connection is read from the system, as in etcd.
  static let measureSeconds: Int64 = 5
  /// Number of failed attempts after which the log reports a member that was never reached.
  static let quietTries = 10
  /// Time within which a member must answer an inquiry.
  package static let inquirySeconds: Int64 = 5
  package static let snapshotChunkBytes = 256 << 10
  /// Time within which a peer must accept a chunk, or the transfer of the snapshot fails.
  package static let snapshotChunkSeconds: Int64 = 20
  /// Time within which a peer must check a received snapshot, or the transfer fails.
  package static let snapshotReplySeconds: Int64 = 120
}

enum PeerFrame: Hashable {
  case hello(Hello)
  case messages([Message])
  case snapshotBegin(term: Term, mark: SnapshotMark, bytes: UInt64)
  case snapshotChunk([UInt8])
  case snapshotEnd(crc: UInt32)
  case verdict(accepted: Bool)
  case refused(reason: String)
  /// Tells the connecting member that it was removed from the cluster for good.
  case removed
  /// Asks for the roster, on behalf of a member that wants to join.
  case inquiry
  case roster(Roster)
  case lease(LeaseMessage)
  case reportInquiry
  case featureInquiry
  case report(PeerReport)
  case claim(Hello, DirectoryClaim)
  case testimony(Testimony)

  static let claimMagic: UInt64 = 0x314d_4941_4c43_5343  // "CSCLAIM1"
  static let reportMagic: UInt64 = 0x5452_4f50_4552_5343  // "CSREPORT"
  static let featureMagic: UInt64 = 0x5350_554f_5247_5343  // "CSGROUPS"

  struct Hello: Hashable {
    /// Reason sent to a member with another version of the protocol.
    static let versionRefusal =
      "this one speaks another version of the members' protocol: upgrade the older of the two"
    static let otherVersion = DecodingFailure(
      "the remote side is not a member, or runs an incompatible version")
    static let magic: UInt64 = 0x3430_5245_4550_5343  // "CSPEER04"
    var cluster: UInt64
    var from: MemberID
    var to: MemberID
    /// Peer URLs of the sender, which the receiver may not know yet.
    var urls: [String]
  }

  struct Roster: Hashable {
    var cluster: UInt64
    var peers: [Peer]
  }

  /// Returns the frame with its length before it.
  func encoded() -> [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.write(UInt32(0))
    write(to: &writer)
    writer.patch(UInt32(writer.count - 4), at: 0)
    return writer.bytes
  }

  private func write(to writer: inout ByteWriter) {
    switch self {
    case .hello(let hello):
      writer.write(UInt8(1))
      writer.write(Hello.magic)
      writer.write(hello)
    case .claim(let hello, let claim):
      writer.write(UInt8(8))
      writer.write(PeerFrame.claimMagic)
      writer.write(hello)
      writer.write(claim)
    case .testimony(let testimony):
      writer.write(UInt8(13))
      writer.write(testimony)
    case .messages(let messages):
      writer.write(UInt8(2))
      writer.write(UInt32(messages.count))
      for message in messages { writer.write(message) }
    case .snapshotBegin(let term, let mark, let bytes):
      writer.write(UInt8(3))
      writer.write(term.rawValue)
      writer.write(mark)
      writer.write(bytes)
    case .snapshotChunk(let bytes):
      writer.write(UInt8(4))
      writer.write(raw: bytes)
    case .snapshotEnd(let crc):
      writer.write(UInt8(5))
      writer.write(crc)
    case .verdict(let accepted):
      writer.write(UInt8(6))
      writer.write(accepted)
    case .refused(let reason):
      writer.write(UInt8(7))
      writer.write(reason)
    case .removed: writer.write(UInt8(10))
    case .inquiry:
      writer.write(UInt8(8))
      writer.write(Hello.magic)
    case .reportInquiry:
      writer.write(UInt8(8))
      writer.write(PeerFrame.reportMagic)
    case .featureInquiry:
      writer.write(UInt8(8))
      writer.write(PeerFrame.featureMagic)
    case .report(let report):
      writer.write(UInt8(12))
      writer.write(report)
    case .roster(let roster):
      writer.write(UInt8(9))
      writer.write(roster)
    case .lease(let message):
      writer.write(UInt8(11))
      writer.write(message)
    }
  }

  /// Decodes a frame from its kind and body, without the length.
  init(decoding bytes: [UInt8]) throws(DecodingFailure) {
    var reader = ByteReader(bytes)
    switch try reader.readByte() {
    case 1:
      try reader.expectMagic()
      self = .hello(try reader.readHello())
    case 2:
      var messages: [Message] = []
      for _ in 0..<(try reader.readCount(minimumSize: 25)) {
        messages.append(try reader.readMessage())
      }
      self = .messages(messages)
    case 3:
      self = .snapshotBegin(
        term: Term(try reader.read(UInt64.self)), mark: try reader.readMark(),
        bytes: try reader.read(UInt64.self))
    case 4: self = .snapshotChunk(try reader.readRaw(reader.remaining))
    case 5: self = .snapshotEnd(crc: try reader.read(UInt32.self))
    case 6: self = .verdict(accepted: try reader.readBool())
    case 7: self = .refused(reason: try reader.readString())
    case 8:
      switch try reader.read(UInt64.self) {
      case Hello.magic: self = .inquiry
      case PeerFrame.reportMagic: self = .reportInquiry
      case PeerFrame.featureMagic: self = .featureInquiry
      case PeerFrame.claimMagic:
        let hello: Hello = try reader.readHello()
        self = .claim(hello, try reader.readClaim(after: hello))
      default: throw Hello.otherVersion
      }
    case 9: self = .roster(try reader.readRoster())
    case 10: self = .removed
    case 11: self = .lease(try reader.readLeaseMessage())
    case 12: self = .report(try reader.readReport())
    case 13: self = .testimony(try reader.readTestimony())
    default: throw DecodingFailure("an unknown frame type")
    }
    try reader.expectEnd()
  }
}

extension Message {
  /// Approximate size of the message in a frame.
  fileprivate var byteCount: Int {
    switch body {
    case .append(_, let entries, _): entries.reduce(64) { $0 + $1.payload.count + 32 }
    case .forward(let proposals): proposals.reduce(64) { $0 + $1.payload.count + 16 }
    default: 64
    }
  }

  /// Parts that can be sent separately: one message for each forwarded proposal, else the message
  /// itself.
  fileprivate var parts: [Message] {
    guard case .forward(let proposals) = body, proposals.count > 1 else { return [self] }
    return proposals.map { Message(from: from, to: to, term: term, body: .forward([$0])) }
  }
}

extension [Message] {
  /// Returns the messages in groups of at most `limit` bytes. A larger message is in a group of its
  /// own.
  func split(atBytes limit: Int) -> [[Message]] {
    var parts: [[Message]] = []
    var size = 0
    for message in flatMap({ $0.byteCount > limit ? $0.parts : [$0] }) {
      let bytes = message.byteCount
      if parts.isEmpty || size + bytes > limit {
        parts.append([])
        size = 0
      }
      parts[parts.count - 1].append(message)
      size += bytes
    }
    return parts
  }
}
