/// The newest versions of all keys at one position of the store. Any thread may read it.
struct KeySnapshot: Sendable {
  let root: KeyNode
  /// The bytes of the long values that are in memory.
  let heldBytes: Int
  /// The number of long values that are only in the database.
  let missingValues: Int

  var count: Int { root.count }

  /// Returns the leaf and the position of a key; nil if the key does not exist.
  func find(_ key: Key) -> (leaf: KeyLeaf, item: Int)? {
    var node = root
    while case .branch(let branch) = node { node = branch.children[branch.child(for: key.bytes)] }
    guard case .leaf(let leaf) = node else { return nil }
    let (item, isFound) = leaf.position(of: key.bytes)
    return isFound ? (leaf, item) : nil
  }

  /// Returns the number of keys in a range.
  ///
  /// - Complexity: O(log *n*).
  func count(in range: KeyRange) -> Int {
    if case .single(let key) = range { return find(key) == nil ? 0 : 1 }
    let end = range.end.map { count(before: $0.bytes) } ?? count
    return max(0, end - count(before: range.start.bytes))
  }

  private func count(before key: [UInt8]) -> Int {
    var (node, count) = (root, 0)
    while case .branch(let branch) = node {
      let index = branch.child(for: key)
      count += branch.counts[..<index].reduce(0, +)
      node = branch.children[index]
    }
    guard case .leaf(let leaf) = node else { return count }
    return count + leaf.position(of: key).item
  }

  /// Calls `body` with the items of a range, leaf by leaf, until it returns false.
  func forEachLeaf(in range: KeyRange, _ body: (KeyLeaf, Range<Int>) throws -> Bool) rethrows {
    if case .single(let key) = range {
      if let (leaf, item) = find(key) { _ = try body(leaf, item..<item + 1) }
      return
    }
    _ = try KeySnapshot.visit(root, from: range.start.bytes, to: range.end?.bytes, body)
  }

  /// Returns false if no later node can have a key of the range, or if `body` has returned false.
  private static func visit(
    _ node: KeyNode, from start: [UInt8]?, to end: [UInt8]?,
    _ body: (KeyLeaf, Range<Int>) throws -> Bool
  ) rethrows -> Bool {
    switch node {
    case .leaf(let leaf):
      let first = start.map { leaf.position(of: $0).item } ?? 0
      let last = end.map { leaf.position(of: $0).item } ?? leaf.count
      if first < last, try !body(leaf, first..<last) { return false }
      return last == leaf.count
    case .branch(let branch):
      let first = start.map(branch.child) ?? 0
      for index in first..<branch.children.count {
        let isFirst = index == first
        guard try visit(branch.children[index], from: isFirst ? start : nil, to: end, body) else {
          return false
        }
      }
      return true
    }
  }
}
