import TestSupport
import Testing

@testable import Store

struct RevisionRunTests {
  private func batches(of store: AppliedStore) throws -> [EventBatch] {
    try store.store.events(
      in: .from(Key([0])), from: Revision(2), withPrevious: true, maximumBytes: 1 << 20
    ).batches
  }

  /// With few ranges the run scans its events, and with many it sorts them.
  @Test(arguments: [1, 20])
  func aWatchGetsExactlyTheEventsOfItsRange(touched: UInt8) throws {
    var random = SeededRandomNumbers(seed: 22)
    func key() -> Key { Key([UInt8.random(in: 1...40, using: &random)]) }
    let store: AppliedStore = try AppliedStore()
    for _ in 0..<30 {
      // The keys descend, so the order of the operations differs from that of the keys.
      let keys: [Key] = Set([key(), key(), key()]).sorted(by: >)
      try store.apply(
        .transaction(Transaction(success: keys.map { .put(PutRequest($0, .set([1]))) })))
    }
    let all: [EventBatch] = try batches(of: store)
    try #require(all.count == 30)
    let run: RevisionRun = RevisionRun(
      all, touching: Set((1...touched).map { KeyRange.single(Key([$0])) }))
    for _ in 0..<200 {
      for range in [.single(key()), .between(key(), key()), .from(key())] as [KeyRange] {
        let request: WatchRequest = WatchRequest(range, wantsPrevious: .random(using: &random))
        let wanted: [EventBatch] =
          all
          .map { EventBatch(revision: $0.revision, events: request.select($0.events)) }
          .filter { !$0.events.isEmpty }
        #expect(run.histories(for: request).map(\.batches) == wanted.map { [$0] })
      }
    }
    var table: WatchTable = WatchTable(published: Revision(1))
    table.publish(run)
    #expect(table.published == Revision(31) && !table.hasWork)
  }

  @Test func theWatchesOfARangeShareOneEncodingUntilACopyChanges() throws {
    let store: AppliedStore = try AppliedStore()
    try store.put("k", "sealed")
    let run: RevisionRun = RevisionRun(try batches(of: store), touching: [.single("k")])
    let first: EventHistory = try #require(run.histories(for: WatchRequest(.single("k"))).first)
    var second: EventHistory = try #require(run.histories(for: WatchRequest(.single("k"))).first)
    #expect(try first.encoding?.bytes { [1] } == [1])
    #expect(try second.encoding?.bytes { [2] } == [1])
    #expect(first.encoding?.response(to: 0) { [3] } == [3])
    #expect(second.encoding?.response(to: 0) { [4] } == [3])
    #expect(second.encoding?.response(to: 1) { [5] } == [5], "a response names its watch")
    second.batches[0].events[0].change = .delete("k", at: Revision(2))
    #expect(second.encoding == nil)
  }
}

extension WatchTable {
  /// Publishes one revision to the watches of its single keys.
  mutating func publish(_ batch: EventBatch) {
    publish(RevisionRun([batch], touching: Set(batch.events.map { .single($0.key) })))
  }
}
