import Foundation
import TestSupport
import Testing

/// The differential test and etcd's clients for Python, through two chained relays.
@Suite(.slow, .serialized) struct RelayClientTests {
  private static let requests: Int = EtcdDifferentialTests.setting("DIFFERENTIAL_REQUESTS") ?? 600

  /// With the prefix `b`, the relays answer some requests and forward the others.
  @Test(.enabled(if: EtcdProcess.program != nil), arguments: ["", "b"])
  func everyAnswerIsEtcdsInFrontOfAMember(prefix: String) async throws {
    let etcd = try EtcdProcess(
      program: try #require(EtcdProcess.program), operations: RandomRequests.operations)
    defer { if let panic = etcd.stop() { Issue.record("etcd has ended: \(panic)") } }
    let reference: String = etcd.endpoint
    try await ClusterFixture(count: 1).run { cluster in
      try await withRelays(before: cluster.fixture.endpoints[0], prefixes: [prefix]) { relay in
        try await EtcdDifferentialTests.compare(relay, with: reference, count: Self.requests)
      }
    }
  }

  @Test(.enabled(if: newestEtcd != nil)) func everyAnswerIsEtcdsInFrontOfEtcd() async throws {
    try await withNewestEtcd { reference in
      try await withNewestEtcd { upstream in
        try await withRelays(before: upstream) { relay in
          try await EtcdDifferentialTests.compare(relay, with: reference, count: Self.requests)
        }
      }
    }
  }

  @Test(.enabled(if: hasPythonClients), arguments: ["etcd3", "etcd3gw", "aetcd"])
  func clientsOfPythonWorkInFrontOfAMember(client: String) async throws {
    try await ClusterFixture(count: 1).run {
      try await Self.run(client, before: $0.fixture.endpoints[0])
    }
  }

  @Test(
    .enabled(if: hasPythonClients && newestEtcd != nil), arguments: ["etcd3", "etcd3gw", "aetcd"])
  func clientsOfPythonWorkInFrontOfEtcd(client: String) async throws {
    try await withNewestEtcd { try await Self.run(client, before: $0) }
  }

  private static func run(_ client: String, before endpoint: String) async throws {
    let python: String = try #require(pythonOfClient(client))
    let script: String = repository.path + "/Tests/ServerTests/Fixtures/\(client)_client.py"
    try await withRelays(before: endpoint) { relay in
      let port: String = String(relay.split(separator: ":")[2])
      let (status, output) = try await executeOnThread(python, [script, "127.0.0.1", port])
      #expect(status == 0, "\(output)")
    }
  }
}
