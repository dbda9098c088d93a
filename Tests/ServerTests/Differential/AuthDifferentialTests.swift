import EtcdProtos
import Foundation
import GRPCCore
import SwiftProtobuf
import TestSupport
import Testing

/// Sends the same random requests about users, roles and keys to this server and to a real etcd,
/// and compares the answers.
///
/// `DIFFERENTIAL_AUTH_REQUESTS` sets their number, `DIFFERENTIAL_SEED` the seed.
@Suite(.slow, .serialized)
struct AuthDifferentialTests {
  private static func setting(_ name: String) -> Int? {
    ProcessInfo.processInfo.environment[name].flatMap(Int.init)
  }

  @Test(.enabled(if: EtcdProcess.program != nil, "etcd 3.5 is not installed: run make setup"))
  func whoMayDoWhatIsAsEtcdHasIt() async throws {
    let etcd = try EtcdProcess(program: try #require(EtcdProcess.program), operations: 128)
    defer { if let panic = etcd.stop() { Issue.record("etcd has ended: \(panic)") } }
    let reference = etcd.endpoint
    let count = AuthDifferentialTests.setting("DIFFERENTIAL_AUTH_REQUESTS") ?? 2000
    let seed = AuthDifferentialTests.setting("DIFFERENTIAL_SEED") ?? 1
    try await ClusterFixture(count: 1).run { cluster in
      var requests = RandomAuthRequests(seed: UInt64(seed))
      var waiting: [(request: AuthRequest, user: String?)] =
        RandomAuthRequests.beginning.map { ($0, nil) }
      var tokens: [String: (own: String, other: String)] = [:]
      var sent = 0
      while sent < count, !Task.isCancelled {
        let own = try ServerUnderTest(cluster.fixture.endpoints[0])
        let other = try ServerUnderTest(reference)
        let isEqual = await withThrowingTaskGroup(of: Void.self) { group in
          for server in [own, other] {
            group.addTask { try await server.client.runConnections() }
          }
          if sent == 0 {
            await other.untilItLeads()
            await own.untilItLeads()
          }
          defer { for server in [own, other] { server.client.beginGracefulShutdown() } }
          // etcd resets the stream of each failed call. After 200 resets the client takes them for
          // an attack and closes the connection, so each connection gets fewer requests.
          for _ in 0..<150 where sent < count {
            sent += 1
            let next = waiting.isEmpty ? requests.next() : waiting.removeFirst()
            let isEqual = await AuthDifferentialTests.compare(
              own, other, next.request, next.user, &tokens, number: sent)
            guard isEqual else { return false }
          }
          return true
        }
        guard isEqual else { return }
      }
    }
  }

  private static func compare(
    _ own: ServerUnderTest, _ other: ServerUnderTest, _ request: AuthRequest, _ user: String?,
    _ tokens: inout [String: (own: String, other: String)], number: Int
  ) async -> Bool {
    let held = user.flatMap { tokens[$0] }
    async let ours = own.answer(request, token: held?.own)
    async let theirs = other.answer(request, token: held?.other)
    let (found, expected) = await (ours, theirs)
    if case .login(let login) = request, let own = found.token, let other = expected.token {
      tokens[login.name] = (own, other)
    }
    // While permissions are off, etcd 3.5.1 refuses a token that it has forgotten, and this server
    // ignores tokens. So no old token is sent.
    if case .disable = request, !found.text.hasPrefix("error") { tokens = [:] }
    guard found.text != expected.text else { return true }
    Issue.record(
      """
      request \(number) of \(user ?? "a stranger"): \(request)
      --- this server
      \(found.text)
      --- etcd
      \(expected.text)
      """)
    return false
  }
}

extension ServerUnderTest {
  /// Returns the answer as text, and its token if it has one.
  func answer(
    _ request: AuthRequest, token: String?
  ) async -> (text: String, token: String?) {
    if case .keys(let request) = request { return (await answer(request, token: token).text, nil) }
    var metadata = Metadata()
    if let token { metadata.addString(token, forKey: "token") }
    do {
      return try await send(request, metadata)
    } catch let error as RPCError {
      return ("error \(error.code): \(error.message)", nil)
    } catch {
      return ("error \(error)", nil)
    }
  }

  private func send(
    _ request: AuthRequest, _ metadata: Metadata
  ) async throws -> (text: String, token: String?) {
    let auth = Etcdserverpb_Auth.Client(wrapping: client)
    func shown<Response: Message>(
      _ response: Response, _ header: WritableKeyPath<Response, Etcdserverpb_ResponseHeader>
    ) -> (text: String, token: String?) { (show(response, header).0, nil) }
    switch request {
    case .enable: return shown(try await auth.authEnable(.init(), metadata: metadata), \.header)
    case .disable: return shown(try await auth.authDisable(.init(), metadata: metadata), \.header)
    case .status: return shown(try await auth.authStatus(.init(), metadata: metadata), \.header)
    case .login(let request):
      let token = try await auth.authenticate(request, metadata: metadata).token
      return ("a token", token)
    case .addUser(let request):
      return shown(try await auth.userAdd(request, metadata: metadata), \.header)
    case .getUser(let request):
      return shown(try await auth.userGet(request, metadata: metadata), \.header)
    case .listUsers: return shown(try await auth.userList(.init(), metadata: metadata), \.header)
    case .deleteUser(let request):
      return shown(try await auth.userDelete(request, metadata: metadata), \.header)
    case .changePassword(let request):
      return shown(try await auth.userChangePassword(request, metadata: metadata), \.header)
    case .giveRole(let request):
      return shown(try await auth.userGrantRole(request, metadata: metadata), \.header)
    case .takeRole(let request):
      return shown(try await auth.userRevokeRole(request, metadata: metadata), \.header)
    case .addRole(let request):
      return shown(try await auth.roleAdd(request, metadata: metadata), \.header)
    case .getRole(let request):
      var response = try await auth.roleGet(request, metadata: metadata)
      // etcd sorts permissions only by key, so the order of equal keys may differ.
      response.perm.sort {
        ($0.key + Data([0]) + $0.rangeEnd).lexicographicallyPrecedes(
          $1.key + Data([0]) + $1.rangeEnd)
      }
      return shown(response, \.header)
    case .listRoles: return shown(try await auth.roleList(.init(), metadata: metadata), \.header)
    case .deleteRole(let request):
      return shown(try await auth.roleDelete(request, metadata: metadata), \.header)
    case .grant(let request):
      return shown(try await auth.roleGrantPermission(request, metadata: metadata), \.header)
    case .revoke(let request):
      return shown(try await auth.roleRevokePermission(request, metadata: metadata), \.header)
    case .keys(let request):
      return (await answer(request).text, nil)
    }
  }
}
