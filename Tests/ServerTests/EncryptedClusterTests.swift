import ConfigSyncClient
import Encryption
import KeyServices
import Server
import Synchronization
import TestSupport
import Testing

/// Tests of three members that encrypt the keys below `/secret/`.
struct EncryptedClusterTests {
  private final class Setup: Sendable {
    let masters = Mutex(["first"])
    let isOver = Atomic(false)

    func fixture() throws -> ClusterFixture {
      var fixture = try ClusterFixture()
      let folder = fixture.folder.path
      for name in ["first", "second"] { try MasterKey.create(file: "\(folder)/\(name)") }
      for index in fixture.members.indices {
        // No request may fail here, so a busy machine must not cause an election.
        fixture.members[index].electionMilliseconds = 5_000
        fixture.members[index].encryption = {
          var settings = EncryptionSettings()
          settings.masterKeys = self.masters.withLock { $0 }.map { .local(file: "\(folder)/\($0)") }
          settings.prefixes = ["/secret/"]
          return settings
        }
      }
      return fixture
    }
  }

  private static let all = ClientRange.prefix(Array("/secret/".utf8))

  private static func with<Value: Sendable>(
    _ endpoint: String, _ body: @Sendable (ConfigClient) async throws -> Value
  ) async throws -> Value {
    try await withConfigClient(endpoints: [endpoint], timeout: .seconds(120)) { client in
      while (try? await client.range(.key([1]))) == nil { try Task.checkCancellation() }
      return try await body(client)
    }
  }

  @Test(.timeLimit(.minutes(10))) func theMasterKeyRotatesWhileSecretsAreRead() async throws {
    let setup = Setup()
    try await setup.fixture().run { cluster in
      let endpoints = cluster.fixture.endpoints
      let puts = (1000..<2000).map {
        (key: Array("/secret/\($0)".utf8), value: Array("value \($0)".utf8))
      }
      _ = try await Self.with(endpoints[0]) {
        try await $0.commit(.init(fences: [], puts: puts, deletes: []))
      }
      try await withThrowingTaskGroup { group in
        for endpoint in endpoints {
          group.addTask {
            try await Self.with(endpoint) { client in
              repeat {
                let items = try await client.range(Self.all).items
                #expect(items.map(\.value) == puts.map(\.value))
              } while !setup.isOver.load(ordering: .relaxed)
            }
          }
        }
        for (index, masters) in [["first", "second"], ["second"], ["second"]].enumerated() {
          setup.masters.withLock { $0 = masters }
          try await Self.with(endpoints[index]) { client in
            #expect(try await client.rotateKeyring().masterKeys.count == masters.count)
            _ = try await client.put(puts[index].key, puts[index].value)
          }
        }
        setup.isOver.store(true, ordering: .relaxed)
        try await group.waitForAll()
      }
      await cluster.stop(2)
      try await cluster.start(2)
      let items = try await Self.with(endpoints[2]) {
        try await $0.range(Self.all, secrets: .marked).items
      }
      #expect(
        items.map(\.value) == puts.map(\.value) && items.allSatisfy { $0.secrecy == .encrypted })
    }
  }

  @Test(.timeLimit(.minutes(10))) func clientsOfAllMembersCountByComparingAnEncryptedValue()
    async throws
  {
    try await Setup().fixture().run { cluster in
      let (key, endpoints) = (Array("/secret/count".utf8), cluster.fixture.endpoints)
      _ = try await Self.with(endpoints[0]) { try await $0.put(key, [0]) }
      try await withThrowingTaskGroup { group in
        for endpoint in endpoints + endpoints {
          group.addTask {
            try await Self.with(endpoint) { client in
              var added = 0
              while added < 4 {
                let value = try await client.range(.key(key)).items[0].value
                let result = try await client.transact(
                  if: [.init(key, .equal, .value(value))],
                  then: [.put(key: key, value: [value[0] + 1])], else: [])
                if result.succeeded { added += 1 }
              }
            }
          }
        }
        try await group.waitForAll()
      }
      #expect(
        try await Self.with(endpoints[1]) { try await $0.range(.key(key)).items[0].value } == [24])
    }
  }
}
