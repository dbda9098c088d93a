import BinaryCoding
import ConfigModel
import TextCoding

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
    do {
      _ = try UTF8Span(validating: text.bytes.span)
    } catch {
      let offset: Int = error.byteOffsets.lowerBound
      diagnostics.append(
        Diagnostic(
          .textEncoding, at: text.span(offset, offset), "the file is not UTF-8",
          hint: bytes.hasUTF16Mark
            ? "it has the byte order mark of UTF-16 or UTF-32; save it as UTF-8"
            : "invalid byte 0x\(String(text.bytes[offset], radix: 16)); save the file as UTF-8"
        ))
      return nil
    }
    if let offset = text.bytes.withUnsafeBytes({ $0.offset(of: 0) }) {
      diagnostics.append(
        Diagnostic(
          .textNUL, at: text.span(offset, offset), "a NUL character can't be published",
          hint: "if the file is UTF-16 or UTF-32, save it as UTF-8"))
      return nil
    }
    return text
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
