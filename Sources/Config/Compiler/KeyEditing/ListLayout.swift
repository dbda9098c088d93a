import ConfigModel

/// The layout of a list in a file. If each item has its own lines, the items that stay keep them, with their comments.
struct ListLayout {
  private let file: EditableFile
  private let items: [ConfigValue]
  private let range: Range<Int>

  /// - Precondition: `items` is not empty.
  init(in file: EditableFile, items: [ConfigValue], range: Range<Int>) {
    self.file = file
    self.items = items
    self.range = range
  }

  private var bytes: [UInt8] { file.text.bytes }
  private var isBlock: Bool { bytes[range].first == UInt8(ascii: "-") }

  /// Returns the edits that may give the list other items, the most natural first.
  func edits(giving wanted: [ConfigValue]) -> [EditableFile.Edit] {
    let spelling = ValueSpelling(format: file.format)
    let ranges: [Range<Int>] = items.map(file.range)
    let style: ArraySlice<UInt8> = bytes[ranges[0]]
    let texts: [String] = wanted.map { spelling.spellings(of: $0, replacing: style)[0] }
    let ends: [Int] = ranges.map { endOfLine(at: $0.upperBound) }
    // Each item's part begins with the line break before it.
    let start: Int =
      isBlock
      ? startOfLine(at: range.lowerBound) - file.lineBreak.utf8.count
      : endOfLine(at: range.lowerBound)
    let bounds: [Int] = [start] + ends
    guard start >= 0, zip(bounds, ends).allSatisfy({ $0 < $1 }),
      isBlock || ends[ends.count - 1] < range.upperBound
    else {
      let kept: [String] = zip(wanted, texts).map { item, new in
        items.firstIndex(where: item.isEquivalent).map { text(ranges[$0]) } ?? new
      }
      return (isBlock ? [texts] : [kept, texts]).map {
        (range, "[" + $0.joined(separator: ", ") + "]")
      }
    }
    let whole: Range<Int> = start..<ends[ends.count - 1]
    let first: Int = isBlock ? range.lowerBound : ranges[0].lowerBound
    let indent: String = text(startOfLine(at: first)..<first)
    guard !wanted.isEmpty else {
      return isBlock ? [(whole, " []"), (whole, "\n" + indent + "  []")] : []
    }
    let hasFinalComma: Bool = text(ranges[ranges.count - 1].upperBound..<whole.upperBound)
      .hasPrefix(",")
    var unused = Array(items.indices)
    let parts: [String] = wanted.enumerated().map { position, item in
      let comma: String = isBlock || position == wanted.count - 1 && !hasFinalComma ? "" : ","
      guard
        let index: Int = unused.firstIndex(where: { items[$0].isEquivalent(to: item) }).map({
          unused.remove(at: $0)
        })
      else {
        let added: String = blockMap(item, indent: indent) ?? texts[position]
        return "\n" + indent + (isBlock ? "- " : "") + added + comma
      }
      let end: Int = ranges[index].upperBound
      return text(bounds[index]..<end) + comma + text(end..<ends[index]).trimmingPrefix(",")
    }
    return [(whole, parts.joined())]
  }

  /// Returns a map with a line for each member; nil unless the list's first item is written so.
  private func blockMap(_ item: ConfigValue, indent: String) -> String? {
    guard isBlock, items[0].isMap, bytes[file.range(of: items[0])].first != UInt8(ascii: "{"),
      !item.members.isEmpty
    else { return nil }
    return item.members.map {
      (file.lines(for: [$0.key], of: [$0.key], indent: "") ?? "")
        + ValueSpelling(format: file.format).spellings(of: $0.value)[0]
    }.joined(separator: "\n" + indent + "  ")
  }

  /// Returns some bytes with line feeds, which the caller turns into the file's line endings.
  private func text(_ range: Range<Int>) -> String {
    String(decoding: bytes[range].filter { $0 != 0x0d }, as: UTF8.self)
  }

  private func startOfLine(at offset: Int) -> Int {
    bytes[..<offset].lastIndex(of: 0x0a).map { $0 + 1 } ?? 0
  }

  private func endOfLine(at offset: Int) -> Int {
    bytes[offset...].firstIndex { $0 == 0x0a || $0 == 0x0d } ?? bytes.count
  }
}
