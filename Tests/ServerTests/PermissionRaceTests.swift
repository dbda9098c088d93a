import ConfigModel
import ConfigSyncClient
import Foundation
import StoreModel
import Synchronization
import TestSupport
import Testing

/// A test of writes that race with changes of the rights that they need.
struct PermissionRaceTests {
  private static let root = ClientCredentials(user: "root", password: "secret")
  private static let ann = ClientCredentials(user: "ann", password: "pw")
  private static let epoch = Array("/epoch".utf8)
  private static let changes = 100

  private func prepare(_ endpoints: [String]) async throws {
    try await withConfigClient(endpoints: endpoints, timeout: .patience) { client in
      for user in [Self.root, Self.ann] {
        try await client.addUser(user.user, password: user.password)
      }
      try await client.giveRole("root", to: "root")
      try await client.addRole("ann")
      try await client.giveRole("ann", to: "ann")
      try await client.setAuth(enabled: true)
    }
  }

  /// Gives and takes the right to write, each time at the revision that also writes `epoch`.
  private func changeRights(_ endpoints: [String]) async throws {
    let keys = KeySpan(prefix: "/ann/".utf8)
    try await withConfigClient(endpoints: endpoints, credentials: Self.root, timeout: .patience) {
      client in
      for number in 0..<Self.changes {
        let mayWrite = number % 2 == 0
        let transaction = ClientTransaction(
          fences: [], puts: [(Self.epoch, [mayWrite ? 1 : 0])], deletes: [])
        let answer = try await client.publish(
          transaction,
          with: [mayWrite ? .grant(keys, .write, to: "ann") : .revoke(keys, from: "ann")],
          at: try await client.authStatus().revision)
        guard case .applied = answer else { throw Unexpected(answer: String(describing: answer)) }
      }
    }
  }

  private struct Unexpected: Error { var answer: String }

  /// Writes until `isOver`, and returns the revisions of the writes that were allowed.
  private func write(
    _ endpoints: [String], _ name: Int, until isOver: Over
  ) async throws -> (allowed: [Int64], refused: Int) {
    try await withConfigClient(endpoints: endpoints, credentials: Self.ann, timeout: .patience) {
      client in
      var (allowed, refused): ([Int64], Int) = ([], 0)
      while !isOver.flag.load(ordering: .relaxed) {
        do {
          allowed.append(try await client.put(Array("/ann/\(name)".utf8), [1]))
        } catch let error as ClientError where error.description.contains("permission denied") {
          refused += 1
        }
      }
      return (allowed, refused)
    }
  }

  /// Each allowed write lies at a revision at which the right was there, whatever the order was in which
  /// the requests arrived.
  @Test(.slow) func theLogDecidesWhichCameFirst() async throws {
    try await ClusterFixture(count: 3).run { cluster in
      let endpoints = cluster.fixture.endpoints
      try await prepare(endpoints)
      let isOver = Over()
      async let writers = withThrowingTaskGroup(of: (allowed: [Int64], refused: Int).self) {
        group in
        for name in 0..<6 {
          group.addTask { try await write([endpoints[name % 3]], name, until: isOver) }
        }
        return try await group.reduce(into: (allowed: [Int64](), refused: 0)) { all, one in
          all.allowed += one.allowed
          all.refused += one.refused
        }
      }
      do {
        try await changeRights(endpoints)
        isOver.flag.store(true, ordering: .relaxed)
      } catch {
        isOver.flag.store(true, ordering: .relaxed)
        throw error
      }
      let (allowed, refused) = try await writers
      let epochs = try await withConfigClient(
        endpoints: endpoints, credentials: Self.root, timeout: .patience
      ) { client in
        let found = Mutex<[(revision: Int64, mayWrite: Bool)]>([])
        let now = try await client.range(.key(Self.epoch)).revision
        try await client.history(of: .key(Self.epoch), through: now) { batch in
          found.withLock { $0.append((batch.revision, batch.events.last?.value == [1])) }
        }
        return found.withLock { $0 }
      }
      #expect(epochs.count == Self.changes && !allowed.isEmpty && refused > 0)
      for revision in allowed {
        let before = epochs.last { $0.revision < revision }
        #expect(before?.mayWrite == true, "a write at \(revision) had no right")
      }
    }
  }

  private final class Over: Sendable { let flag = Atomic(false) }
}
