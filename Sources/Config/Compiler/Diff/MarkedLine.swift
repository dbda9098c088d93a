/// A line for display: its changed words are marked, invisible characters are spelled out, and it is
/// shortened to a width.
struct MarkedLine {
  private typealias Bytes = ArraySlice<UInt8>

  /// The characters that a part of a line spells out, as in `<U+00A0>`.
  private enum Escaping {
    /// Only characters that could control a terminal.
    case controls
    /// Also characters without a glyph, and unusual spaces.
    case invisibles
    /// Everything but visible ASCII, for a change that can't be seen otherwise.
    case lookalikes
  }

  private struct Part {
    var bytes: Bytes
    var isChanged: Bool
    var escaping: Escaping = .controls
  }

  var segments: [ValueDiff.Segment] = []
  /// True if the width hides a change, or any text of a line without a counterpart.
  private(set) var isTruncated: Bool = false

  /// Creates a line without marks from valid UTF-8.
  init(_ bytes: ArraySlice<UInt8>, width: Int) {
    let (text, isWhole): (String, Bool) = Self.escape(bytes, .invisibles, width: width)
    segments = text.isEmpty ? [] : [ValueDiff.Segment(text: text, isChanged: false)]
    isTruncated = !isWhole
  }

  private init(_ parts: [Part], width: Int) {
    let lastChange: Int = parts.lastIndex(where: \.isChanged) ?? -1
    var widthLeft: Int = width
    for (index, part) in parts.enumerated() where !part.bytes.isEmpty {
      let (text, isWhole): (String, Bool) = Self.escape(part.bytes, part.escaping, width: widthLeft)
      segments.append(ValueDiff.Segment(text: text, isChanged: part.isChanged))
      widthLeft -= text.unicodeScalars.count
      guard isWhole else {
        isTruncated = index <= lastChange
        return
      }
    }
  }

  /// Returns two lines of valid UTF-8, with the words marked in which they differ.
  static func pair(
    old: ArraySlice<UInt8>, new: ArraySlice<UInt8>, width: Int
  ) -> (old: MarkedLine, new: MarkedLine) {
    var before: [Part] = []
    var after: [Part] = []
    var next: (old: Int, new: Int) = (old.startIndex, new.startIndex)
    for change in changes(from: old, to: new) {
      let escaping: Escaping =
        lookAlike(old[change.old], new[change.new]) ? .lookalikes : .invisibles
      before.append(Part(bytes: old[next.old..<change.old.lowerBound], isChanged: false))
      before.append(Part(bytes: old[change.old], isChanged: true, escaping: escaping))
      after.append(Part(bytes: new[next.new..<change.new.lowerBound], isChanged: false))
      after.append(Part(bytes: new[change.new], isChanged: true, escaping: escaping))
      next = (change.old.upperBound, change.new.upperBound)
    }
    before.append(Part(bytes: old[next.old...], isChanged: false))
    after.append(Part(bytes: new[next.new...], isChanged: false))
    // If only one line is too long, both must still start at the same place.
    guard max(old.count, new.count) > width else {
      return (MarkedLine(before, width: width), MarkedLine(after, width: width))
    }
    return (MarkedLine(shortened(before), width: width), MarkedLine(shortened(after), width: width))
  }

  // MARK: Finding the changed words

  /// Returns the byte ranges that differ. They begin and end between Unicode scalars.
  private static func changes(from old: Bytes, to new: Bytes) -> [Alignment.Change] {
    guard old != new else { return [] }
    let whole: Alignment.Change = differingRange(old, new)
    guard max(whole.old.count, whole.new.count) <= DiffLimits.wordBytes else { return [whole] }
    let before: [Bytes] = words(in: old[whole.old])
    let after: [Bytes] = words(in: new[whole.new])
    func bytes(_ range: Range<Int>, of words: [Bytes], end: Int) -> Range<Int> {
      let start: (Int) -> Int = { $0 < words.count ? words[$0].startIndex : end }
      return start(range.lowerBound)..<start(range.upperBound)
    }
    let steps: Int = DiffLimits.stepsPerWord * (before.count + after.count)
    let changes: [Alignment.Change] = Alignment(from: before, to: after, steps: steps).changes.map {
      Alignment.Change(
        old: bytes($0.old, of: before, end: whole.old.upperBound),
        new: bytes($0.new, of: after, end: whole.new.upperBound))
    }
    // If hardly anything is the same, marks on single words would only distract.
    let sameBytes: Int = old.count - changes.reduce(0) { $0 + $1.old.count }
    guard 5 * sameBytes >= max(old.count, new.count) else { return [whole] }
    guard changes.count > DiffLimits.marks else { return changes }
    let last: Alignment.Change = changes[DiffLimits.marks - 1]
    let rest: Alignment.Change = Alignment.Change(
      old: last.old.lowerBound..<whole.old.upperBound,
      new: last.new.lowerBound..<whole.new.upperBound)
    return changes.prefix(DiffLimits.marks - 1) + [rest]
  }

