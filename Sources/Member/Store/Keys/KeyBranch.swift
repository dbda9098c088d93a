/// A node of the key tree.
enum KeyNode: Sendable {
  case leaf(KeyLeaf)
  case branch(KeyBranch)

  /// The number of keys below the node.
  var count: Int {
    switch self {
    case .leaf(let leaf): leaf.count
    case .branch(let branch): branch.count
    }
  }

  /// Returns a copy that may be changed in `generation`; nil if the node itself may be.
  func copy(for generation: UInt64) -> KeyNode? {
    switch self {
    case .leaf(let leaf):
      leaf.generation == generation ? nil : .leaf(leaf.copy(generation: generation))
    case .branch(let branch):
      branch.generation == generation
        ? nil : .branch(KeyBranch(generation: generation, copying: branch))
    }
  }
}

/// An inner node of the key tree. Like a leaf, it may change only while the tree's generation is its own.
final class KeyBranch: @unchecked Sendable {
  static let mostChildren = 32

  let generation: UInt64
  var children: [KeyNode]
  /// The number of keys below each child.
  var counts: [Int]
  /// Between each two children a key that is after all keys of the left one and not after those of
  /// the right one.
  private var separators: KeyList

  init(generation: UInt64, children: [KeyNode], separators: KeyList) {
    (self.generation, self.children, self.separators) = (generation, children, separators)
    counts = children.map(\.count)
  }

  init(generation: UInt64, copying other: KeyBranch) {
    self.generation = generation
    (children, counts, separators) = (other.children, other.counts, other.separators)
  }

  var count: Int { counts.reduce(0, +) }
  var isFull: Bool { children.count > KeyBranch.mostChildren }
  var isSparse: Bool { children.count < KeyBranch.mostChildren / 4 }

  /// Returns the position of the child whose keys include `key`, if the tree has it.
  func child(for key: [UInt8]) -> Int { separators.count(upTo: key) }

  /// Returns a child that may be changed, and puts it in place of one that may not.
  func ownedChild(_ index: Int) -> KeyNode {
    guard let copy = children[index].copy(for: generation) else { return children[index] }
    children[index] = copy
    return copy
  }

  /// Inserts a child after the child at `index`, which has given up a part of its keys.
  func insert(_ split: KeySplit, after index: Int) {
    children.insert(split.right, at: index + 1)
    counts[index] = children[index].count
    counts.insert(split.right.count, at: index + 1)
    separators.insert(split.separator, at: index)
  }

  /// Moves the right half of the children to a new branch.
  func split() -> KeySplit {
    let middle = children.count / 2
    let (separator, rest) = separators.split(at: middle - 1)
    let right = KeyBranch(
      generation: generation, children: Array(children[middle...]), separators: rest)
    children.removeSubrange(middle...)
    counts.removeSubrange(middle...)
    return KeySplit(separator: separator, right: .branch(right))
  }

  /// Joins a child that has become small with a neighbour, if both fit in one node.
  func joinIfSparse(_ index: Int) {
    guard children.count > 1, children[index].isSparse else { return }
    let left = index == 0 ? 0 : index - 1
    guard children[left].canJoin(children[left + 1]) else { return }
    let joined = ownedChild(left)
    switch (joined, children[left + 1]) {
    case (.leaf(let leaf), .leaf(let next)): leaf.append(next)
    case (.branch(let branch), .branch(let next)):
      branch.append(next, after: separators[left])
    default: preconditionFailure("the leaves of a tree are at one depth")
    }
    counts[left] += counts[left + 1]
    children.remove(at: left + 1)
    counts.remove(at: left + 1)
    separators.remove(at: left)
  }

  private func append(_ next: KeyBranch, after separator: [UInt8]) {
    separators.append(separator)
    separators.append(contentsOf: next.separators)
    children += next.children
    counts += next.counts
  }
}

extension KeyNode {
  fileprivate var isSparse: Bool {
    switch self {
    case .leaf(let leaf): leaf.isSparse
    case .branch(let branch): branch.isSparse
    }
  }

  /// Two nodes are joined only if the result has room for some more keys.
  fileprivate func canJoin(_ next: KeyNode) -> Bool {
    switch (self, next) {
    case (.leaf(let leaf), .leaf(let next)):
      leaf.bytes.count + next.bytes.count <= KeyLeaf.fullBytes / 4 * 3
        || leaf.count == 0 || next.count == 0
    case (.branch(let branch), .branch(let next)):
      branch.children.count + next.children.count <= KeyBranch.mostChildren / 4 * 3
    default: false
    }
  }
}

/// The right part of a node that was split, and the key that separates it from the left part.
struct KeySplit {
  var separator: [UInt8]
  var right: KeyNode
}
