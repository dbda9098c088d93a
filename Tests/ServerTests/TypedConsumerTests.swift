import ConfigSyncClient
import Logging
import RecordModel
import Records
import Sidecar
import TestSupport
import Testing

/// Tests of consumers that follow more than one range: type marks, further prefixes and single keys.
@Suite(.timeLimit(.minutes(10))) struct TypedConsumerTests {
  private typealias Deliveries = AsyncStream<ConfigKeys>

  private func follow(
    prefixes: [String],
    _ body: @escaping @Sendable (ConfigClient, Deliveries) async throws -> Void
  ) async throws {
    try await ClusterFixture(count: 1).run { cluster in
      let endpoints: [String] = cluster.fixture.endpoints
      try await withConfigClient(endpoints: endpoints, timeout: .patience) { client in
        var settings: ConsumerSettings = ConsumerSettings(endpoints: endpoints, prefix: prefixes[0])
        settings.otherPrefixes = Array(prefixes.dropFirst())
        settings.includesOwnKeys = true
        settings.timeout = .patience
        settings.logger = .quiet
        let (stream, sink) = AsyncStream.makeStream(of: ConfigKeys.self)
        let consumer: Consumer = Consumer(settings) { keys, _ in sink.yield(keys) }
        try await consumer.start()
        async let _: Void = consumer.run()
        _ = await stream.next()
        try await body(client, stream)
      }
    }
  }

  @discardableResult private func commit(
    puts: KeyValuePairs<String, String>, deletes: [String] = [], to client: ConfigClient
  ) async throws -> Int64 {
    let transaction: ClientTransaction = ClientTransaction(
      fences: [], puts: puts.map { (key: Array($0.utf8), value: Array($1.utf8)) },
      deletes: deletes.map { Array($0.utf8) })
    return try #require(try await client.commit(transaction))
  }

  @Test func aValueArrivesOnceAndWithItsType() async throws {
    try await follow(prefixes: ["/app/"]) { client, deliveries in
      for round in 1...10 {
        try await commit(puts: ["/app/v": "\(round).10", ".type:/app/v": "string"], to: client)
        #expect(await deliveries.next()?.kind(of: "v") == .string)
        try await commit(puts: ["/app/v": "\(round)"], deletes: [".type:/app/v"], to: client)
        #expect(await deliveries.next()?.kind(of: "v") == .number)
        try await commit(puts: [".type:/app/v": "string"], to: client)
        #expect(await deliveries.next()?.kind(of: "v") == .string)
        try await commit(puts: ["/app/v": "next"], deletes: [".type:/app/v"], to: client)
        #expect(await deliveries.next()?["v"] == Array("next".utf8))
      }
    }
  }

  @Test func allPrefixesAreOfOneRevision() async throws {
    try await follow(prefixes: ["/app/", "/tls/key"]) { client, deliveries in
      for round in 1...20 {
        try await commit(puts: ["/app/cert": "\(round)", "/tls/key": "\(round)"], to: client)
      }
      while let keys: ConfigKeys = await deliveries.next() {
        #expect(keys["cert"] == keys.others[0].own?.bytes)
        if keys["cert"] == Array("20".utf8) { break }
      }
    }
  }

  @Test func theRecordOfASingleKeyIsJudgedByThatKey() async throws {
    try await follow(prefixes: ["/app/", "/tls/key"]) { client, _ in
      let revision: Int64 = try await commit(puts: ["/tls/key": "a", "/app/a": "b"], to: client)
      var rollout: Adoption = Adoption(of: revision)
      while rollout.ready.count < 2 { try await rollout.look(at: "/", client) }
      #expect(rollout.readyInstances == 1 && rollout.progress == (done: 1, total: 1))
      var stale: ConsumerRecord = try #require(rollout.ready.first { $0.key == "/tls/key" })
      stale.accepted = ConsumerRecord.Position(revision: revision - 1, keys: 0, since: "")
      rollout.update(consumers: [stale])
      #expect(rollout.behind == [stale])
    }
  }
}

extension AsyncStream where Element: Sendable {
  fileprivate func next() async -> Element? { await first { _ in true } }
}
