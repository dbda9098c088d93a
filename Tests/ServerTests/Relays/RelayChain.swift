import ConfigSyncClient
import Foundation
import GRPCCore
import Logging
import Relay
import TestSupport
import Testing

/// The newest etcd, which relays need; nil if `make setup` could not install it.
let newestEtcd: String? = {
  let path: String = repository.path + "/.build-etcd/newest/usr/bin/etcd"
  return FileManager.default.fileExists(atPath: path) ? path : nil
}()

/// Runs `body` with the endpoint of the last of several chained relays in this process. They write no records, so the
/// store has only the test's keys and leases.
///
/// - Parameter prefixes: by default all keys.
func withRelays(
  count: Int = 2, before endpoint: String, prefixes: [String] = [""],
  credentials: ClientCredentials? = nil,
  _ body: @escaping @Sendable (String) async throws -> Void
) async throws {
  guard count > 0 else { return try await body(endpoint) }
  var settings: RelaySettings = RelaySettings(endpoints: [endpoint], prefixes: prefixes)
  settings.credentials = credentials
  settings.clientURLs = ["http://127.0.0.1:0"]
  settings.writesRecords = false
  settings.upstreamTimeout = .patience
  settings.requestTimeout = .patience
  let server: RelayServer = RelayServer(settings, logger: .quiet)
  let (ports, started) = AsyncStream.makeStream(of: Int.self)
  try await withThrowingTaskGroup(of: Void.self) { group in
    defer { group.cancelAll() }
    group.addTask {
      defer { started.finish() }
      try await server.run { started.yield($0.clients[0]) }
    }
    guard let port: Int = await ports.first(where: { _ in true }) else {
      return try await group.waitForAll()
    }
    let own: String = "http://127.0.0.1:\(port)"
    try await withConfigClient(endpoints: [own], credentials: credentials, timeout: .patience) {
      client in
      _ = try await client.range(.key(Array((prefixes[0] + "a").utf8)))
    }
    try await withRelays(
      count: count - 1, before: own, prefixes: prefixes, credentials: credentials, body)
  }
}

/// Runs `body` with the endpoint of a new etcd, once that answers.
func withNewestEtcd(_ body: (String) async throws -> Void) async throws {
  let etcd: EtcdProcess = try EtcdProcess(
    program: try #require(newestEtcd), operations: RandomRequests.operations)
  defer { if let panic: String = etcd.stop() { Issue.record("etcd has ended: \(panic)") } }
  let server: ServerUnderTest = try ServerUnderTest(etcd.endpoint)
  async let connections: Void = server.client.runConnections()
  await server.untilItLeads()
  server.client.beginGracefulShutdown()
  try await connections
  try await body(etcd.endpoint)
}
