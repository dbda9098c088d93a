import ConfigModel
import ConfigSyncClient
import Foundation
import Identity
import TestSupport
import Testing

@testable import Server

/// Tests of permissions for users whom a certificate names.
struct CertifiedUsersTests {
  private static let alice = "spiffe://acme/user/alice"

  private let folder: TemporaryFolder
  private let authority: PrivateAuthority
  private var cluster: ClusterFixture

  init() throws {
    folder = try TemporaryFolder()
    let made = try PrivateAuthority.create("acme", days: 10, now: Date())
    authority = try PrivateAuthority(certificate: made.certificate, key: made.key)
    try Data(made.certificate.utf8).write(to: URL(fileURLWithPath: folder.path + "/ca.pem"))
    var cluster = try ClusterFixture(count: 1)
    cluster.members[0].listenClientURLs = cluster.endpoints.map {
      $0.replacingOccurrences(of: "http://", with: "https://")
    }
    self.cluster = cluster
    self.cluster.members[0].clientTLS = try issue(.member, "m0")
    self.cluster.members[0].clientTLS.requiresCertificate = true
  }

  private func issue(_ role: PrivateAuthority.Role, _ name: String) throws -> TLSSettings {
    let hosts = role == .member ? ["127.0.0.1"] : []
    let made = try authority.issue(.init(role, name, hosts: hosts, days: 5), now: Date())
    var settings = TLSSettings()
    for (end, text) in [("pem", made.certificate), ("key", made.key)] {
      try Data(text.utf8).write(to: URL(fileURLWithPath: "\(folder.path)/\(name).\(end)"))
    }
    settings.certificateFile = "\(folder.path)/\(name).pem"
    settings.keyFile = "\(folder.path)/\(name).key"
    settings.authorityFile = folder.path + "/ca.pem"
    return settings
  }

  /// Runs `body` as a user, and returns whether the cluster has refused it.
  private func isRefused(
    _ settings: TLSSettings, _ body: @escaping @Sendable (ConfigClient) async throws -> Void
  ) async throws -> Bool {
    do {
      try await withConfigClient(
        endpoints: cluster.endpoints, tls: settings, timeout: .patience, body)
      return false
    } catch let error as ClientError where error.kind == .refused {
      return true
    }
  }

  @Test func aCertificateHasTheRightsOfItsUser() async throws {
    let (admin, user, stranger) = (
      try issue(.user, "admin"), try issue(.user, "alice"), try issue(.user, "mallory")
    )
    let mine: ClientRange = .prefix(Array("/alice/".utf8))
    try await cluster.run { _ in
      try await withConfigClient(endpoints: cluster.endpoints, tls: admin, timeout: .patience) {
        client in
        _ = try await ClusterEndToEndTests.untilReady { try await client.range(.prefix([])) }
        _ = try await client.put(Array("/bob/x".utf8), [1])
        for name in ["root", "spiffe://acme/user/admin", Self.alice] {
          try await client.addUser(name, password: nil)
        }
        try await client.giveRole("root", to: "root")
        // The server refuses, since root has no password: nobody could switch permissions off again.
        await #expect(throws: ClientError.self) { try await client.setAuth(enabled: true) }
        try await client.giveRole("root", to: "spiffe://acme/user/admin")
        try await client.addRole("alice")
        try await client.grant(ClientPermission(.readwrite, mine), to: "alice")
        try await client.giveRole("alice", to: Self.alice)
        try await client.setAuth(enabled: true)
      }
      #expect(
        try await !isRefused(user) { _ = try await $0.put(Array("/alice/x".utf8), [1]) })
      #expect(try await isRefused(user) { _ = try await $0.range(.key(Array("/bob/x".utf8))) })
      #expect(try await isRefused(user) { _ = try await $0.range(.prefix([])) })
      #expect(try await isRefused(user) { try await $0.setAuth(enabled: false) })
      #expect(try await isRefused(stranger) { _ = try await $0.range(mine) }, "it is no user")
      // A right that is taken away ends the watch that needed it.
      let (seen, see) = AsyncStream.makeStream(of: Void.self)
      async let watch = isRefused(user) { client in
        try await client.watch(mine, created: { see.yield() }) { _ in true }
      }
      for await _ in seen { break }
      try await withConfigClient(endpoints: cluster.endpoints, tls: admin, timeout: .patience) {
        client in
        try await client.revoke(mine, from: "alice")
        _ = try await client.put(Array("/alice/secret".utf8), [1])
      }
      #expect(try await watch)
    }
  }

  /// aetcd has no setting for TLS, and takes another channel.
  @Test(.integration, .enabled(if: hasPythonClients), arguments: ["etcd3", "etcd3gw", "aetcd"])
  func clientsOfPythonWorkOverTLS(client: String) async throws {
    let python = try #require(pythonOfClient(client))
    let user = try issue(.user, "alice")
    let address = cluster.endpoints[0].replacingOccurrences(of: "https://", with: "")
    let script = repository.appendingPathComponent("Tests/ServerTests/Fixtures/\(client)_client.py")
    try await cluster.run { _ in
      let (status, output) = try await executeOnThread(
        python,
        [script.path] + address.split(separator: ":").map(String.init)
          + [user.authorityFile, user.certificateFile, user.keyFile])
      #expect(status == 0, "\(output)")
    }
  }

  @Test func etcdctlWorksOverTLS() async throws {
    let user = try issue(.user, "alice")
    let flags = [
      "--endpoints", cluster.endpoints[0], "--cacert", user.authorityFile, "--cert",
      user.certificateFile, "--key", user.keyFile, "--dial-timeout=300s", "--command-timeout=300s",
    ]
    let programs = ["etcdctl", ClusterEndToEndTests.etcdctl35].compactMap(\.self)
    try await cluster.run { _ in
      for program in programs {
        for arguments in [
          ["put", "k", "v"], ["get", "k"], ["endpoint", "health"], ["member", "list"],
        ] {
          let (status, output) = try await onThread {
            Result { try execute(program, arguments + flags, environment: ["ETCDCTL_API": "3"]) }
          }.get()
          #expect(status == 0, "\(program) \(arguments): \(output)")
        }
      }
    }
  }
}
