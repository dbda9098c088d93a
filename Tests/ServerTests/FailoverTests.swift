import ConfigSyncClient
import EtcdProtos
import Foundation
import GRPCServer
import SwiftProtobuf
import Synchronization
import TestSupport
import Testing

/// Tests of how a client leaves a member that can't serve.
///
/// The timeout is far longer than the time limit, so a test passes only by failing over.
@Suite(.timeLimit(.minutes(5))) struct FailoverTests {
  private static let timeout: Duration = .seconds(3600)
  private static let rejections: [GRPCStatus] = [
    GRPCStatus(.unavailable, "etcdserver: no leader"),
    GRPCStatus(.unavailable, "etcdserver: rpc not supported for learner"),
    GRPCStatus(
      .unavailable, "etcdserver: this member's data differs from the others', ask another member"),
    GRPCStatus(.resourceExhausted, "etcdserver: too many requests"),
  ]

  /// A member whose calls succeed, fail or hang, as a test tells it.
  private final class FakeMember: Sendable {
    enum Behavior: Sendable {
      case serves
      case hangs
      /// Passes probes, and fails this many other calls.
      case rejects(GRPCStatus, times: Int)
    }

    let behavior: Mutex<Behavior> = Mutex(.serves)
    /// The number of puts that have arrived, whatever became of them.
    let puts: Atomic<Int> = Atomic(0)

    var putCount: Int { puts.load(ordering: .relaxed) }

    func set(_ new: Behavior) { behavior.withLock { $0 = new } }

    func listen(id: Int64) async throws -> GRPCListener {
      var event: Etcdserverpb_WatchResponse = Etcdserverpb_WatchResponse()
      event.events = [.with { $0.kv.modRevision = id }]
      let responses: [(path: String, response: any Message)] = [
        ("/grpc.health.v1.Health/Check", Grpc_Health_V1_HealthCheckResponse()),
        ("/etcdserverpb.KV/Put", Etcdserverpb_PutResponse.with { $0.header.revision = id }),
        ("/etcdserverpb.KV/Range", Etcdserverpb_RangeResponse.with { $0.header.revision = id }),
        (
          "/etcdserverpb.Lease/LeaseKeepAlive",
          Etcdserverpb_LeaseKeepAliveResponse.with { $0.ttl = id }
        ),
        ("/etcdserverpb.Watch/Watch", event),
      ]
      var services: GRPCServices = GRPCServices()
      for (path, response) in responses {
        let bytes: [UInt8] = try response.serializedBytes()
        services.add(
          path,
          .streaming { _, requests, writer in
            for await _ in requests { break }
            return (try? await self.respond(to: path, with: bytes, writer: writer))
              ?? GRPCStatus(.cancelled)
          })
      }
      return try await GRPCListener(
        services: services, addresses: [ListenAddress("127.0.0.1", 0)], threads: 1)
    }

    private func respond(
      to path: String, with bytes: [UInt8], writer: GRPCResponseWriter
    ) async throws -> GRPCStatus {
      if path.hasSuffix("/Put") { puts.add(1, ordering: .relaxed) }
      switch behavior.withLock({ $0 }) {
      case .hangs: try await Task.sleep(for: FailoverTests.timeout)
      case .rejects(let status, let times) where !path.hasSuffix("/Check"):
        set(times > 1 ? .rejects(status, times: times - 1) : .serves)
        return status
      case .serves, .rejects: break
      }
      try await writer.send(bytes)
      if path.hasSuffix("/Watch") { try await Task.sleep(for: FailoverTests.timeout) }
      return .ok
    }
  }

  /// Runs `body` with a client that is connected to the first of two members. Their responses carry
  /// the numbers 1 and 2. The second member hangs until `body` changes that.
  private func withTwoMembers(
    _ body: @Sendable (ConfigClient, _ first: FakeMember, _ second: FakeMember) async throws -> Void
  ) async throws {
    let first: FakeMember = FakeMember()
    let second: FakeMember = FakeMember()
    second.set(.hangs)
    let listeners: [GRPCListener] = [try await first.listen(id: 1), try await second.listen(id: 2)]
    try await withConfigClient(
      endpoints: listeners.map { "127.0.0.1:\($0.ports[0])" }, timeout: Self.timeout
    ) { client in
      #expect(try await client.range(.key([1])).revision == 1)
      try await body(client, first, second)
    }
    for listener in listeners { try await listener.shutDown() }
  }

  @Test func aWriteIsNotSentToAMemberThatHasJustFallenSilent() async throws {
    try await withTwoMembers { client, first, second in
      first.set(.hangs)
      second.set(.serves)
      let revision: Int64 = try await client.put([1], [2])
      #expect(revision == 2)
      #expect(first.putCount == 0 && second.putCount == 1)
    }
  }

  @Test func readsAndRenewalsLeaveASilentMember() async throws {
    try await withTwoMembers { client, first, second in
      first.set(.hangs)
      second.set(.serves)
      let revision: Int64 = try await client.range(.key([1])).revision
      #expect(revision == 2)
      first.set(.serves)
      second.set(.hangs)
      let seconds: Int64? = try await client.renewLease(7)
      #expect(seconds == 1)
    }
  }

  @Test func aWatchLeavesASilentMember() async throws {
    try await withTwoMembers { client, first, second in
      let seen: Mutex<[Int64]> = Mutex([])
      try await client.watch(.prefix([]), from: 1) { batch in
        seen.withLock { $0.append(batch.revision) }
        first.set(.hangs)
        second.set(.serves)
        return batch.revision == 1
      }
      #expect(seen.withLock { $0 } == [1, 2])
    }
  }

  @Test(arguments: rejections.indices)
  func aRejectedWriteGoesToAnotherMember(rejection: Int) async throws {
    try await withTwoMembers { client, first, second in
      first.set(.rejects(Self.rejections[rejection], times: .max))
      second.set(.serves)
      let revision: Int64 = try await client.put([1], [2])
      #expect(revision == 2)
      #expect(second.putCount == 1)
    }
  }

  @Test func anOverloadedMemberIsRetriedWhileTheOtherIsSilent() async throws {
    try await withTwoMembers { client, first, second in
      first.set(.rejects(GRPCStatus(.resourceExhausted, "etcdserver: too many requests"), times: 2))
      let revision: Int64 = try await client.put([1], [2])
      #expect(revision == 1)
      #expect(first.putCount == 3 && second.putCount == 0)
    }
  }

  @Test(arguments: ["leader changed", "request timed out", "server stopped"])
  func aWriteInDoubtIsNotSentAgain(message: String) async throws {
    try await withTwoMembers { client, first, _ in
      first.set(.rejects(GRPCStatus(.unavailable, "etcdserver: \(message)"), times: 1))
      let error: ClientError? = await #expect(throws: ClientError.self) {
        try await client.put([1], [2])
      }
      #expect(error?.kind == .unknownOutcome)
      #expect(first.putCount == 1)
    }
  }

  /// The port's backlog is full, so the kernel drops further attempts to connect.
  @Test(arguments: [0, 1]) func anEndpointThatDropsPacketsIsSkipped(position: Int) async throws {
    let port: Int = try freePorts(1)[0]
    let type: Int32 = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let sockets: [Int32] = (0..<4).map { _ in socket(AF_INET, type, 0) }
    defer { for descriptor in sockets { close(descriptor) } }
    let isBound: Bool = withLoopbackAddress(port: port) { bind(sockets[0], $0, $1) } == 0
    try #require(isBound && listen(sockets[0], 0) == 0)
    for descriptor in sockets.dropFirst() {
      _ = withLoopbackAddress(port: port) { connect(descriptor, $0, $1) }
    }
    let member: FakeMember = FakeMember()
    let listener: GRPCListener = try await member.listen(id: 1)
    var endpoints: [String] = ["127.0.0.1:\(listener.ports[0])"]
    endpoints.insert("127.0.0.1:\(port)", at: position)
    _ = try await withConfigClient(endpoints: endpoints, timeout: Self.timeout) {
      try await $0.put([1], [2])
    }
    #expect(member.putCount == 1)
    try await listener.shutDown()
  }
}
