/// A set whose order depends only on the operations on it, and not on hashing.
///
/// - Complexity: O(1) to insert or remove an element.
struct DenseSet<Element: Identifiable & Sendable>: Sendable where Element.ID: Sendable {
  private(set) var elements: [Element] = []
  private var positions: [Element.ID: Int] = [:]

  mutating func insert(_ element: Element) {
    guard positions[element.id] == nil else { return }
    positions[element.id] = elements.count
    elements.append(element)
  }

  /// Removes an element, whose place the last one takes.
  mutating func remove(_ id: Element.ID) {
    guard let position: Int = positions.removeValue(forKey: id) else { return }
    let last: Element = elements.removeLast()
    guard position < elements.count else { return }
    elements[position] = last
    positions[last.id] = position
  }
}