  /// Returns the range from the first to the last difference, extended to whole words unless these
  /// are longer than a margin.
  private static func differingRange(_ old: Bytes, _ new: Bytes) -> Alignment.Change {
    var (head, tail): (Int, Int) = Alignment.commonEnds(old, new)
    let wordStart: Int = old.prefix(head).suffix(DiffLimits.margin).reversed().prefix(while: isWord)
      .count
    let wordEnd: Int = old.suffix(tail).prefix(DiffLimits.margin).prefix(while: isWord).count
    func splitsWord(_ index: Int, of line: Bytes) -> Bool {
      line.indices.contains(index) && isWord(line[index])
    }
    if wordStart < DiffLimits.margin,
      splitsWord(old.startIndex + head, of: old) || splitsWord(new.startIndex + head, of: new)
    {
      head -= wordStart
    }
    if wordEnd < DiffLimits.margin,
      splitsWord(old.endIndex - tail - 1, of: old) || splitsWord(new.endIndex - tail - 1, of: new)
    {
      tail -= wordEnd
    }
    while head > 0, old.dropFirst(head).first.map(UTF8.isContinuation) == true { head -= 1 }
    while tail > 0, UTF8.isContinuation(old[old.endIndex - tail]) { tail -= 1 }
    return Alignment.Change(
      old: old.startIndex + head..<old.endIndex - tail,
      new: new.startIndex + head..<new.endIndex - tail)
  }

  /// Splits text into words and single other characters.
  private static func words(in text: Bytes) -> [Bytes] {
    var words: [Bytes] = []
    var rest: Bytes = text
    while let first = rest.first {
      let word: Bytes = isWord(first) ? rest.prefix(while: isWord) : rest.prefix(1)
      words.append(word)
      rest = rest[word.endIndex...]
    }
    return words
  }

  /// Returns true for a letter, a digit, or any byte of a character outside ASCII.
  private static func isWord(_ byte: UInt8) -> Bool {
    byte >= 0x80 || byte.isLetter || byte.isDigit
  }

  /// Returns true if two strings differ only in Unicode normalization, or are both whitespace.
  private static func lookAlike(_ old: Bytes, _ new: Bytes) -> Bool {
    String(decoding: old, as: UTF8.self) == String(decoding: new, as: UTF8.self)
      || old.allSatisfy { $0 <= UInt8(ascii: " ") } && new.allSatisfy { $0 <= UInt8(ascii: " ") }
  }

  // MARK: Formatting

  /// Replaces the middle of each long unchanged part before a change with an ellipsis.
  private static func shortened(_ parts: [Part]) -> [Part] {
    var parts: [Part] = parts
    for index in parts.indices.dropLast() where !parts[index].isChanged {
      let bytes: Bytes = parts[index].bytes
      var start: Bytes = bytes.prefix(index == 0 ? 0 : DiffLimits.margin)
      var end: Bytes = bytes.suffix(DiffLimits.margin)
      guard start.endIndex < end.startIndex else { continue }
      while UTF8.isContinuation(bytes[start.endIndex]) { start = start.dropLast() }
      end = end.drop(while: UTF8.isContinuation)
      parts[index].bytes = start + "…".utf8 + end
    }
    return parts
  }

  /// Returns text that is safe to print. If it is wider than `width`, it is cut and ends with "…".
  private static func escape(
    _ bytes: Bytes, _ escaping: Escaping, width: Int
  ) -> (text: String, isWhole: Bool) {
    var pieces: [String] = []
    var used: Int = 0
    // A scalar has at most four bytes, so the rest can't be shown anyway.
    for scalar in String(decoding: bytes.prefix(4 * (width + 1)), as: UTF8.self).unicodeScalars {
      let piece: String = isEscaped(scalar, escaping) ? name(of: scalar) : String(scalar)
      guard used + piece.unicodeScalars.count <= width else {
        return (pieces.dropLast(used == width ? 1 : 0).joined() + "…", false)
      }
      used += piece.unicodeScalars.count
      pieces.append(piece)
    }
    return (pieces.joined(), true)
  }

  private static func isEscaped(_ scalar: UnicodeScalar, _ escaping: Escaping) -> Bool {
    if ("!"..."~").contains(scalar) { return false }
    if scalar == " " || scalar == "\t" || escaping == .lookalikes { return escaping == .lookalikes }
    switch scalar.properties.generalCategory {
    case .lineSeparator, .paragraphSeparator: return true
    case .format, .spaceSeparator: return escaping == .invisibles || TerminalText.isControl(scalar)
    default: return TerminalText.isControl(scalar)
    }
  }

  private static func name(of scalar: UnicodeScalar) -> String {
    switch scalar {
    case " ": return "<SP>"
    case "\t": return "<TAB>"
    case "\r": return "<CR>"
    case "\n": return "<LF>"
    default:
      let digits: String = String(scalar.value, radix: 16, uppercase: true)
      return "<U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits + ">"
    }
  }
}
