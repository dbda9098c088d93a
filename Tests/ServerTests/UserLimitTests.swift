import ConfigSyncClient
import EtcdProtos
import GRPCServer
import Store
import TestSupport
import Testing

@testable import EtcdAPI
@testable import Server

/// Tests of the limits that keep one user from using up a member.
struct UserLimitTests {
  private func isRefused(_ body: () throws -> Void) -> Bool {
    do {
      try body()
      return false
    } catch {
      return (error as? GRPCStatus)?.code == .resourceExhausted
    }
  }

  @Test func connectionsCountUntilTheyClose() {
    var limits = UserLimits()
    limits.connections = 2
    let shares = UserShares(limits)
    let connections = (0..<3).map { _ in ClientConnection() }
    func take(_ number: Int, _ user: String = "ada") -> Bool {
      !isRefused { try shares.take(1, of: user, over: connections[number], at: 0) }
    }
    #expect(take(0) && take(1) && take(0), "a further request needs no further connection")
    #expect(!take(2))
    #expect(take(2, "bob"), "another user has a share of its own")
    connections[0].close()
    #expect(take(2))
  }

  @Test func aLargeRequestPassesAndTheNextOnesWait() {
    var limits = UserLimits()
    limits.requestBytes = 100
    let shares = UserShares(limits)
    func take(_ bytes: Int, at second: Int64) -> Bool {
      !isRefused { try shares.take(bytes, of: "ada", over: nil, at: second) }
    }
    #expect(take(60, at: 0) && take(60, at: 0) && !take(1, at: 0))
    #expect(take(450, at: 1))
    #expect(!take(1, at: 4) && take(1, at: 5))
    #expect(take(1, at: 4), "a request that is counted late")
    #expect(take(1, at: .max), "a long pause forgives everything")
    let connection = ClientConnection()
    #expect(!isRefused { try shares.take(500, of: "bob", over: connection, at: 0) })
    connection.close()
    #expect(isRefused { try shares.take(1, of: "bob", over: ClientConnection(), at: 0) })
  }

  @Test func aMemberRefusesWhatIsTooMuch() async throws {
    var fixture = try ClusterFixture(count: 1)
    (fixture.members[0].maxUserLeases, fixture.members[0].maxUserWatches) = (2, 1)
    try await fixture.run { cluster in
      try await withConfigClient(endpoints: cluster.fixture.endpoints, timeout: .patience) {
        client in
        func isRefused(_ what: String, _ body: () async throws -> Void) async -> Bool {
          do {
            try await body()
            return false
          } catch {
            return "\(error)".contains("has reached --max-user-\(what)")
          }
        }
        let first = try await client.grantLease(seconds: 3600)
        _ = try await client.grantLease(seconds: 3600)
        #expect(await isRefused("leases") { _ = try await client.grantLease(seconds: 3600) })
        try await client.revokeLease(first.id)
        _ = try await client.grantLease(seconds: 3600)
        // The second watch is refused while the first is open.
        let (opened, signal) = AsyncStream.makeStream(of: Void.self)
        let task = Task {
          try await client.watch(.key([1]), created: { signal.finish() }) { _ in true }
        }
        for await _ in opened {}
        #expect(await isRefused("watches") { try await client.watch(.key([2])) { _ in false } })
        task.cancel()
        _ = await task.result
      }
    }
  }
}
