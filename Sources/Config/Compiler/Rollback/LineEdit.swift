/// The part of `ValueEdit` for a text. Equal lines are common, so a line is known by its place.
struct LineEdit {
  let old: [[UInt8]]
  let new: [[UInt8]]

  /// Splits a text, and drops the line endings.
  static func lines(of text: [UInt8]) -> [[UInt8]] {
    let newline = UInt8(ascii: "\n")
    return text.dropLast(text.last == newline ? 1 : 0).split(
      separator: newline, omittingEmptySubsequences: false
    ).map {
      $0.dropLast($0.last == UInt8(ascii: "\r") ? 1 : 0).map(\.self)
    }
  }

  static func trimmed(_ line: [UInt8]) -> [UInt8] { Array(line.drop(while: " \t".utf8.contains)) }

  func statuses(in later: [[UInt8]]) -> [ValueEdit.Status] {
    let version = LaterText(later, of: self)
    return Self.changes(from: old, to: new).flatMap { change in
      (0..<max(change.old.count, change.new.count)).map { offset in
        version.status(
          ofReplacing: change.old.dropFirst(offset).first, with: change.new.dropFirst(offset).first)
      }
    }
  }

  /// Aligns two texts as patience diff does: first the lines that each has once, such as headings, and then the lines
  /// between those. The shortest script might pair equal lines of different sections.
  fileprivate static func changes(from old: [[UInt8]], to new: [[UInt8]]) -> [Alignment.Change] {
    let places: [[[UInt8]: [Int]]] = [old, new].map { text in
      Dictionary(grouping: text.indices) { text[$0] }
    }
    let unique: [[Int]] = [old, new].map { text in
      text.indices.filter { places[0][text[$0]]?.count == 1 && places[1][text[$0]]?.count == 1 }
    }
    let targets: [Int?] = Alignment(from: unique[0].map { old[$0] }, to: unique[1].map { new[$0] })
      .changes.targets(count: unique[0].count)
    let anchors: [(old: Int, new: Int)] = zip(unique[0], targets).compactMap { index, target in
      target.map { (index, unique[1][$0]) }
    }
    var changes: [Alignment.Change] = []
    var start: (old: Int, new: Int) = (0, 0)
    for end in anchors + [(old: old.count, new: new.count)] {
      changes += Self.changes(between: old[start.old..<end.old], and: new[start.new..<end.new])
      start = (end.old + 1, end.new + 1)
    }
    return changes
  }

  /// Pairs the earliest of equal lines, since those belong to the heading above.
  private static func changes(between old: ArraySlice<[UInt8]>, and new: ArraySlice<[UInt8]>)
    -> [Alignment.Change]
  {
    guard old != new else { return [] }
    // With different endings, the alignment can't start from the end.
    let ending: [UInt8] = [UInt8(ascii: "\n")]
    func place(_ range: Range<Int>, in lines: ArraySlice<[UInt8]>) -> Range<Int> {
      (lines.startIndex + range.lowerBound)..<min(
        lines.endIndex, lines.startIndex + range.upperBound)
    }
    return Alignment(from: Array(old) + [ending], to: Array(new) + [ending + ending]).changes.map {
      Alignment.Change(old: place($0.old, in: old), new: place($0.new, in: new))
    }
  }
}

/// A later version of an edited text, aligned with both earlier ones. Indentation doesn't affect the alignment.
private struct LaterText {
  private let edit: LineEdit
  private let lines: [[UInt8]]
  private let sinceOld: [Int?]
  private let sinceNew: [Int?]
  /// The later lines that the edited text didn't have in their place.
  private let fresh: Set<Int>
  /// Their texts, unless the old text had them too.
  private let moved: Set<[UInt8]>

  init(_ lines: [[UInt8]], of edit: LineEdit) {
    self.edit = edit
    self.lines = lines
    let old: [[UInt8]] = edit.old.map(LineEdit.trimmed)
    let later: [[UInt8]] = lines.map(LineEdit.trimmed)
    let fromOld: [Alignment.Change] = LineEdit.changes(from: old, to: later)
    let fromNew: [Alignment.Change] = LineEdit.changes(
      from: edit.new.map(LineEdit.trimmed), to: later)
    sinceOld = fromOld.targets(count: old.count)
    sinceNew = fromNew.targets(count: edit.new.count)
    fresh = Set(fromNew.flatMap(\.new))
    moved = Set(fresh.map { later[$0] }).subtracting(old)
  }

  /// - Parameters:
  ///   - removed: the index of an old line; nil if the edit only adds one.
  ///   - added: the index of a new line; nil if the edit only removes one.
  func status(ofReplacing removed: Int?, with added: Int?) -> ValueEdit.Status {
    if let added, let kept: Int = sinceNew[added] {
      return lines[kept] == edit.new[added]
        ? .present : lines[kept] == removed.map { edit.old[$0] } ? .undone : .conflicting
    }
    if let added, moved.contains(LineEdit.trimmed(edit.new[added])) { return .present }
    guard let removed else { return .undone }
    guard let restored: Int = sinceOld[removed], fresh.contains(restored),
      lines[restored] == edit.old[removed]
    else { return added == nil ? .present : .conflicting }
    // Below other new lines, such as the heading of another section, it is another line with the same text.
    let above: Int? = removed == 0 ? -1 : sinceOld[removed - 1]
    let isElsewhere: Bool = above.map { $0 < restored - 1 && fresh.contains(restored - 1) } == true
    return added == nil && isElsewhere ? .present : .undone
  }
}

extension [Alignment.Change] {
  /// Returns the new index of each old element; nil for one that is removed or replaced.
  func targets(count: Int) -> [Int?] {
    var targets: [Int?] = []
    var shift: Int = 0
    for change in self {
      targets += (targets.count..<change.old.lowerBound).map { $0 + shift }
      targets += change.old.map { _ in nil }
      shift = change.new.upperBound - change.old.upperBound
    }
    return targets + (targets.count..<count).map { $0 + shift }
  }
}
