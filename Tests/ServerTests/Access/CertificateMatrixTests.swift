import Cluster
import ConfigSyncClient
import Foundation
import Identity
import NIOCore
import NIOPosix
import Raft
import TestSupport
import Testing

@testable import Gateway
@testable import PeerTransport
@testable import Server

/// A table of the certificates that somebody may show, and of what each opens: every HTTP route, a gRPC
/// method, and every frame of the members. `AccessMatrixTests` has each method for each role.
@Suite(.slow) struct CertificateMatrixTests {
  private enum Kind: String, CaseIterable {
    case none, user, member
    case otherAuthority = "other-user"
    case expired = "expired-user"
    case revoked = "revoked-user"
    case revokedMember = "revoked-member"
    case twoURIs = "two-uris"
    case authority
    case commonNameAlone = "common-name"
    /// The authority is trusted, and its members are of another cluster.
    case otherCluster = "stranger"
    case removedMember = "removed"

    /// The reference for the clients' port.
    var asClient: Access {
      switch self {
      case .user: .user
      case .none, .otherAuthority, .expired, .revoked, .revokedMember, .authority: .refused
      case .member, .twoURIs, .commonNameAlone, .otherCluster, .removedMember: .nobody
      }
    }

    /// The reference for the members' port.
    var opensMembersPort: Bool { self == .member || self == .removedMember }
  }

  private enum Access { case refused, nobody, user }

  private let folder: TemporaryFolder
  private var cluster: ClusterFixture

  init() throws {
    folder = try TemporaryFolder()
    cluster = try ClusterFixture(count: 1)
    try makeCertificates()
    func secured(_ urls: [String]) -> [String] {
      urls.map { $0.replacingOccurrences(of: "http://", with: "https://") }
    }
    cluster.members[0].listenClientURLs = secured(cluster.members[0].listenClientURLs)
    cluster.members[0].listenPeerURLs = secured(cluster.members[0].listenPeerURLs)
    cluster.members[0].initialCluster = "m0=" + cluster.members[0].listenPeerURLs[0]
    var settings = settings("m0")
    (settings.requiresCertificate, settings.revocationFile) = (true, folder.path + "/crl.pem")
    (cluster.members[0].clientTLS, cluster.members[0].peerTLS) = (settings, settings)
  }

  private func makeCertificates() throws {
    let (acme, other) = (try authority("acme", "ca"), try authority("other", "other-ca"))
    let unknown = try authority("acme", "unknown-ca")
    let now = Date()
    for (name, from, role, date) in [
      ("m0", acme, PrivateAuthority.Role.member, now), ("member", acme, .member, now),
      ("removed", acme, .member, now), ("revoked-member", acme, .member, now),
      ("user", acme, .user, now), ("revoked-user", acme, .user, now),
      ("expired-user", acme, .user, now - 9 * 86_400), ("other-user", unknown, .user, now),
      ("stranger", other, .member, now),
    ] {
      let hosts = role == .member ? ["127.0.0.1"] : []
      try write(from.issue(.init(role, name, hosts: hosts, days: 5), now: date), name)
    }
    let made = try execute(
      URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .appendingPathComponent("Fixtures/certificates.sh").path, [folder.path])
    try #require(made.status == 0, "\(made.output)")
    let trusted = try ["ca", "other-ca"].map {
      try String(contentsOfFile: "\(folder.path)/\($0).pem", encoding: .utf8)
    }.joined()
    try Data(trusted.utf8).write(to: URL(fileURLWithPath: folder.path + "/trusted.pem"))
  }

  private func authority(_ name: String, _ file: String) throws -> PrivateAuthority {
    let made = try PrivateAuthority.create(name, days: 10, now: Date())
    try write(made, file)
    return try PrivateAuthority(certificate: made.certificate, key: made.key)
  }

