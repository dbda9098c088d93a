/// Merges neighboring lines by the name that each assigns to, as in `name: value` or `name = value`.
enum AssignmentMerge {
  /// A line without the comma that JSON has after all members but the last.
  private struct Line {
    var text: [UInt8]
    var hasComma: Bool
    var ending: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) {
      ending = bytes.suffix(bytes.reversed().prefix { "\r\n".utf8.contains($0) }.count)
      text = bytes.dropLast(ending.count)
      hasComma = text.last == UInt8(ascii: ",")
      if hasComma { text.removeLast() }
    }

    var name: ArraySlice<UInt8> { text.prefix { !":=".utf8.contains($0) } }
  }

  /// The largest number of lines that are merged. More count as a conflict.
  private static let lineLimit: Int = 500

  /// Returns nil if both sides changed the same name, or if a line has no name of its own.
  static func merge(base: [[UInt8]], ours: [[UInt8]], theirs: [[UInt8]]) -> [[UInt8]]? {
    let sides: [[Line]] = [base, ours, theirs].map { $0.map(Line.init) }
    guard sides.allSatisfy(hasDistinctNames) else { return nil }
    let named: [[ArraySlice<UInt8>: Line]] = sides.map { lines in
      Dictionary(uniqueKeysWithValues: lines.map { ($0.name, $0) })
    }
    // If both sides have replaced a line with different ones, neither is known to be a new setting.
    let isGone: Bool = named[0].keys.contains { named[1][$0] == nil && named[2][$0] == nil }
    if isGone, sides.allSatisfy({ $0.count == 1 }) { return nil }
    var names: [ArraySlice<UInt8>] = sides[1].map(\.name)
    var position: Int = 0
    for name in sides[2].map(\.name) {
      if named[1][name] == nil { names.insert(name, at: position) }
      position = (names.firstIndex(of: name) ?? position) + 1
    }
    var merged: [Line] = []
    for name in names {
      let texts: [[UInt8]?] = named.map { $0[name]?.text }
      guard
        let text: [UInt8]? = ThreeWayMerge.trivial(base: texts[0], ours: texts[1], theirs: texts[2])
      else { return nil }
      if let line: Line = named[text == texts[1] ? 1 : 2][name] { merged.append(line) }
    }
    let usesCommas: Bool = sides.joined().contains { $0.hasComma }
    return merged.enumerated().map { index, line in
      let isLast: Bool = index == merged.count - 1
      let opensBlock: Bool = line.text.last.map { "[{".utf8.contains($0) } ?? false
      let hasComma: Bool = isLast ? (sides[1].last ?? line).hasComma : usesCommas && !opensBlock
      let ending: [UInt8] =
        isLast || !line.ending.isEmpty ? Array(line.ending) : [UInt8(ascii: "\n")]
      return line.text + (hasComma ? [UInt8(ascii: ",")] : []) + ending
    }
  }

  private static func hasDistinctNames(_ lines: [Line]) -> Bool {
    lines.count <= lineLimit && lines.allSatisfy { $0.name.count < $0.text.count }
      && Set(lines.map(\.name)).count == lines.count
  }
}
