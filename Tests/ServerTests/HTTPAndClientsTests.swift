import Foundation
import TestSupport
import Testing

/// True if `make setup` has installed etcd's clients for Python.
let hasPythonClients = ["etcd3", "etcd3gw", "aetcd"].allSatisfy { pythonOfClient($0) != nil }

/// Tests of a member with unchanged clients from other projects.
@Suite(.serialized)
struct HTTPAndClientsTests {
  private static func script(_ name: String) -> String {
    repository.appendingPathComponent("Tests/ServerTests/Fixtures/\(name).py").path
  }

  private func run(
    _ python: String, _ script: String, first: [String] = [], separatingPort: Bool
  ) async throws {
    try await ClusterFixture(count: 1).run { cluster in
      let address = cluster.fixture.endpoints[0].replacingOccurrences(of: "http://", with: "")
      let arguments =
        separatingPort ? address.split(separator: ":").map(String.init) : [address]
      // Run the client on its own thread: the member in this process needs the shared threads to
      // answer.
      let (status, output) = try await onThread {
        Result { try execute(python, [HTTPAndClientsTests.script(script)] + first + arguments) }
      }.get()
      #expect(status == 0, "\(output)")
    }
  }

  @Test func theGatewayAnswersAsEtcdDoes() async throws {
    try await run("python3", "gateway", separatingPort: false)
  }

  /// Uses the official gRPC client for Python.
  @Test(.integration, .enabled(if: pythonOfClient("grpcio") != nil))
  func whatCanBeCalledIsDiscovered() async throws {
    let python = try #require(pythonOfClient("grpcio"))
    try await run(python, "discovery", separatingPort: false)
  }

  @Test(.integration, .enabled(if: hasPythonClients), arguments: ["etcd3", "aetcd"])
  func clientsOfPythonLogIn(client: String) async throws {
    let python = try #require(pythonOfClient(client))
    try await run(python, "auth", first: [client], separatingPort: true)
  }

  @Test(.integration, .enabled(if: hasPythonClients), arguments: ["etcd3", "etcd3gw", "aetcd"])
  func clientsOfPythonWorkUnchanged(client: String) async throws {
    let python = try #require(pythonOfClient(client))
    try await run(python, "\(client)_client", separatingPort: true)
  }
}
