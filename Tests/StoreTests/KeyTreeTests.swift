import TestSupport
import Testing

@testable import Store

/// The key tree against a sorted dictionary that gets the same changes.
struct KeyTreeTests {
  /// The changes of a test, drawn by chance.
  private struct Changes {
    var random: SeededRandomNumbers
    var model: [Key: KeyValue] = [:]
    var revision: Int64 = 1

    mutating func key() -> Key {
      let number = Int.random(in: 0..<2_500, using: &random)
      return Key("/\(number % 7)/" + String(repeating: "x", count: number % 90) + "\(number)")
    }

    mutating func range() -> KeyRange {
      let (one, other) = (key(), key())
      return switch Int.random(in: 0..<8, using: &random) {
      case 0: .single(one)
      case 1: .from(one)
      case 2: .between(one, other)
      case 3: .prefix(Key("/\(Int.random(in: 0..<8, using: &random))/"))
      default: .between(min(one, other), max(one, other))
      }
    }

    /// Makes one change, of the model and of the tree.
    mutating func change(_ tree: KeyTree, deletions: Int, of wanted: Key? = nil) {
      let key = wanted ?? key()
      revision += 1
      if Int.random(in: 0..<10, using: &random) < deletions {
        model[key] = nil
        tree.remove(key)
        return
      }
      let sizes = [0, 1, 127, 128, 300, 4_096, 4_097, 9_000]
      let size = sizes[min(Int.random(in: 0..<60, using: &random), 7)]
      let item = KeyValue(
        key: key, value: [UInt8](repeating: UInt8(revision & 255), count: size),
        createRevision: model[key]?.createRevision ?? Revision(revision),
        modRevision: Revision(revision), version: (model[key]?.version ?? 0) + 1,
        lease: revision % 5 == 0 ? .max - revision : 0)
      model[key] = item
      tree.put(item)
    }

    func items(in range: KeyRange) -> [KeyValue] {
      model.values.filter { range.contains($0.key) }.sorted { $0.key < $1.key }
    }
  }

  private func check(_ keys: KeySnapshot, _ changes: inout Changes) {
    #expect(keys.count == changes.model.count)
    for _ in 0..<8 {
      let range = changes.range()
      let expected = changes.items(in: range)
      #expect(keys.count(in: range) == expected.count)
      #expect(keys.range(RangeQuery(range))?.items == expected)
    }
  }

  /// The first half of the changes makes the tree three levels high, the second half empties it.
  @Test(arguments: 1...2 as ClosedRange<UInt64>)
  func theTreeHasWhatADictionaryHas(seed: UInt64) {
    let tree = KeyTree(longValueBytes: .max)
    var changes = Changes(random: SeededRandomNumbers(seed: seed))
    for step in 0..<12_000 {
      changes.change(tree, deletions: step < 6_000 ? 2 : 9)
      if step % 1_000 == 0 { check(tree.snapshot(), &changes) }
    }
    for key in changes.model.keys { tree.remove(key) }
    #expect(tree.current.count == 0 && tree.current.heldBytes == 0)
  }

  /// The tree looks for a key behind the last one that was put, in a leaf that may have been split, joined or
  /// given to a snapshot since.
  @Test func neighboursAreChangedInTheirOrder() {
    let tree = KeyTree(longValueBytes: .max)
    var changes = Changes(random: SeededRandomNumbers(seed: 4))
    for _ in 0..<1_500 { changes.change(tree, deletions: 0) }
    for _ in 0..<8 {
      var (snapshot, then) = (tree.snapshot(), changes)
      for (step, key) in changes.model.keys.sorted().enumerated() {
        changes.change(tree, deletions: 3, of: key)
        if step == 20 { (snapshot, then) = (tree.snapshot(), changes) }
      }
      #expect(tree.current.range(RangeQuery(.from("/")))?.items == changes.items(in: .from("/")))
      #expect(snapshot.range(RangeQuery(.from("/")))?.items == then.items(in: .from("/")))
    }
  }

  @Test func aSnapshotStaysAsItWas() {
    let tree = KeyTree(longValueBytes: .max)
    var changes = Changes(random: SeededRandomNumbers(seed: 9))
    var kept: [(KeySnapshot, Changes)] = []
    for step in 0..<6_000 {
      changes.change(tree, deletions: 4)
      if step % 500 == 0 { kept.append((tree.snapshot(), changes)) }
      if step % 1_700 == 0, let (snapshot, then) = kept.last {
        tree.restore(snapshot)
        (changes.model, changes.revision) = (then.model, then.revision)
      }
    }
    for (snapshot, var then) in kept { check(snapshot, &then) }
  }

  @Test func longValuesBeyondTheLimitAreLeftInTheDatabase() {
    let tree = KeyTree(longValueBytes: 10_000)
    func item(_ key: Key, _ count: Int) -> KeyValue {
      KeyValue(
        key: key, value: [UInt8](repeating: 1, count: count), createRevision: Revision(2),
        modRevision: Revision(2), version: 1, lease: 0)
    }
    tree.put(item("a", 6_000))
    tree.put(item("b", 6_000))
    tree.put(item("c", 4_096))
    guard case .item = tree.current.item("a"), case .inDatabase = tree.current.item("b"),
      case .item = tree.current.item("c")
    else {
      Issue.record("b alone is over the limit")
      return
    }
    #expect(tree.current.range(RangeQuery(.from("a"))) == nil)
    #expect(tree.current.range(RangeQuery(.from("a"), content: .keysOnly))?.items.count == 3)
    #expect(KeySelection(RangeQuery(.from("a"), limit: 1), in: tree.current) != nil)
    #expect(KeySelection(RangeQuery(.from("a")), in: tree.current) == nil)
    tree.remove("a")
    tree.put(item("b", 6_000))
    #expect(tree.current.range(RangeQuery(.from("a")))?.items.map(\.key) == ["b", "c"])
    #expect(tree.current.heldBytes == 6_000)
  }
}
