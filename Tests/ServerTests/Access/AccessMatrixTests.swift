import Cluster
import EtcdAPI
import EtcdProtos
import Foundation
import GRPCServer
import Identity
import Logging
import PeerTransport
import Store
import SwiftProtobuf
import Synchronization
import TestSupport
import Testing

@testable import Gateway
@testable import Server

/// A table of all methods and of users with different roles, whom a certificate names.
///
/// The methods come from the server's own list: one without a row in `AccessRow.all` fails the test. A
/// certificate that is no good ends in the handshake, before any method: `TLSIdentityTests` has those.
struct AccessMatrixTests {
  /// A user by the rights on `/a/`. `nobody` shows a certificate of the authority, and is no user.
  enum User: String, CaseIterable {
    case nobody, idle, reader, writer, both, root

    /// The reference: what the table says that a user may do.
    func may(_ need: Need) -> Bool {
      switch (self, need) {
      case (_, .nothing), (.root, _): true
      case (.nobody, _), (_, .root): false
      case (_, .anyUser), (.both, _): true
      case (.reader, .read), (.writer, .write): true
      default: false
      }
    }

    /// The certificate of the user, as TLS hands it over.
    func certificate(of authority: PrivateAuthority, in folder: String) throws -> PeerCertificate {
      let made = try authority.issue(.init(.user, rawValue, days: 2), now: Date())
      var settings = TLSSettings()
      (settings.certificateFile, settings.keyFile) = (folder + "/a.pem", folder + "/a.key")
      try Data(made.certificate.utf8).write(to: URL(fileURLWithPath: settings.certificateFile))
      try Data(made.key.utf8).write(to: URL(fileURLWithPath: settings.keyFile))
      return try #require(try TLSIdentity(settings).own)
    }
  }

  private static let prefix = KeyRange(key: Array("/a/".utf8), rangeEnd: Array("/a0".utf8))

  /// Creates the users, and the keys and leases that the rows name.
  private func prepare(_ member: ClusterMember) async throws {
    try await member.readBarrier()
    var changes: [AuthChange] = [.addUser(.root, passwordHash: nil), .giveRole(.root, to: .root)]
    for user in User.allCases where user != .nobody {
      let name = AuthName("spiffe://acme/user/\(user.rawValue)")
      changes.append(.addUser(name, passwordHash: nil))
      guard user != .root else {
        changes.append(.giveRole(.root, to: name))
        continue
      }
      let role = AuthName(user.rawValue)
      changes += [.addRole(role), .giveRole(role, to: name)]
      let kind: Permission.Kind? =
        switch user {
        case .reader: .read
        case .writer: .write
        case .both: .readWrite
        default: nil
        }
      if let kind { changes.append(.grant(Permission(kind, Self.prefix), to: role)) }
    }
    for change in changes + [.enable] { _ = try await member.propose(.auth(change)).result.get() }
  }

  /// Calls a method as a user.
  ///
  /// - Returns: true if the cluster has refused the user.
  static func isRefused(_ call: GRPCCall, _ row: AccessRow, _ services: GRPCServices) async -> Bool
  {
    if case .failure(let status) = await services.unary(call, row.request) {
      guard status.code == .unimplemented, status.message.contains("streaming") else {
        return Self.isRefusal(status.message)
      }
    } else {
      return false
    }
    let (requests, source) = AsyncStream.makeStream(of: [UInt8].self)
    source.yield(row.request)
    let refusal = Mutex(false)
    let status = await services.streaming(call, requests) { response in
      // A watch is refused by a response, and not by the status of the call.
      let watch = try? Etcdserverpb_WatchResponse(serializedBytes: response)
      if watch?.canceled == true, Self.isRefusal(watch?.cancelReason ?? "") {
        refusal.withLock { $0 = true }
      }
      source.finish()
      throw CancellationError()
    }
    source.finish()
    return refusal.withLock { $0 } || Self.isRefusal(status.message)
  }

  private static func isRefusal(_ message: String) -> Bool {
    ["permission denied", "user name is empty", "invalid auth token"].contains {
      message.contains($0)
    }
  }

  @Test(.timeLimit(.minutes(5))) func eachMethodAsksForItsRight() async throws {
    let fixture = try ClusterFixture(count: 1)
    let configuration = try fixture.members[0].foundedConfiguration()
    let logger = Logger(label: "access") { _ in SwiftLogNoOpLogHandler() }
    let member = try ClusterMember(
      configuration, environment: .eventLoops(), logger: logger, failStop: { Issue.record("\($0)") }
    )
    let services = try await etcdServices(for: member).services
    let transport = try await TCPTransport(
      configuration, listeningOn: [PeerAddress(host: "127.0.0.1", port: 0)], delegate: member,
      logger: logger)
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { await member.run(transport: transport) }
      defer { group.cancelAll() }
      try await prepare(member)
      try await check(services)
    }
    try await transport.shutDown()
  }

  private func check(_ services: GRPCServices) async throws {
    let paths = services.counts.map(\.path)
    #expect(Set(paths) == Set(AccessRow.all.keys), "each method has a row, and each row a method")
    let routes =
      GatewayRoutes.unary.values.map(\.method) + GatewayRoutes.streaming.values.map(\.method)
    #expect(Set(routes).isSubset(of: paths), "each route of the gateway is one of these methods")
    let last = "/etcdserverpb.Auth/AuthDisable"
    let folder = try TemporaryFolder()
    let made = try PrivateAuthority.create("acme", days: 5, now: Date())
    let authority = try PrivateAuthority(certificate: made.certificate, key: made.key)
    let root = try User.root.certificate(of: authority, in: folder.path)
    for user in User.allCases {
      let certificate = try user.certificate(of: authority, in: folder.path)
      try await Self.grantLeases(services) { GRPCCall(path: $0, metadata: [:], peer: root) }
      for path in paths.filter({ $0 != last }) + [last] {
        let row = try #require(AccessRow.all[path])
        let isRefused = await Self.isRefused(
          GRPCCall(path: path, metadata: [:], peer: certificate), row, services)
        #expect(isRefused != user.may(row.need), "\(user) calls \(path), which needs \(row.need)")
      }
    }
  }

  /// Creates the leases of the rows, each with a key.
  ///
  /// - Parameter asRoot: returns root's call of a method.
  static func grantLeases(_ services: GRPCServices, asRoot: (String) -> GRPCCall) async throws {
    for lease in [AccessRow.lease, AccessRow.lease + 1] {
      let grant = Etcdserverpb_LeaseGrantRequest.with { ($0.id, $0.ttl) = (lease, 600) }
      let put = Etcdserverpb_PutRequest.with {
        ($0.key, $0.lease) = (Data("/a/e/\(lease)".utf8), lease)
      }
      // The lease may be there from the user before.
      _ = await services.unary(
        asRoot("/etcdserverpb.Lease/LeaseGrant"),
        try grant.serializedBytes())
      _ = try await services.unary(
        asRoot("/etcdserverpb.KV/Put"), try put.serializedBytes()
      ).get()
    }
  }
}
