/// The change of one key, divided into the fields, list items and lines that it edits.
package struct ValueEdit {
  private enum Step {
    case field([UInt8])
    case index(Int)
  }

  /// An edited place. Items and lines move, so they are counted instead of located.
  private struct Place {
    let path: [Step]
    /// The items or lines that were removed or added; empty if the value at `path` was replaced.
    var elements: [ValuePart] = []

    func isSame(in left: ValuePart?, and right: ValuePart?) -> Bool {
      let first: ValuePart? = value(in: left)
      let second: ValuePart? = value(in: right)
      guard !elements.isEmpty, let ours: [ValuePart] = first?.elements,
        let theirs: [ValuePart] = second?.elements
      else { return first == second }
      return elements.allSatisfy { element in
        ours.count { $0 == element } == theirs.count { $0 == element }
      }
    }

    private func value(in root: ValuePart?) -> ValuePart? {
      path.reduce(root) { value, step in
        switch (value, step) {
        case (.map(let members), .field(let name)): members[name]
        case (.list(let items), .index(let index)) where index < items.count: items[index]
        default: nil
        }
      }
    }
  }

  /// The number of edited items or lines from which a list or text counts as replaced.
  private static let elementLimit: Int = 200

  private let old: ValuePart?
  private let new: ValuePart?
  private let places: [Place]

  package init(from old: ValuePart?, to new: ValuePart?) {
    self.old = old
    self.new = new
    places = Self.places(from: old, to: new, at: [])
  }

  package init(_ change: KeySpaceDiff.Change) {
    self.init(from: change.old.map { ValuePart($0) }, to: change.new.map { ValuePart($0) })
  }

  /// Returns true if a value has the old content in at least one edited place.
  package func isPartlyUndone(in value: ValuePart?) -> Bool {
    places.contains { $0.isSame(in: value, and: old) }
  }

  /// Returns true if a value has the old content in all edited places.
  package func isUndone(in value: ValuePart?) -> Bool {
    places.allSatisfy { $0.isSame(in: value, and: old) }
      || value != nil && ValuePart.merge(base: new, ours: value, theirs: old, by: .lines) == value
  }

  /// Returns true if `current` has some of the new content, and `desired` does not.
  func separates(_ current: ValuePart?, from desired: ValuePart?) -> Bool {
    places.contains { $0.isSame(in: current, and: new) && !$0.isSame(in: current, and: desired) }
  }

  /// Returns a value without this edit. If the two conflict, the value stays as it is.
  func undone(in value: ValuePart?) -> ValuePart? {
    value == new ? old : ValuePart.merge(base: new, ours: value, theirs: old, by: .lines) ?? value
  }

  private static func places(from old: ValuePart?, to new: ValuePart?, at path: [Step]) -> [Place] {
    guard old != new else { return [] }
    if case .map(let before) = old, case .map(let after) = new {
      return Set(before.keys).union(after.keys).flatMap {
        places(from: before[$0], to: after[$0], at: path + [.field($0)])
      }
    }
    let whole: [Place] = [Place(path: path)]
    guard let before: [ValuePart] = old?.elements, let after: [ValuePart] = new?.elements else {
      return whole
    }
    var found: [Place] = []
    for change in Alignment(from: before, to: after).changes {
      for offset in 0..<max(change.old.count, change.new.count) {
        let pair: [ValuePart] = [before[change.old], after[change.new]].compactMap {
          $0.dropFirst(offset).first
        }
        if change.old == change.new, case .map = pair[0] {
          found += places(
            from: pair[0], to: pair[1], at: path + [.index(change.old.lowerBound + offset)])
        } else {
          found.append(Place(path: path, elements: pair))
        }
      }
    }
    guard found.count <= elementLimit else { return whole }
    // Counting can't see an element that has only moved.
    found.removeAll {
      !$0.elements.isEmpty && Place(path: [], elements: $0.elements).isSame(in: old, and: new)
    }
    return found.isEmpty ? whole : found
  }
}

extension ValuePart {
  /// The items of a list, or the lines of a text that has a line break.
  fileprivate var elements: [ValuePart]? {
    switch self {
    case .list(let items): items
    case .text(let bytes) where bytes.contains(UInt8(ascii: "\n")):
      ThreeWayMerge.lines(bytes).map(ValuePart.text)
    default: nil
    }
  }
}
