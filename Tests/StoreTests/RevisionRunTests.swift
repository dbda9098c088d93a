import TestSupport
import Testing

@testable import Store

struct RevisionRunTests {
  @Test func aStreamGetsExactlyTheRevisionsOfItsRanges() throws {
    var random = SeededRandomNumbers(seed: 22)
    func key() -> Key { Key([UInt8.random(in: 1...40, using: &random)]) }
    let store = try AppliedStore()
    for _ in 0..<30 { try store.put(key(), "v") }
    let batches = try store.store.events(
      in: .from(Key([0])), from: Revision(2), withPrevious: false, maximumBytes: 1 << 20
    ).batches
    try #require(batches.count == 30)
    let run = RevisionRun(batches, forStreams: 2)
    for _ in 0..<200 {
      let ranges: [KeyRange] = [.single(key()), .between(key(), key()), .from(key())].filter { _ in
        .random(using: &random)
      }
      let wanted = batches.filter { batch in ranges.contains { $0.contains(batch.events[0].key) } }
      #expect(run.batches(touching: ranges).map(\.revision) == wanted.map(\.revision))
    }
    var table = WatchTable(published: Revision(1))
    table.publish(run)
    #expect(table.published == Revision(31) && !table.hasWork)
  }
}
