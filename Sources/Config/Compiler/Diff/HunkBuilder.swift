/// Aligns the lines of two values, and groups the changes into hunks within the size limits.
struct HunkBuilder {
  /// A line of the diff before it is formatted, with its position in both values.
  private struct Row {
    var kind: ValueDiff.Line.Kind
    var old: Int
    var new: Int
    var isMoved: Bool = false
    /// The line of the other value that this one replaces, or is replaced by.
    var counterpart: ComparedLine?
  }

  private static let missingNewline: String = "<no final newline>"

  private let old: [ComparedLine]
  private let new: [ComparedLine]
  private let limits: DiffLimits

  init(from old: [ComparedLine], to new: [ComparedLine], limits: DiffLimits) {
    self.old = old
    self.new = new
    self.limits = limits
  }

  /// Sets the hunks, the counts and the note of a diff.
  func fill(_ diff: inout ValueDiff) {
    let alignment: Alignment = Alignment(from: old, to: new)
    let rows: [Row] = rows(for: alignedToItems(alignment.changes))
    diff.removed = rows.count { $0.kind == .removed }
    diff.added = rows.count { $0.kind == .added }
    diff.omitted = diff.added + diff.removed
    if !alignment.isMinimal { diff.note = .approximate }
    if rows.allSatisfy({ $0.kind == .same || $0.isMoved }) { diff.note = .order }
    var widthLeft: Int = limits.totalWidth
    var next: (old: Int, new: Int) = (-1, -1)
    for row in rows.prefix(limits.lines) where widthLeft > 0 {
      if (row.old, row.new) != next {
        diff.hunks.append(ValueDiff.Hunk(oldLine: row.old + 1, newLine: row.new + 1, lines: []))
      }
      next = (row.old + (row.kind == .added ? 0 : 1), row.new + (row.kind == .removed ? 0 : 1))
      widthLeft -= append(row, to: &diff)
    }
    // A limit may have left a hunk with nothing but context.
    diff.hunks.removeAll { $0.lines.allSatisfy { $0.kind == .same } }
    if diff.omitted > 0 { diff.isTruncated = true }
  }

  /// Formats a row as the last line of a diff, and returns its width.
  private func append(_ row: Row, to diff: inout ValueDiff) -> Int {
    let source: ComparedLine = row.kind == .added ? new[row.new] : old[row.old]
    var marked: MarkedLine = format(source, in: row)
    if source.lacksNewline {
      marked.segments.append(ValueDiff.Segment(text: Self.missingNewline, isChanged: true))
    }
    let line: ValueDiff.Line = ValueDiff.Line(
      kind: row.kind, segments: marked.segments, isMoved: row.isMoved)
    let last: Int = diff.hunks.count - 1
    diff.hunks[last].lines.append(line)
    if row.kind != .same {
      diff.omitted -= 1
      if marked.isTruncated { diff.isTruncated = true }
      if diff.hunks[last].path == nil, !source.path.isEmpty { diff.hunks[last].path = source.path }
    }
    return line.text.unicodeScalars.count
  }

  private func format(_ line: ComparedLine, in row: Row) -> MarkedLine {
    let width: Int = limits.lineWidth
    switch (row.kind, row.counterpart) {
    case (.removed, let other?):
      return MarkedLine.pair(old: line.bytes, new: other.bytes, width: width).old
    case (.added, let other?):
      return MarkedLine.pair(old: other.bytes, new: line.bytes, width: width).new
    case (.same, _) where line.bytes.last == UInt8(ascii: "\r"):
      return MarkedLine(line.bytes.dropLast(), width: width)
    default: return MarkedLine(line.bytes, width: width)
    }
  }

  /// Shifts each insertion and deletion, among its equivalent positions, to the one where it starts
  /// at the outermost level. It then covers whole JSON items, not the halves of two similar ones.
  private func alignedToItems(_ changes: [Alignment.Change]) -> [Alignment.Change] {
    var aligned: [Alignment.Change] = []
    for change in changes {
      let lines: [ComparedLine] = change.old.isEmpty ? new : old
      let range: Range<Int> = change.old.isEmpty ? change.new : change.old
      let gap: Int = change.old.lowerBound - (aligned.last.map { $0.old.upperBound + 1 } ?? 0)
      var best: Int = 0
      var shift: Int = 1
      while change.old.isEmpty || change.new.isEmpty, shift <= gap,
        lines[range.lowerBound - shift] == lines[range.upperBound - shift]
      {
        if lines[range.lowerBound - shift].depth < lines[range.lowerBound - best].depth {
          best = shift
        }
        shift += 1
      }
      aligned.append(
        Alignment.Change(
          old: change.old.lowerBound - best..<change.old.upperBound - best,
          new: change.new.lowerBound - best..<change.new.upperBound - best))
    }
    return aligned
  }

  /// Returns the changed lines with their context, in the order of a unified diff.
  private func rows(for changes: [Alignment.Change]) -> [Row] {
    var removals: [ComparedLine: Int] = Self.counts(changes.flatMap { old[$0.old] })
    var additions: [ComparedLine: Int] = Self.counts(changes.flatMap { new[$0.new] })
    var rows: [Row] = []
    var shownUntil: Int = 0
    for (index, change) in changes.enumerated() {
      func addContext(_ range: Range<Int>, offset: Int) {
        rows += range.map { Row(kind: .same, old: $0, new: $0 + offset) }
      }
      let start: Int = change.old.lowerBound
      addContext(
        max(shownUntil, start - limits.contextLines)..<start, offset: change.new.lowerBound - start)
      var removed: [Row] = change.old.map {
        Row(
          kind: .removed, old: $0, new: change.new.lowerBound,
          isMoved: Self.take(old[$0], from: &additions))
      }
      var added: [Row] = change.new.map {
        Row(
          kind: .added, old: change.old.upperBound, new: $0,
          isMoved: Self.take(new[$0], from: &removals))
      }
      pairUp(removed: &removed, added: &added)
      rows += removed + added
      let end: Int = change.old.upperBound
      let nextChange: Int = changes.dropFirst(index + 1).first?.old.lowerBound ?? old.count
      shownUntil = min(nextChange, end + limits.contextLines)
      addContext(end..<shownUntil, offset: change.new.upperBound - end)
    }
    return rows
  }

  /// Gives the lines of one change their counterparts, in order.
  private func pairUp(removed: inout [Row], added: inout [Row]) {
    let before: [Int] = removed.indices.filter { !removed[$0].isMoved }
    let after: [Int] = added.indices.filter { !added[$0].isMoved }
    for (left, right) in zip(before, after) {
      removed[left].counterpart = new[added[right].new]
      added[right].counterpart = old[removed[left].old]
    }
  }

  private static func counts(_ lines: [ComparedLine]) -> [ComparedLine: Int] {
    Dictionary(lines.lazy.map { ($0, 1) }, uniquingKeysWith: +)
  }

  /// Uses up one occurrence of a line, and returns false if none is left.
  private static func take(_ line: ComparedLine, from counts: inout [ComparedLine: Int]) -> Bool {
    guard let count = counts[line], count > 0 else { return false }
    counts[line] = count - 1
    return true
  }
}