  private func write(_ made: PrivateAuthority.Issued, _ name: String) throws {
    for (end, text) in [("pem", made.certificate), ("key", made.key)] {
      try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder.path)/\(name).\(end)"))
    }
  }

  private func settings(_ name: String) -> TLSSettings {
    var settings = TLSSettings()
    settings.authorityFile = folder.path + "/trusted.pem"
    guard name != Kind.none.rawValue else { return settings }
    settings.certificateFile = "\(folder.path)/\(name).pem"
    settings.keyFile = "\(folder.path)/\(name).key"
    return settings
  }

  @Test(.timeLimit(.minutes(5))) func eachCertificateOpensWhatTheTableSays() async throws {
    try await cluster.run { _ in
      let removed = try await prepare()
      for kind in Kind.allCases {
        #expect(try await access(kind) == kind.asClient, "\(kind) at the clients' port")
        let statuses = try await onThread { Result { try answers(kind) } }.get()
        let isIn = kind.asClient != .refused
        #expect(statuses.allSatisfy { ($0 != "000") == isIn }, "\(kind) by HTTP: \(statuses)")
        try await checkMembersPort(kind, removed: removed)
      }
    }
  }

  /// Switches permissions on, and adds and removes a member.
  ///
  /// - Returns: the id of the removed member.
  private func prepare() async throws -> UInt64 {
    try await withConfigClient(
      endpoints: cluster.endpoints, tls: settings("user"), timeout: .patience
    ) { client in
      let user = "spiffe://acme/user/user"
      for name in ["root", user] {
        try await client.addUser(name, password: nil)
        try await client.giveRole("root", to: name)
      }
      let added = try await client.addMember(peerURLs: ["https://127.0.0.1:1"], as: .learner).added
      _ = try await client.removeMember(added.id)
      try await client.setAuth(enabled: true)
      return added.id
    }
  }

  private func access(_ kind: Kind) async throws -> Access {
    do {
      _ = try await withConfigClient(
        endpoints: cluster.endpoints, tls: settings(kind.rawValue), timeout: .patience
      ) { try await $0.range(.key([1])) }
      return .user
    } catch let error as ClientError {
      return error.kind == .refused ? .nobody : .refused
    }
  }

  /// Returns the status of each HTTP route; `000` if there is no connection.
  private func answers(_ kind: Kind) throws -> [String] {
    // A streaming route answers nothing until its first message.
    let paths =
      ["/health", "/livez", "/readyz", "/version", "/metrics"]
      + GatewayRoutes.unary.keys.map { "/v3" + $0 }
    var arguments = ["-s", "-w", "%{http_code}\n", "--max-time", "300"]
    let files = settings(kind.rawValue)
    arguments += ["--cacert", files.authorityFile]
    if !files.certificateFile.isEmpty {
      arguments += ["--cert", files.certificateFile, "--key", files.keyFile]
    }
    // A malformed body changes nothing: what counts is whether there is an answer.
    arguments += ["--data-binary", "["]
    for path in paths { arguments += ["-o", "/dev/null", cluster.endpoints[0] + path] }
    let lines = try execute("curl", arguments).output.split(separator: "\n").map(String.init)
    #expect(lines.count == paths.count)
    return lines
  }

  // MARK: - The members' port

  /// Sends each frame as the first of a connection.
  private func checkMembersPort(_ kind: Kind, removed: UInt64) async throws {
    let roster = try await ask(.inquiry, kind)
    guard kind.opensMembersPort else {
      #expect(roster == nil, "\(kind) asks who the members are")
      let hello = PeerFrame.Hello(cluster: 1, from: MemberID(1), to: MemberID(2), urls: [])
      #expect(try await ask(.hello(hello), kind) == nil, "\(kind) greets")
      return
    }
    guard case .roster(let known)? = roster, let own = known.peers.first else {
      Issue.record("\(kind) gets no roster")
      return
    }
    let hello = PeerFrame.Hello(
      cluster: known.cluster, from: MemberID(removed), to: own.id, urls: ["https://127.0.0.1:1"])
    #expect(try await ask(.hello(hello), kind) == .removed, "a removed member stays out")
    let early: [PeerFrame] = [
      .messages([]), .snapshotChunk([1]), .snapshotEnd(crc: 1), .verdict(accepted: true), .removed,
    ]
    for frame in early { #expect(try await ask(frame, kind) == nil, "\(frame) before a hello") }
  }

  /// Sends a frame, and returns the answer; nil if the connection is refused or closed.
  private func ask(_ frame: PeerFrame, _ kind: Kind) async throws -> PeerFrame? {
    let group = MultiThreadedEventLoopGroup.singleton
    let address = try #require(PeerAddress(url: cluster.members[0].listenPeerURLs[0]))
    let answer = group.next().makePromise(of: PeerFrame?.self)
    do {
      let channel = try await address.connect(
        group: group, as: try TLSIdentity(settings(kind.rawValue))
      ) { channel in
        channel.eventLoop.makeCompletedFuture {
          try channel.pipeline.syncOperations.addHandlers(
            ByteToMessageHandler(PeerFrameDecoder()), Listener(answer))
        }
      }.get()
      channel.writeAndFlush(ByteBuffer(bytes: frame.encoded()), promise: nil)
      let found = try await answer.futureResult.get()
      channel.close(promise: nil)
      return found
    } catch {
      answer.succeed(nil)
      return nil
    }
  }

  private final class Listener: ChannelInboundHandler {
    typealias InboundIn = PeerFrame
    private let answer: EventLoopPromise<PeerFrame?>

    init(_ answer: EventLoopPromise<PeerFrame?>) { self.answer = answer }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      answer.succeed(unwrapInboundIn(data))
    }

    func channelInactive(context: ChannelHandlerContext) { answer.succeed(nil) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
      context.close(promise: nil)
    }
  }
}
