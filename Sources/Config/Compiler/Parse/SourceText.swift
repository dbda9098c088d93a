import BinaryCoding
import ConfigModel

/// The text of one file, which converts between byte offsets and places. From `decode` it is valid
/// UTF-8 without a byte order mark.
struct SourceText {
  let file: String
  let bytes: [UInt8]
  /// The offset at which each line begins.
  private let lineStarts: [Int]
  /// The number of UTF-8 continuation bytes before each block of `blockBytes`. They make a column
  /// cheap to find, even in a file of one long line.
  private let continuations: [Int]
  private static let blockBytes = 256

  /// Returns the text of `bytes`. If they are not UTF-8 or hold a NUL, reports that and returns
  /// nil.
  static func decode(
    _ bytes: [UInt8], file: String, _ diagnostics: inout [Diagnostic]
  ) -> SourceText? {
    let mark: [UInt8] = [0xef, 0xbb, 0xbf]
    let text = SourceText(file: file, bytes: bytes.starts(with: mark) ? Array(bytes[3...]) : bytes)
    if let offset = firstInvalidByte(text.bytes) {
      diagnostics.append(
        Diagnostic(
          .textEncoding, at: text.span(offset, offset), "the file is not UTF-8",
          hint: isWide(bytes)
            ? wideHint
            : "invalid byte 0x\(String(text.bytes[offset], radix: 16)); save the file as UTF-8"
        ))
      return nil
    }
    if let offset = text.bytes.withUnsafeBytes({ $0.offset(of: 0) }) {
      diagnostics.append(
        Diagnostic(
          .textNUL, at: text.span(offset, offset), "a NUL character can't be published",
          hint: isWide(bytes) ? wideHint : nil))
      return nil
    }
    return text
  }

  private static let wideHint: String = "the file appears to be UTF-16; save it as UTF-8"

  /// Returns true if a file begins like UTF-16: with its byte order mark, or with two ASCII
  /// characters of two bytes each.
  static func isWide(_ bytes: [UInt8]) -> Bool {
    let zeros: [Bool] = bytes.prefix(4).map { $0 == 0 }
    return bytes.starts(with: [0xff, 0xfe]) || bytes.starts(with: [0xfe, 0xff])
      || zeros == [false, true, false, true] || zeros == [true, false, true, false]
  }

  init(file: String, bytes: [UInt8]) {
    self.file = file
    self.bytes = bytes
    var starts = [0]
    var before = [0]
    bytes.withUnsafeBytes { bytes in
      while let end: Int = bytes.offset(of: UInt8(ascii: "\n"), from: starts[starts.count - 1]) {
        starts.append(end + 1)
      }
      for start in stride(from: 0, to: bytes.count, by: SourceText.blockBytes) {
        let block = UnsafeRawBufferPointer(rebasing: bytes[start...].prefix(SourceText.blockBytes))
        before.append(before[before.count - 1] + block.continuationCount)
      }
    }
    lineStarts = starts
    continuations = before
  }

  /// Returns the number of characters that begin before `offset`.
  private func characters(before offset: Int) -> Int {
    guard continuations.last != 0 else { return offset }
    let block = offset / SourceText.blockBytes
    let rest = bytes[(block * SourceText.blockBytes)..<offset]
    return offset - continuations[block] - rest.withUnsafeBytes(\.continuationCount)
  }

  /// Returns the place of the byte at `offset`.
  ///
  /// - Complexity: O(log *n*) in lines.
  func position(_ offset: Int) -> SourcePosition {
    let offset = min(max(offset, 0), bytes.count)
    var low = 0
    var high = lineStarts.count
    while high - low > 1 {
      let middle = (low + high) / 2
      if lineStarts[middle] <= offset { low = middle } else { high = middle }
    }
    // Columns count characters, so continuation bytes add nothing, not even stray ones.
    let column = characters(before: offset) - characters(before: lineStarts[low])
    return SourcePosition(line: low + 1, column: column + 1)
  }

