import Testing

@testable import Store

struct ReplicaTests {
  private static func put(
    _ key: String, _ value: String, at revision: Int64, secret: ReplicaItem.Secret? = nil
  )
    -> ReplicaItem
  {
    ReplicaItem(
      KeyValue(
        key: Key(key), value: Array(value.utf8), createRevision: Revision(2),
        modRevision: Revision(revision),
        version: revision - 1, lease: 0), secret: secret)
  }

  private static func replica(_ items: [ReplicaItem], historyBytes: Int = 1 << 20) -> Replica {
    Replica(
      of: [.prefix("/")], cluster: 1, revision: Revision(2), items: items,
      historyBytes: historyBytes)
  }

  private static func apply(_ change: ReplicaItem, to replica: Replica) {
    let revision: Revision = change.item.modRevision
    replica.apply([ReplicaBatch(revision: revision, changes: [change])], through: revision)
  }

  @Test func recordsAndLongValuesStayInMemory() {
    let items: [ReplicaItem] = [
      Self.put("/.configsync/sources/a/commits/1", String(repeating: "r", count: 1_000), at: 2),
      Self.put("/long", String(repeating: "l", count: 100_000), at: 2),
    ]
    #expect(Self.replica(items).newest.items(in: .prefix("/")) == items)
  }

  @Test func noAnswerContainsASecret() {
    let secret: ReplicaItem = Self.put("/a", "", at: 2, secret: .known(Array("hush".utf8)))
    let state: ReplicaState = Self.replica([secret]).newest
    let answer: [UInt8] = state.answer(RangeQuery(.prefix("/"))).response(header: [])
    #expect(!answer.contains(Array("hush".utf8)))
    #expect(answer.contains(ReplicaItem.hidden))
    #expect(state.item("/a")?.value == Array("hush".utf8))
  }

  @Test func anEmptySecretIsNotWithheld() {
    let replica: Replica = Self.replica([
      Self.put("/empty", "", at: 2, secret: .known([])),
      Self.put("/missing", "", at: 2, secret: .withheld),
    ])
    #expect(replica.newest.withheldKeys == ["/missing"])
    replica.amend([Self.put("/missing", "", at: 2, secret: .known([1]))])
    #expect(replica.newest.withheldKeys == [])
    #expect(replica.revision == Revision(2))
  }

  @Test func theSizeFollowsTheKeysAndTheHistoryIsBounded() {
    let replica: Replica = Self.replica([], historyBytes: 100_000)
    for revision in Int64(3)...1_000 {
      Self.apply(Self.put("/a", "value", at: revision), to: replica)
    }
    #expect(replica.newest.byteCount == Self.put("/a", "value", at: 3).byteCount)
    #expect(replica.state(at: Revision(995)) != nil)
    #expect(replica.state(at: Revision(900)) == nil)
    Self.apply(ReplicaItem(deleting: "/a", at: Revision(1_001)), to: replica)
    #expect(replica.newest.byteCount == 0)
  }

  @Test func aWatchCatchesUpWithMoreRevisionsThanOneDelivery() throws {
    let replica: Replica = Self.replica([], historyBytes: 1 << 30)
    for revision in Int64(3)...2_500 {
      Self.apply(Self.put("/a", "value", at: revision), to: replica)
    }
    let stream: WatchStream = replica.hub.openStream()
    defer { stream.close() }
    _ = stream.add(WatchRequest(.single("/a"), from: Revision(3)), id: nil)
    var revisions: [Int64] = []
    while let deliveries: [WatchDelivery] = try stream.poll(), !deliveries.isEmpty {
      for case .events(_, let history, _) in deliveries {
        revisions += history.batches.map(\.revision.rawValue)
      }
    }
    #expect(revisions == Array(3...2_500))
  }

  @Test func aRetiredReplicaCancelsItsWatchesAndThenEndsTheirStream() async throws {
    let replica: Replica = Self.replica([])
    let stream: WatchStream = replica.hub.openStream()
    _ = stream.add(WatchRequest(.single("/a")), id: nil)
    _ = try await stream.next()
    async let last: [WatchDelivery]? = stream.next()
    replica.hub.retire(oldest: Revision(7))
    guard case .compacted(0, Revision(7))? = try await last?.first else {
      Issue.record("the watch was not cancelled as compacted")
      return
    }
    #expect(try await stream.next() == nil)
    #expect(try replica.hub.openStream().poll() == nil)
  }

  @Test func anEventAfterItsProgressIsAnError() throws {
    var feed: ReplicaFeed = ReplicaFeed(after: Revision(2), watches: 0)
    try feed.hold([Self.put("/a", "repeated", at: 2)])
    #expect(feed.release(through: Revision(5)) == [])
    #expect(throws: ReplicaFeed.LateEvent.self) { try feed.hold([Self.put("/a", "late", at: 4)]) }
  }
}
