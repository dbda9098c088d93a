/// Merges two versions of a sequence. Unlike in Git, adjacent changes do not conflict, so the
/// caller has to verify the result.
enum ThreeWayMerge {
  /// The smallest parts of a text that can be changed independently.
  enum Granularity { case lines, words }

  private struct Edit<Element> {
    var range: Range<Int>
    var replacement: ArraySlice<Element>
    var isOurs: Bool
  }

  /// The changes of both sides that are resolved together.
  enum Grouping { case overlapping, touching }

  /// Returns nil if both versions change the same part in different ways.
  static func text(base: [UInt8], ours: [UInt8], theirs: [UInt8], by granularity: Granularity)
    -> [UInt8]?
  {
    // Stands for the last members of a JSON object, if each side has removed some of them.
    let removedEnd: [UInt8] = []
    let merged: [[UInt8]]? = merge(
      base: lines(base), ours: lines(ours), theirs: lines(theirs), grouping: .touching
    ) { base, ours, theirs in
      if let byName = AssignmentMerge.merge(base: base, ours: ours, theirs: theirs) {
        let endsObject: Bool =
          base.first?.last { $0 > 0x20 } == UInt8(ascii: ",")
          && base.last?.last { $0 > 0x20 } != UInt8(ascii: ",")
        return byName.isEmpty && endsObject ? [removedEnd] : byName
      }
      return merge(base: base, ours: ours, theirs: theirs) {
        granularity == .words && !$0.isEmpty
          ? merge(base: words($0), ours: words($1), theirs: words($2)) : nil
      }
    }
    return merged?.reduce(into: [UInt8]()) { text, line in
      text += line
      if line == removedEnd, let last: Int = text.lastIndex(where: { $0 > 0x20 }),
        text[last] == UInt8(ascii: ",")
      {
        text.remove(at: last)
      }
    }
  }

  /// - Parameter resolve: gets the three versions of a region that both sides have changed.
  static func merge<Element: Hashable>(
    base: [Element], ours: [Element], theirs: [Element], grouping: Grouping = .overlapping,
    resolve: ([Element], [Element], [Element]) -> [Element]? = { _, _, _ in nil }
  ) -> [Element]? {
    var pending: ArraySlice<Edit<Element>> =
      (edits(from: base, to: ours, isOurs: true) + edits(from: base, to: theirs, isOurs: false))
      .sorted { ($0.range.lowerBound, $0.range.count) < ($1.range.lowerBound, $1.range.count) }[...]
    var result: [Element] = []
    var position: Int = 0
    while let first: Edit<Element> = pending.popFirst() {
      var group: [Edit<Element>] = [first]
      var region: Range<Int> = first.range
      while let next: Edit<Element> = pending.first,
        next.range.lowerBound < region.upperBound + (grouping == .touching ? 1 : 0)
          || next.range == region
      {
        group.append(pending.removeFirst())
        region = region.lowerBound..<max(region.upperBound, next.range.upperBound)
      }
      let left: [Element] = apply(group.filter { $0.isOurs }, to: base[region])
      let right: [Element] = apply(group.filter { !$0.isOurs }, to: base[region])
      let original = Array(base[region])
      guard
        let merged: [Element] = trivial(base: original, ours: left, theirs: right)
          ?? resolve(original, left, right) ?? (region.isEmpty ? right + left : nil)
      else { return nil }
      result += base[position..<region.lowerBound] + merged
      position = region.upperBound
    }
    return result + base[position...]
  }

  /// Returns the merged value if at most one side has changed it, or both in the same way.
  static func trivial<Value: Equatable>(base: Value, ours: Value, theirs: Value) -> Value? {
    if ours == base { return .some(theirs) }
    return theirs == base || theirs == ours ? .some(ours) : .none
  }

  private static func edits<Element: Hashable>(
    from base: [Element], to new: [Element], isOurs: Bool
  )
    -> [Edit<Element>]
  {
    Alignment(from: base, to: new).changes.map {
      Edit(range: $0.old, replacement: new[$0.new], isOurs: isOurs)
    }
  }

  private static func apply<Element>(_ edits: [Edit<Element>], to region: ArraySlice<Element>)
    -> [Element]
  {
    var result: [Element] = []
    var position: Int = region.startIndex
    for edit in edits {
      result += region[position..<edit.range.lowerBound] + edit.replacement
      position = edit.range.upperBound
    }
    return result + region[position...]
  }

  static func lines(_ text: [UInt8]) -> [[UInt8]] {
    split(text) { previous, _ in previous == UInt8(ascii: "\n") }
  }

  private static func words(_ lines: [[UInt8]]) -> [[UInt8]] {
    let separators = Set(" \t\r\n,:=/@{}[]\"'".utf8)
    return split(Array(lines.joined())) { separators.contains($0) || separators.contains($1) }
  }

  private static func split(_ text: [UInt8], between isBoundary: (UInt8, UInt8) -> Bool)
    -> [[UInt8]]
  {
    let starts: [Int] = text.indices.filter { $0 == 0 || isBoundary(text[$0 - 1], text[$0]) }
    return zip(starts, starts.dropFirst() + [text.count]).map { Array(text[$0..<$1]) }
  }
}
