/// The newest version of every key, in memory: a B+tree that the applying thread changes, and whose
/// snapshots all threads read without a lock.
///
/// Each node has the generation in which it was made. The owner changes nodes of the current
/// generation in place and copies others. So a snapshot costs a reference to the root and a new
/// generation, and a change after it copies one path.
///
/// Only one thread at a time may use the tree itself: the one that applies entries or installs a snapshot.
package final class KeyTree: @unchecked Sendable {
  /// Bytes of long values that the tree holds. Further ones are read from the database when a client
  /// asks for them.
  package static let longValueBytes = 256 << 20

  /// The place of the reconciler's records; see `ItemView.isArchived`.
  enum Records { case archived, held }

  private let records: Records
  private var root: KeyNode
  private var generation: UInt64 = 1
  private let capacity: Int
  /// The bytes of the long values that the tree holds.
  private var heldBytes = 0
  /// The place of the last put. A commit puts its keys in their order, so the next one often follows it.
  private var lastPut: Place?

  init(longValueBytes: Int = KeyTree.longValueBytes, records: Records = .archived) {
    self.records = records
    capacity = longValueBytes
    root = .leaf(KeyLeaf(generation: generation))
  }

  /// The number of long values that are only in the database for lack of room.
  private var missingValues = 0

  /// The current keys, which the next change of the tree may change, too.
  var current: KeySnapshot {
    KeySnapshot(root: root, heldBytes: heldBytes, missingValues: missingValues)
  }

  /// Returns the current keys, which stay as they are.
  func snapshot() -> KeySnapshot {
    defer { generation += 1 }
    return current
  }

  /// Makes the keys those of a snapshot.
  func restore(_ snapshot: KeySnapshot) {
    (root, heldBytes, missingValues) = (snapshot.root, snapshot.heldBytes, snapshot.missingValues)
    generation += 1
  }

  // MARK: - Changes

  /// The place where a key is or belongs. It is valid until the tree changes or a snapshot is taken.
  struct Place {
    fileprivate let leaf: KeyLeaf
    fileprivate let position: (item: Int, isFound: Bool)

    func item(_ key: Key) -> FoundItem {
      position.isFound ? leaf.found(key, at: position.item) : .absent
    }
  }

  /// Returns the place of a key, and copies the nodes on its path that a snapshot has.
  func place(for key: Key) -> Place {
    if let last = lastPut, last.leaf.generation == generation,
      last.leaf.has(key.bytes, at: last.position.item + 1)
    {
      return Place(leaf: last.leaf, position: (last.position.item + 1, true))
    }
    if let copy = root.copy(for: generation) { root = copy }
    var node = root
    while true {
      switch node {
      case .branch(let branch): node = branch.ownedChild(branch.child(for: key.bytes))
      case .leaf(let leaf): return Place(leaf: leaf, position: leaf.position(of: key.bytes))
      }
    }
  }

  func put(_ item: KeyValue) { put(item, at: place(for: item.key)) }

  func put(_ item: KeyValue, at place: Place) {
    var value: OutsideValue? = item.withView { $0.outsideValue(copy: item.value) }
    if case .archived = value, records == .held { value = .inMemory(item.value) }
    letGo(place.leaf.put(item, at: place.position, value: value.map(hold)))
    lastPut = place
    guard !place.position.isFound || place.leaf.isFull,
      let split = grow(root, by: item.key, at: place)
    else { return }
    var separators = KeyList()
    separators.append(split.separator)
    root = .branch(
      KeyBranch(generation: generation, children: [root, split.right], separators: separators))
  }

  /// Returns the place of a value that is too long for a leaf.
  private func hold(_ value: OutsideValue) -> OutsideValue {
    guard heldBytes + value.heldBytes <= capacity else {
      missingValues += 1
      return .inDatabase
    }
    heldBytes += value.heldBytes
    return value
  }

  /// Counts a long value no more that a change has replaced or removed.
  private func letGo(_ value: OutsideValue?) {
    switch value {
    case .inMemory(let bytes): heldBytes -= bytes.count
    case .inDatabase: missingValues -= 1
    case .archived, nil: break
    }
  }

  /// Counts a key that was put, if it is new, and splits the full nodes on its path.
  ///
  /// - Returns: the new neighbour of `node`, if that was split.
  private func grow(_ node: KeyNode, by key: Key, at place: Place) -> KeySplit? {
    switch node {
    case .leaf(let leaf):
      guard leaf.isFull else { return nil }
      let right = leaf.split(at: leaf.splitPosition(after: place.position.item))
      return KeySplit(separator: right.key(of: 0), right: .leaf(right))
    case .branch(let branch):
      let index = branch.child(for: key.bytes)
      if !place.position.isFound { branch.counts[index] += 1 }
      guard let split = grow(branch.children[index], by: key, at: place) else { return nil }
      branch.insert(split, after: index)
      return branch.isFull ? branch.split() : nil
    }
  }

  /// Removes a key, if the tree has it.
  func remove(_ key: Key) {
    guard current.find(key) != nil else { return }
    // A leaf that is joined with its neighbour leaves the tree.
    lastPut = nil
    if let copy = root.copy(for: generation) { root = copy }
    remove(key, below: root)
    while case .branch(let branch) = root, branch.children.count == 1 { root = branch.children[0] }
  }

  private func remove(_ key: Key, below node: KeyNode) {
    switch node {
    case .leaf(let leaf):
      letGo(leaf.remove(leaf.position(of: key.bytes).item))
    case .branch(let branch):
      let index = branch.child(for: key.bytes)
      remove(key, below: branch.ownedChild(index))
      branch.counts[index] -= 1
      branch.joinIfSparse(index)
    }
  }

  // MARK: - Loading

  /// Replaces all keys. The new leaves are full but for some room.
  func replace(by items: LoadedItems) {
    generation += 1
    (heldBytes, missingValues) = (0, 0)
    var leaves: [KeyLeaf] = []
    var position = 0
    repeat {
      let (end, size) = items.leaf(from: position)
      let leaf = KeyLeaf(generation: generation, capacity: size)
      for item in position..<end {
        items.withItem(item) { leaf.append($0, value: $1.map(hold)) }
      }
      leaves.append(leaf)
      position = end
    } while position < items.count
    var level = leaves.map { (first: $0.count == 0 ? [] : $0.key(of: 0), node: KeyNode.leaf($0)) }
    while level.count > 1 { level = branches(above: level) }
    root = level[0].node
  }

  /// Returns the nodes of the next level with the first key of each.
  private func branches(
    above nodes: [(first: [UInt8], node: KeyNode)]
  ) -> [(first: [UInt8], node: KeyNode)] {
    // Equal parts, so that the last branch is as full as the others.
    let count = (nodes.count + KeyBranch.mostChildren - 1) / KeyBranch.mostChildren
    return (0..<count).map { part in
      let children = nodes[(nodes.count * part / count)..<(nodes.count * (part + 1) / count)]
      var separators = KeyList()
      for child in children.dropFirst() { separators.append(child.first) }
      let branch = KeyBranch(
        generation: generation, children: children.map(\.node), separators: separators)
      return (children[children.startIndex].first, .branch(branch))
    }
  }
}
