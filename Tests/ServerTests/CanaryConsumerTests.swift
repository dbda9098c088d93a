import ConfigSyncClient
import Foundation
import Logging
import RecordModel
import Sidecar
import Synchronization
import TestSupport
import Testing

/// Tests of a consumer against a member, with candidates that the test writes in place of a reconciler.
@Suite(.timeLimit(.minutes(10))) struct CanaryConsumerTests {
  /// A running consumer of `/app/` and `/tls/key`, which rejects the value `bad`.
  private final class Instance: Sendable {
    let client: ConfigClient
    let cacheFile: String = NSTemporaryDirectory() + "canary-\(UUID())"
    let deliveries: Mutex<[ConfigKeys]> = Mutex([])

    init(client: ConfigClient) { self.client = client }
    deinit { unlink(cacheFile) }

    var versions: [String] {
      deliveries.withLock { $0.map { String(decoding: $0["v"] ?? [], as: UTF8.self) } }
    }

    func isCached(_ value: String) throws -> Bool {
      try String(contentsOfFile: cacheFile, encoding: .utf8)
        .contains(Data(value.utf8).base64EncodedString())
    }

    func markerCount() async throws -> Int {
      try await client.range(.prefix(Array(ReservedKeys.consumers().utf8))).items
        .count { $0.key.reversed().starts(with: TrialMarker.suffix.utf8.reversed()) }
    }

    @discardableResult func record(_ isWanted: (ConsumerRecord) -> Bool) async throws
      -> ConsumerRecord
    {
      while true {
        if let record = try await client.consumers(of: "/app/").first(where: isWanted) {
          return record
        }
      }
    }

    @discardableResult func put(_ puts: KeyValuePairs<String, String>) async throws -> Int64 {
      let transaction: ClientTransaction = ClientTransaction(
        fences: [], puts: puts.map { (key: Array($0.utf8), value: Array($1.utf8)) }, deletes: [])
      return try #require(try await client.commit(transaction))
    }

    func select(_ folder: String, attempt: Int64 = 1, threshold: Draw? = .max) async throws {
      let selection: Selection = Selection(
        source: "acme", attempt: attempt,
        commit: try #require(CommitID(String(repeating: "1", count: 40))), step: 1,
        entries: threshold.map { [Selection.Entry(labels: ["zone": "a"], threshold: $0)] } ?? [],
        ttlSeconds: 3600)
      _ = try await client.put(CandidateKeys.selection(for: folder), ReservedKeys.encode(selection))
    }

    func withdraw() async throws {
      _ = try await client.delete(.prefix(Array(CandidateKeys.prefix.utf8)))
      while try await markerCount() > 0 {}
    }
  }

  private func run(_ body: @escaping @Sendable (Instance) async throws -> Void) async throws {
    try await ClusterFixture(count: 1).run { cluster in
      let endpoints: [String] = cluster.fixture.endpoints
      try await withConfigClient(endpoints: endpoints, timeout: .patience) { client in
        let instance: Instance = Instance(client: client)
        var settings: ConsumerSettings = ConsumerSettings(endpoints: endpoints, prefix: "/app/")
        settings.otherPrefixes = ["/tls/key"]
        settings.includesOwnKeys = true
        settings.instance = "abc"
        settings.labels = ["zone": "a"]
        settings.secrets = ["password"]
        settings.cache = .init(file: instance.cacheFile, secrets: .dispensable)
        settings.timeout = .patience
        settings.recordLifetime = .seconds(3600)
        settings.logger = .quiet
        try await instance.put([
          "/app/v": "live", "/app/old": "1", "/app/password": "first", "/tls/key": "a",
        ])
        let consumer: Consumer = Consumer(settings) { keys, _ in
          instance.deliveries.withLock { $0.append(keys) }
          if keys["v"] == Array("bad".utf8) { throw ConfigRejection("wrong: hunter2") }
        }
        try await consumer.start()
        async let _: Void = consumer.run()
        try await body(instance)
      }
    }
  }

  @Test func aCandidateArrivesWholeAndItsPromotionOnlyUpdatesTheCache() async throws {
    try await run { instance in
      try await instance.put([
        ".candidate:/app/v": "s1.10", ".candidate:/app/old": "-", ".candidate:/app/codes/0": "+x",
        ".candidate:/app/codes//": "m", ".candidate:/tls/key": "+b",
      ])
      try await instance.select("/app/")
      try await instance.record { $0.candidate?.verdict == .pending }
      try await instance.select("/tls/key/", threshold: nil)
      let record: ConsumerRecord = try await instance.record { $0.candidate?.verdict == .accepted }
      #expect(record.canary?.draw == Draw(0xba78_16bf_8f01_cfea) && record.accepted?.keys == 3)
      let keys: ConfigKeys = try #require(instance.deliveries.withLock { $0.last })
      #expect(keys.names == ["codes/0", "password", "v"] && keys.kind(of: "v") == .string)
      #expect(keys.maps == [ExactText("codes")] && keys.others[0].own?.bytes == Array("b".utf8))
      #expect(try await instance.markerCount() == 2)
      #expect(try !instance.isCached("1.10"))

      let puts: [(String, String)] = [
        ("/app/v", "1.10"), (".type:/app/v", "string"), ("/app/codes/0", "x"),
        (".type:/app/codes/", "map"), ("/tls/key", "b"),
      ]
      let revision: Int64? = try await instance.client.commit(
        ClientTransaction(
          fences: [], puts: puts.map { (Array($0.utf8), Array($1.utf8)) },
          deletes: [Array("/app/old".utf8)]))
      try await instance.record { $0.accepted?.revision == revision }
      try await instance.withdraw()
      #expect(instance.versions == ["live", "1.10"])
      #expect(try instance.isCached("1.10"))
    }
  }

  @Test func aRejectedOrWithdrawnCandidateLeavesTheLiveKeys() async throws {
    try await run { instance in
      try await instance.put([".candidate:/app/v": "+bad", ".candidate:/app/password": "shunter2"])
      try await instance.select("/app/")
      let record: ConsumerRecord = try await instance.record { $0.candidate?.verdict == .rejected }
      #expect(record.candidate?.reason == "wrong: \(Plaintext.redacted)")
      #expect(record.accepted != nil && record.rejected == nil)
      try await instance.withdraw()

      try await instance.put([".candidate:/app/v": "+good"])
      try await instance.select("/app/", attempt: 2)
      try await instance.record { $0.candidate?.verdict == .accepted }
      // A change to the live keys, as by another source, arrives together with the candidate.
      let revision: Int64 = try await instance.put(["/app/old": "2"])
      try await instance.record { $0.accepted?.revision == revision }
      try await instance.withdraw()
      // A rejected candidate is offered once more.
      #expect(instance.versions == ["live", "bad", "bad", "good", "good", "live"])
      #expect(try !instance.isCached("good"))
    }
  }
}
