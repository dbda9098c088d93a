import ConfigSyncClient
import ConfigSyncProvider
import Configuration
import Logging
import RecordModel
import Sidecar
import Synchronization
import TestSupport
import Testing

/// Tests of the library against members. The scenarios in `CLITests/Consumers` have restores, logins and etcd.
@Suite(.timeLimit(.minutes(10))) struct LiveConfigurationTests {
  private typealias Live = LiveConfiguration<[String: Int]>

  private func run(
    members: Int = 1,
    _ body:
      @escaping @Sendable (RunningCluster, ConfigClient, ConsumerSettings) async throws -> Void
  ) async throws {
    try await ClusterFixture(count: members, expectsElections: true).run { cluster in
      try await withConfigClient(endpoints: cluster.fixture.endpoints, timeout: .patience) {
        client in
        var settings = ConsumerSettings(endpoints: cluster.fixture.endpoints, prefix: "/app/")
        (settings.timeout, settings.recordLifetime, settings.logger) = (
          .patience, .seconds(3600), .quiet
        )
        try await commit(0, client)
        try await body(cluster, client, settings)
      }
    }
  }

  /// Sets 100 keys to a number, and repeats that until the cluster takes it.
  @discardableResult private func commit(_ number: Int, _ client: ConfigClient) async throws
    -> Int64
  {
    let puts = (0..<100).map { (key: Array("/app/k\($0)".utf8), value: Array("\(number)".utf8)) }
    while true {
      try Task.checkCancellation()
      if let revision = try? await client.commit(.init(fences: [], puts: puts, deletes: [])) {
        return revision
      }
    }
  }

  /// Returns the record of the only consumer, once it is as wanted.
  private func record(_ client: ConfigClient, _ isWanted: (ConsumerRecord) -> Bool) async throws
    -> ConsumerRecord
  {
    while true {
      if let record = try await client.consumers().first(where: isWanted) { return record }
    }
  }

  /// Only a lower bound is checked, which a slow machine can't break.
  @Test func eachRetryWaitsAFullPauseAfterItsRejection() async throws {
    try await run { _, client, settings in
      let pause: Duration = .milliseconds(300)
      var settings: ConsumerSettings = settings
      settings.retryPause = pause
      let (attempts, sink) = AsyncStream.makeStream(of: Range<ContinuousClock.Instant>.self)
      let consumer: Consumer = Consumer(settings) { keys, _ in
        guard keys["k0"] == Array("13".utf8) else { return }
        let start: ContinuousClock.Instant = .now
        // A free-running timer would fire during this check.
        try await Task.sleep(for: pause)
        sink.yield(start..<ContinuousClock.now)
        throw ConfigRejection("unlucky")
      }
      try await consumer.start()
      async let _: Void = consumer.run()
      try await commit(13, client)
      var previousEnd: ContinuousClock.Instant?
      for await attempt in attempts.prefix(3) {
        if let previousEnd { #expect(attempt.lowerBound - previousEnd >= pause) }
        previousEnd = attempt.upperBound
      }
    }
  }

  @Test func aRejectedRevisionLeavesTheValueAndIsReported() async throws {
    try await run { _, client, settings in
      let alerts = Mutex<[String]>([])
      let live = try await Live(settings) { values in
        if values["k0"] == 13 { throw ConfigRejection("unlucky") }
      } alert: { alert in
        alerts.withLock { $0.append("\(alert)") }
      }
      let running = Task { try await live.run() }
      _ = try await record(client) { $0.accepted != nil }
      let (good, bad) = (try await commit(1, client), try await commit(13, client))
      let told = try await record(client) { $0.rejected != nil }
      #expect(
        told.accepted?.revision == good && told.rejected?.revision == bad
          && told.reason == "unlucky")
      #expect(live.value["k0"] == 1 && live.current.revision == good)
      #expect(alerts.withLock { $0 } == ["revision \(bad) was rejected: unlucky"])

      // The record comes back after its lease is lost, and the next change builds on the rejected keys.
      for lease in try await client.leases() { try await client.revokeLease(lease) }
      _ = try await client.delete(.key(Array("/app/k0".utf8)))
      #expect(try await record(client) { $0.rejected == nil }.accepted?.keys == 99)
      #expect(live.value["k0"] == nil && live.value["k1"] == 13)
      running.cancel()
      try await running.value
      #expect(await live.snapshots.reduce(0) { count, _ in count + 1 } == 1)
    }
  }

  @Test(.slow) func snapshotsAreWholeAndInOrderWhileMembersFailAndHistoryIsCompacted()
    async throws
  {
    try await run(members: 3) { cluster, client, settings in
      let live = try await Live(settings)
      async let _ = live.run()
      async let seen = live.snapshots.prefix { $0.value["k0"] != 99 }.reduce(into: []) {
        $0.append($1)
      }
      for member in 0..<3 {
        await cluster.stop(member)
        for number in 1...5 {
          // A compaction fails during an election, and the next one makes up for it.
          try? await client.compact(at: commit(10 * member + number, client))
        }
        for await snapshot in live.snapshots where snapshot.value["k0"] == 10 * member + 5 { break }
        try await cluster.start(member)
      }
      try await commit(99, client)
      let snapshots = await seen
      #expect(
        !snapshots.isEmpty
          && snapshots.allSatisfy { $0.value.count == 100 && Set($0.value.values).count == 1 })
      #expect(zip(snapshots, snapshots.dropFirst()).allSatisfy { $0.revision < $1.revision })
    }
  }

  @Test func aConsumerOfAllKeysDoesNotFollowItsOwnRecord() async throws {
    try await run { _, client, settings in
      var settings = settings
      settings.prefix = "/"
      let live = try await LiveConfiguration(settings, making: { $0.names })
      async let _ = live.run()
      _ = try await record(client) { $0.accepted != nil }
      let revision = try await commit(1, client)
      let told = try await record(client) { $0.accepted?.revision ?? 0 >= revision }
      #expect(told.accepted?.revision == revision && live.value.count == 100)
    }
  }

  @Test func theProviderDeliversAcceptedChangesOfAValue() async throws {
    try await run { _, client, settings in
      let provider = try await StoreProvider(settings) { _ = try $0.requiredInt(forKey: "k0") }
      async let _ = provider.run()
      try await ConfigReader(provider: provider).watchInt(forKey: "k0") { updates in
        var values = updates.makeAsyncIterator()
        #expect(await values.next(isolation: #isolation) == 0)
        _ = try await client.put(Array("/app/k1".utf8), Array("1".utf8))
        _ = try await client.put(Array("/app/k0".utf8), Array("many".utf8))
        #expect(
          try await record(client) { $0.rejected != nil }.reason?.contains(
            "/app/k0: expected an integer") == true)
        try await commit(7, client)
        #expect(await values.next(isolation: #isolation) == 7)
      }
      let first = try await provider.watchSnapshot { await $0.first { _ in true } }
      #expect(try first?.value(forKey: ["k99"], type: .int).value == 7)
    }
  }
}
