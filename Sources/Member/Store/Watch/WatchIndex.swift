/// An index that finds the ranges that contain a key: an AVL tree ordered by their starts, in which each node knows
/// the greatest end below it (Cormen et al., *Introduction to Algorithms*, "Interval trees").
///
/// - Complexity: adding or removing one of *n* ranges takes O(log *n*). A lookup takes at most that for each
///   range that it finds.
struct WatchIndex: Sendable {
  fileprivate struct Span: Sendable {
    var start: Key
    /// The first key after the span; nil if the span has no end.
    var end: Key?
    var id: WatchID

    init(_ range: KeyRange, _ id: WatchID) {
      self.id = id
      start = range.start
      end =
        switch range {
        case .single(let key): Key(key.bytes + [0])
        case .between(_, let end): end
        case .from: nil
        }
    }

    func precedes(_ other: Span) -> Bool { (start, id) < (other.start, other.id) }
  }

  fileprivate final class Node: Sendable {
    let left: Node?
    let span: Span
    let right: Node?
    let height: Int
    /// The greatest end in this subtree; nil if one of its spans has no end.
    let reach: Key?

    init(_ left: Node?, _ span: Span, _ right: Node?) {
      self.left = left
      self.span = span
      self.right = right
      height = max(left.height, right.height) + 1
      var reach: Key? = span.end
      for case let child? in [left, right] {
        reach = reach.flatMap { own in child.reach.map { max(own, $0) } }
      }
      self.reach = reach
    }

    var first: Span { left?.first ?? span }
  }

  private var root: Node?

  /// The length of the longest path in the tree.
  var height: Int { root.height }

  mutating func insert(_ range: KeyRange, _ id: WatchID) {
    root = WatchIndex.inserting(Span(range, id), into: root)
  }

  mutating func remove(_ range: KeyRange, _ id: WatchID) {
    root = WatchIndex.removing(Span(range, id), from: root)
  }

  /// Calls `body` with the id of each range that contains the key, ascending by start and id.
  func forEach(wanting key: Key, _ body: (WatchID) -> Void) {
    WatchIndex.visit(root, wanting: key, body)
  }

  private static func visit(_ node: Node?, wanting key: Key, _ body: (WatchID) -> Void) {
    guard let node, node.reach.map({ key < $0 }) ?? true else { return }
    visit(node.left, wanting: key, body)
    guard node.span.start <= key else { return }
    if node.span.end.map({ key < $0 }) ?? true { body(node.span.id) }
    visit(node.right, wanting: key, body)
  }

  private static func inserting(_ span: Span, into node: Node?) -> Node {
    guard let node else { return Node(nil, span, nil) }
    return span.precedes(node.span)
      ? balanced(inserting(span, into: node.left), node.span, node.right)
      : balanced(node.left, node.span, inserting(span, into: node.right))
  }

  private static func removing(_ span: Span, from node: Node?) -> Node? {
    guard let node else { return nil }
    if span.precedes(node.span) {
      return balanced(removing(span, from: node.left), node.span, node.right)
    }
    if node.span.precedes(span) {
      return balanced(node.left, node.span, removing(span, from: node.right))
    }
    guard let successor: Span = node.right?.first else { return node.left }
    return balanced(node.left, successor, removing(successor, from: node.right))
  }

  /// Joins two subtrees whose heights differ by at most two.
  private static func balanced(_ left: Node?, _ span: Span, _ right: Node?) -> Node {
    if let left, left.height > right.height + 1 {
      guard let inner: Node = left.right, inner.height > left.left.height else {
        return Node(left.left, left.span, Node(left.right, span, right))
      }
      return Node(
        Node(left.left, left.span, inner.left), inner.span, Node(inner.right, span, right))
    }
    if let right, right.height > left.height + 1 {
      guard let inner: Node = right.left, inner.height > right.right.height else {
        return Node(Node(left, span, right.left), right.span, right.right)
      }
      return Node(
        Node(left, span, inner.left), inner.span, Node(inner.right, right.span, right.right))
    }
    return Node(left, span, right)
  }
}

extension WatchIndex.Node? {
  fileprivate var height: Int { self?.height ?? 0 }
}
