import TestSupport
import Testing

@testable import ConfigModel

@Suite(.onSeparateThreads) struct SortedMapTests {
  private static func pairs(_ map: SortedMap<Int, String>) -> [String] {
    map.map { "\($0.key)=\($0.value)" }
  }

  private static func pairs(_ table: [Int: String]) -> [String] {
    table.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }
  }

  @Test func anEmptyMapHasNothing() {
    let map = SortedMap<Int, String>([])
    #expect(map.isEmpty && map.first(from: 0) == nil && map[1] == nil)
    #expect(Self.pairs(map.applying([(1, nil)])) == [])
    #expect(Self.pairs(map.applying([(1, "a"), (2, nil), (3, "c")])) == ["1=a", "3=c"])
  }

  @Test(arguments: [1, 2, 3, 7, 700])
  func seekingFindsTheSameAsALookup(step: Int) {
    let map = SortedMap<Int, String>(stride(from: 0, to: 3000, by: 3).map { ($0, "\($0)") })
    var iterator: SortedMap<Int, String>.Iterator = map.makeIterator()
    for key in stride(from: -2, to: 3010, by: step) {
      #expect(iterator.seek(key, in: map) == map.first(from: key)?.key)
      #expect(iterator.value(seeking: key, in: map) == map[key])
    }
    #expect(map.runs.flatMap(\.keys) == map.map(\.key))
  }

  @Test func theFirstOfTheSameKeyCounts() {
    #expect(Self.pairs(SortedMap([(2, "a"), (1, "b"), (2, "c")])) == ["1=b", "2=a"])
  }

  /// Compares random versions of a map with a dictionary: small and large maps, with few and many
  /// changes.
  @Test(.integration, arguments: 0..<20)
  func versionsAreAsADictionary(seed: UInt64) {
    var random = SeededRandomNumbers(seed: seed)
    let span = [10, 600, 3000, 20_000].randomElement(using: &random) ?? 10
    var table: [Int: String] = [:]
    for _ in 0..<Int.random(in: 0...span, using: &random) {
      table[Int.random(in: 0..<span, using: &random)] = "first"
    }
    var map = SortedMap(table.map { (key: $0.key, value: $0.value) })
    for version in 0..<30 {
      let (old, before) = (map, table)
      let start = Int.random(in: 0..<span, using: &random)
      let width = [1, 40, 700, span].randomElement(using: &random) ?? 1
      let isRemoval = Int.random(in: 0..<3, using: &random)
      var changes: [Int: String?] = [:]
      for _ in 0..<Int.random(in: 0...min(width, 2000), using: &random) {
        let key = start + Int.random(in: 0..<width, using: &random)
        let isGone = isRemoval == 0 || (isRemoval == 1 && Bool.random(using: &random))
        changes.updateValue(isGone ? nil : "\(version)", forKey: key)
      }
      for (key, value) in changes { table[key] = value }
      map = map.applying(changes.sorted { $0.key < $1.key }.map { ($0.key, $0.value) })
      #expect(map.count == table.count)
      #expect(Self.pairs(map) == Self.pairs(table))
      let probe = Int.random(in: 0..<span, using: &random)
      #expect(map[probe] == table[probe])
      #expect(map.first(from: probe)?.key == table.keys.filter { $0 >= probe }.min())
      checkDifferences(from: (old, before), to: (map, table))
    }
  }

  private func checkDifferences(
    from old: (map: SortedMap<Int, String>, table: [Int: String]),
    to new: (map: SortedMap<Int, String>, table: [Int: String])
  ) {
    var found: [Int] = []
    new.map.differences(from: old.map) { key, before, after in
      #expect(before == old.table[key] && after == new.table[key])
      if before != after { found.append(key) }
    }
    let keys = Set(old.table.keys).union(new.table.keys)
    #expect(found == keys.filter { old.table[$0] != new.table[$0] }.sorted())
  }

  @Test func whatIsSharedIsNotVisited() {
    let map = SortedMap((0..<10_000).map { (key: $0, value: 0) })
    var visits = 0
    map.applying([(5000, 1)]).differences(from: map) { _, _, _ in visits += 1 }
    #expect((1...SortedMap<Int, Int>.chunkSize).contains(visits))
    map.applying([]).differences(from: map) { _, _, _ in Issue.record("nothing differs") }
  }

  /// Removing many small ranges of keys does not leave the map with many small chunks.
  @Test func chunksThatShrinkAreJoined() {
    var map = SortedMap((0..<100_000).map { (key: $0, value: 0) })
    for start in stride(from: 0, to: 100_000, by: 100) {
      map = map.applying((start..<start + 99).map { ($0, nil) })
    }
    #expect(map.count == 1000)
    var visits = 0
    map.applying([(0, 1)]).differences(from: map) { _, _, _ in visits += 1 }
    #expect(visits >= SortedMap<Int, Int>.chunkSize / 4, "a chunk is a quarter full at least")
  }
}