  /// Returns the offset of a place. If its line is too short, returns the end of that line.
  func offset(_ position: SourcePosition) -> Int {
    guard position.line <= lineStarts.count else { return bytes.count }
    let start = lineStarts[position.line - 1]
    // The end of the line, before its line feed.
    let next = position.line < lineStarts.count ? lineStarts[position.line] - 1 : bytes.count
    let wanted = characters(before: start) + min(max(position.column, 1) - 1, next - start)
    // Find the first byte before which `wanted` characters begin. The last of them may have further
    // bytes, which are skipped.
    var (low, high) = (start, next)
    while low < high {
      let middle = (low + high) / 2
      if characters(before: middle) < wanted { low = middle + 1 } else { high = middle }
    }
    while low < next, bytes[low] & 0xc0 == 0x80 { low += 1 }
    return low
  }

  /// Returns the place of a byte that is given by its line and its number in that line, both from
  /// 1.
  func position(line: Int, byte: Int) -> SourcePosition {
    guard line >= 1, line <= lineStarts.count else { return position(bytes.count) }
    return position(min(lineStarts[line - 1] + max(byte, 1) - 1, bytes.count))
  }

  func span(_ start: Int, _ end: Int) -> SourceSpan {
    SourceSpan(file: file, start: position(start), end: position(end))
  }

  /// Returns whether a `%TAG` directive before a place has a `%` escape.
  func hasEscapedDirective(before position: SourcePosition) -> Bool {
    let head = bytes[..<offset(position)]
    guard head.contains(UInt8(ascii: "%")) else { return false }
    return head.ranges(of: Array("%TAG".utf8)).contains { range in
      let before = head[..<range.lowerBound]
      guard before.isEmpty || SourceText.lineEnds.contains(where: before.hasSuffix) else {
        return false
      }
      let line = head[range.upperBound...].prefix { $0 >= 0x20 || $0 == UInt8(ascii: "\t") }
      let comment = line.indices.dropFirst().first { at in
        line[at] == UInt8(ascii: "#") && line[at - 1] <= 0x20
      }
      return line[..<(comment ?? line.endIndex)].contains(UInt8(ascii: "%"))
    }
  }

  /// The line breaks of libyaml: YAML 1.1, section 4.1.4.
  static let lineEnds = ["\n", "\r", "\u{85}", "\u{2028}", "\u{2029}"].map {
    Array($0.utf8)
  }

  /// Returns whether only white space follows a place.
  func isBlank(from position: SourcePosition) -> Bool {
    bytes[offset(position)...].allSatisfy { $0 <= 0x20 }
  }

  /// Returns the text between two places.
  func slice(_ span: SourceSpan) -> String {
    let start = offset(span.start)
    return String(decoding: bytes[start..<max(start, offset(span.end))], as: UTF8.self)
  }

  private static func firstInvalidByte(_ bytes: [UInt8]) -> Int? {
    bytes.withUnsafeBytes { buffer in
      var next: Int = 0
      while let offset: Int = buffer.offsetOfNonASCII(from: next) {
        let length: Int = validSequence(buffer, at: offset)
        if length == 0 { return offset }
        next = offset + length
      }
      return nil
    }
  }

  /// Returns the length of the well-formed UTF-8 sequence at `offset` (Unicode 15, table 3-7), or 0
  /// if there is none.
  private static func validSequence(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Int {
    let lead = bytes[offset]
    let length: Int
    switch lead {
    case 0..<0x80: return 1
    case 0xc2...0xdf: length = 2
    case 0xe0...0xef: length = 3
    case 0xf0...0xf4: length = 4
    default: return 0
    }
    guard offset + length <= bytes.count else { return 0 }
    let rest = bytes[offset + 1..<offset + length]
    guard let second = rest.first, rest.allSatisfy({ $0 & 0xc0 == 0x80 }) else { return 0 }
    let isNarrow: Bool =
      switch lead {
      case 0xe0: second < 0xa0
      case 0xed: second > 0x9f
      case 0xf0: second < 0x90
      case 0xf4: second > 0x8f
      default: false
      }
    return isNarrow ? 0 : length
  }

  /// Returns whether `bytes` contain the short sequence `sought`.
  ///
  /// - Complexity: O(*n*), and many times faster than the library's search.
  static func contains(_ sought: [UInt8], in bytes: [UInt8]) -> Bool {
    bytes.withUnsafeBytes { $0.contains(sequence: sought) }
  }
}

extension ArraySlice<UInt8> {
  fileprivate func hasSuffix(_ end: [UInt8]) -> Bool { suffix(end.count).elementsEqual(end) }
}
