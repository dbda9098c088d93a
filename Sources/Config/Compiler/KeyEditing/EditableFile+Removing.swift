import ConfigModel

/// The removal of a member, which undoes what adding it has written.
extension EditableFile {
  /// True if the file has neither values nor comments.
  var isBlank: Bool { [[], Array("{}".utf8)].contains(text.bytes.filter { $0 > 0x20 }) }

  /// The YAML file with `{}` after its comments; nil for any other file, or if it has values.
  var withEmptyMap: EditableFile? {
    guard format == .yaml else { return nil }
    let end = SourceText.contains([0x0d, 0x0a], in: text.bytes) ? "\r\n" : "\n"
    let start = text.bytes.isEmpty || text.bytes.last == 0x0a ? "" : end
    return try? with(content: text.bytes + Array((start + "{}" + end).utf8))
  }

  /// The file without that `{}`, so that a new member is written in block style.
  var withoutEmptyMap: EditableFile {
    guard format == .yaml, root.content == .map([]), text.slice(root.span) == "{}" else {
      return self
    }
    let line = lines(around: range(of: root))
    guard text.bytes[line].count(where: { $0 > 0x20 }) == 2 else { return self }
    return (try? with(content: Self.applying([(line, "")], to: text.bytes))) ?? self
  }

  /// Returns the file without a member of a map, and without the maps that this leaves empty. The comments on other
  /// lines stay.
  func removing(_ keys: [String]) throws(Problem) -> EditableFile {
    // The names of properties only seem to nest.
    var depth: Int = keys.count
    while format != .properties, depth > 1,
      value(at: Array(keys[..<(depth - 1)]))?.members.count == 1
    {
      depth -= 1
    }
    let chain: [Node] = nodes.filter { $0.path.count >= depth && keys.starts(with: $0.path) }
    let top: [String] = Array(keys[..<depth])
    if let first: Node = chain.first, value(at: Array(keys.dropLast()))?.isMap == true {
      for ranges in flowRemovals(of: first) + lineRemovals(of: chain) + [[upToNext(from: first)]] {
        let content: [UInt8] = Self.applying(ranges.map { ($0, "") }, to: text.bytes)
        // The parser decides which removal is right.
        if let changed: EditableFile = try? with(content: content),
          changed.equals(self, without: top)
        {
          return changed
        }
      }
    }
    let place: SourceSpan = chain.last?.place ?? SourceSpan(file: path)
    throw Problem(
      "can't remove '\(keys.joined(separator: "/"))' at \(place.fileAndLine) without changing other values. Edit that file"
    )
  }

  private func equals(_ original: EditableFile, without top: [String]) -> Bool {
    guard format != .properties else {
      return scalars(besides: []) == original.scalars(besides: [top])
    }
    return values == original.values.filter { !$0.key.starts(with: top) }
      && nodes.map(\.path) == original.nodes.map(\.path).filter { !$0.starts(with: top) }
  }

  /// Returns the removals of a member's own lines, with those of as many of its parents' names as possible first.
  private func lineRemovals(of chain: [Node]) -> [[Range<Int>]] {
    guard let last: Node = chain.last else { return [] }
    let own: Range<Int> = lines(around: extent(of: last))
    let headings: [Range<Int>] = chain.dropLast().map { node in
      let place: Int = text.offset(node.place.start)
      let start: Int = sectionHeaders.last { $0 <= place } ?? place
      return lines(around: start..<start)
    }
    .filter { line in
      // A document of a stream has no name, and its place may be a comment or a separator.
      line.lowerBound < own.lowerBound
        && !"#-".utf8.contains(text.bytes[line].first { $0 > 0x20 } ?? UInt8(ascii: "#"))
    }
    let distinct: [Range<Int>] = Set(headings).sorted { $0.lowerBound < $1.lowerBound }
    return (0...distinct.count).map { withFinalBreak(Array(distinct[$0...]) + [own]) }
  }

  /// Returns the removals of a member with its comma; none unless its map is in braces.
  private func flowRemovals(of node: Node) -> [[Range<Int>]] {
    let bytes: [UInt8] = text.bytes
    guard let parent: ConfigValue = value(at: Array(node.path.dropLast())), !format.hasOnlyTexts,
      bytes[range(of: parent)].first == UInt8(ascii: "{"),
      let position: Int = parent.members.firstIndex(where: { $0.keySpan == node.place })
    else { return [] }
    func comma(after offset: Int) -> Int? {
      bytes[offset...].firstIndex { $0 > 0x20 }.flatMap {
        bytes[$0] == UInt8(ascii: ",") ? $0 : nil
      }
    }
    let member: Range<Int> = extent(of: node)
    let whole: Range<Int> = lines(around: member)
    let hasOwnLines: Bool = bytes[whole.lowerBound..<member.lowerBound].allSatisfy { $0 <= 0x20 }
    if let after: Int = comma(after: member.upperBound) {
      let next: Int = bytes[(after + 1)...].firstIndex { $0 > 0x20 } ?? after + 1
      return (hasOwnLines ? [[whole]] : []) + [[member.lowerBound..<next]]
    }
    guard position > 0,
      let before: Int = comma(after: range(of: parent.members[position - 1].value).upperBound)
    else { return (hasOwnLines ? [[whole]] : []) + [[member]] }
    return (hasOwnLines && before < whole.lowerBound ? [[before..<before + 1, whole]] : [])
      + [[before..<member.upperBound]]
  }

  /// Returns the bytes up to the next member. The first member of a list's item shares its line with the dash.
  private func upToNext(from node: Node) -> Range<Int> {
    let member: Range<Int> = extent(of: node)
    let starts: [Int] =
      value(at: Array(node.path.dropLast()))?.members.map { text.offset($0.keySpan.start) } ?? []
    return member.lowerBound..<(starts.first { $0 >= member.upperBound } ?? member.upperBound)
  }

  /// Returns the bytes from a member's name to the end of its value.
  private func extent(of node: Node) -> Range<Int> {
    let start: Int = text.offset(node.place.start)
    return start..<max(start, text.offset(node.place.end), range(of: node.value).upperBound)
  }

  private func lines(around range: Range<Int>) -> Range<Int> {
    let start: Int = text.bytes[..<range.lowerBound].lastIndex(of: 0x0a).map { $0 + 1 } ?? 0
    let end: Int? = text.bytes[range.upperBound...].firstIndex(of: 0x0a)
    return start..<(end.map { $0 + 1 } ?? text.bytes.count)
  }

  /// Adds the line break before the last lines of a file that has no final one, so that it stays without.
  private func withFinalBreak(_ ranges: [Range<Int>]) -> [Range<Int>] {
    var start: Int = text.bytes.count
    for range in ranges.reversed() where range.upperBound == start { start = range.lowerBound }
    guard text.bytes.last != 0x0a, 0 < start, start < text.bytes.count else { return ranges }
    return ranges + [start - (text.bytes[..<start].suffix(2) == [0x0d, 0x0a] ? 2 : 1)..<start]
  }
}
