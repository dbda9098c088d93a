import ConfigSyncClient
import Daemon
import Foundation
import Reconciler
import RecordModel
import Synchronization
import TestSupport
import Testing

@testable import Server

/// Tests of the leases that decide which reconciler works.
struct SourceLeaseTests {
  @Test func oneHoldsALeaseUntilItEnds() async throws {
    try await ClusterFixture().run { cluster in
      try await withConfigClient(endpoints: cluster.fixture.endpoints, timeout: .patience) {
        client in
        _ = try await ClusterEndToEndTests.untilReady { try await client.range(.prefix([])) }
        let time = Mutex(Duration.zero)
        func lease(_ name: String) -> EtcdSourceLease {
          EtcdSourceLease(client, name: name, seconds: 3600) { time.withLock { $0 } }
        }
        let (one, two) = (lease("one"), lease("two"))
        #expect(try await one.holder(of: "acme") == nil)
        #expect(try await two.holder(of: "acme") == "one")
        #expect(try await two.holder(of: "other") == nil)
        #expect(try await one.holder(of: "other") == "two")
        // The lease has ended by the holder's clock, but the store still has it.
        time.withLock { $0 = .seconds(3601) }
        #expect(try await one.holder(of: "acme") == nil, "it still has it")
        // A lease key that is not attached to a lease has no holder.
        let copied = Array(ReservedKeys.lease(of: "copied").utf8)
        _ = try await client.put(copied, Array("ghost".utf8))
        #expect(try await one.holder(of: "copied") == nil)
        #expect(try await two.holder(of: "copied") == "one")
        // A reconciler can release the lease of one source and keep the others.
        await one.release("copied")
        #expect(try await two.holder(of: "copied") == nil)
        #expect(try await two.holder(of: "acme") == "one")
        #expect(try await one.otherHolder(of: "copied") == "two")
        #expect(try await one.otherHolder(of: "acme") == nil, "it is its own")
        #expect(try await one.otherHolder(of: "none") == nil)
        // When `keep` is cancelled, it releases all leases.
        let third = lease("three")
        #expect(try await third.holder(of: "third") == nil)
        let keeping = Task { await third.keep(on: ContinuousClock()) }
        keeping.cancel()
        await keeping.value
        #expect(try await two.holder(of: "third") == nil)
        let key = Array(ReservedKeys.lease(of: "third").utf8)
        let item = try #require(try await client.range(.key(key)).items.first)
        #expect(item.value == Array("two".utf8) && item.lease != 0)
      }
    }
  }

  /// A watch under `/` leaves out the program's records, but a watch of a source's ring key must
  /// report it.
  @Test func ringsAreHeardThroughTheStore() async throws {
    try await ClusterFixture().run { cluster in
      try await withConfigClient(endpoints: cluster.fixture.endpoints, timeout: .patience) {
        client in
        _ = try await ClusterEndToEndTests.untilReady { try await client.range(.prefix([])) }
        let target = EtcdConfigTarget(client)
        let key = ReservedKeys.ring(of: "acme")
        let (heard, hear) = AsyncStream.makeStream(of: [[UInt8]].self)
        await withTaskGroup(of: Void.self) { group in
          group.addTask { try? await target.watch(under: key) { _, keys in hear.yield(keys) } }
          var iterator = heard.makeAsyncIterator()
          #expect(await iterator.next() == [], "it has begun")
          _ = try? await client.put(Array(key.utf8), [1])
          #expect(await iterator.next() == [Array(key.utf8)])
          group.cancelAll()
        }
      }
    }
  }

  @Test(.timeLimit(.minutes(5))) func whoIsBesideTheLeaderWorks() async throws {
    try await ClusterFixture().run { cluster in
      // Repeat until all members name the same leader: it may change while they are asked.
      while true {
        var holders: [String?] = []
        for member in cluster.fixture.members {
          let holder = try await withConfigClient(
            endpoints: member.listenClientURLs, timeout: .patience
          ) { client in
            while true {
              do {
                return try await LeadershipLease(client).holder(of: "acme")
              } catch is StoreFailure {
                try await Task.sleep(for: .milliseconds(20))
              }
            }
          }
          holders.append(holder)
        }
        let others = holders.compactMap(\.self)
        if others.count == holders.count - 1, Set(others).count == 1 { return }
      }
    }
  }
}
