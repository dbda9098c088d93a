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

  /// The first read decrypts, and later ones are rewritten from the cache. Values of 5,000 bytes are stored
  /// outside the key tree's leaves, and those of 70,000 make a response too large for the event loop.
  @Test(.timeLimit(.minutes(10))) func cachedSecretsGiveTheSameResponses() async throws {
    try await Setup().fixture().run { cluster in
      try await Self.with(cluster.fixture.endpoints[0]) { client in
        var expected: [[UInt8]: [UInt8]] = [:]
        for size in [0, 1, 127, 128, 5_000, 70_000] {
          for prefix in ["/plain/", "/secret/", "/unencrypted/"] {
            let key: [UInt8] = Array("\(prefix)\(size)".utf8)
            expected[key] = [UInt8](repeating: 0xf7, count: size)
            _ = try await client.put(key, [UInt8](repeating: 0xf7, count: size))
          }
          let all: ClientRange = .prefix(Array("/".utf8))
          let decrypted = try await client.range(all, secrets: .marked).items
          #expect(try await client.range(all, secrets: .marked).items == decrypted)
          let secrets: [Bool] = decrypted.map { $0.key.starts(with: "/secret/".utf8) }
          #expect(decrypted.map { $0.secrecy == .encrypted } == secrets)
          let opened = try await client.range(all).items
          #expect(opened.count == expected.count)
          #expect(opened.allSatisfy { $0.value == expected[$0.key] && $0.secrecy != .encrypted })
          let hidden = try await client.range(all, secrets: .hidden).items
          #expect(hidden.map { $0.value == Array("(sealed)".utf8) } == secrets)
        }
      }
    }
  }

  /// Puts that the store refuses, because another member's came first, must be retried and applied once.
  @Test(.integration, .timeLimit(.minutes(10)), arguments: [1, 3])
  func concurrentPutsOfAKeyAreEachAppliedOnce(
    members: Int
  ) async throws {
    try await Setup().fixture().run { cluster in
      let key: [UInt8] = Array("/secret/busy".utf8)
      let endpoints: [String] = cluster.fixture.endpoints
      // With fewer puts than attempts, none can lose all of its own.
      let count: Int = members == 1 ? 200 : EncryptionLimits.attempts - 2
      _ = try await Self.with(endpoints[0]) { try await $0.put(key, [255]) }
      try await withThrowingTaskGroup { group in
        for member in 0..<members {
          group.addTask {
            try await Self.with(endpoints[member]) { client in
              try await withThrowingTaskGroup { puts in
                for number in stride(from: member, to: count, by: members) {
                  puts.addTask {
                    let revision = try await client.put(key, [UInt8(number)])
                    let stored = try await client.range(.key(key), at: revision).items
                    #expect(stored.map(\.value) == [[UInt8(number)]])
                  }
                }
                try await puts.waitForAll()
              }
            }
          }
        }
        try await group.waitForAll()
      }
      let version: Int64 = try await Self.with(endpoints[0]) {
        try await $0.range(.key(key)).items[0].version
      }
      #expect(version == Int64(count) + 1)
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
