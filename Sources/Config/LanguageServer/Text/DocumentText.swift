import Compiler
import ConfigModel

/// A text with its lines. It converts between byte offsets, the protocol's positions and the compiler's.
struct DocumentText: Sendable {
  private static let byteOrderMark: [UInt8] = [0xef, 0xbb, 0xbf]

  private(set) var bytes: [UInt8]
  /// The offset of each line. Ranges would take 16 times the size of a text of empty lines.
  private var starts: [UInt32]

  /// The range of each line, without its LF, CRLF or CR.
  var lines: LazyMapCollection<Range<Int>, Range<Int>> { starts.indices.lazy.map(range(ofLine:)) }

  /// The memory that the text and its lines take.
  var storedBytes: Int { bytes.count + starts.count * MemoryLayout<UInt32>.stride }

  init(_ bytes: [UInt8]) {
    self.bytes = bytes
    starts = Self.starts(in: bytes)
  }

  /// Takes a file as an editor shows it: without a byte order mark.
  init(file bytes: [UInt8]) {
    self.init(bytes.starts(with: Self.byteOrderMark) ? Array(bytes.dropFirst(3)) : bytes)
  }

  /// - Parameter range: nil for the whole text.
  /// - Returns: false if the text would exceed the compiler's limit for a file. It is then unchanged.
  mutating func replace(_ range: TextRange?, with text: String) -> Bool {
    let (start, end) = range.map { (offset(of: $0.start), offset(of: $0.end)) } ?? (0, bytes.count)
    guard bytes.count - abs(end - start) + text.utf8.count <= CompilerLimits.fileBytes else {
      return false
    }
    // A new array gives back the capacity of a longer text.
    self = DocumentText(
      Array(bytes[..<min(start, end)]) + Array(text.utf8) + bytes[max(start, end)...])
    return true
  }

  /// A position beyond its line stands for the line's end, and one beyond the last line for the text's.
  func offset(of position: Position) -> Int {
    guard position.line < lines.count else { return bytes.count }
    var units: Int = Int(position.character)
    let line: Range<Int> = lines[Int(position.line)]
    return line.first { offset in
      units -= Self.units(startingWith: bytes[offset])
      return units < 0
    } ?? line.upperBound
  }

  func position(at offset: Int) -> Position {
    let line: Int = line(at: offset)
    let units: Int = bytes[lines[line].lowerBound..<offset].reduce(0) {
      $0 + Self.units(startingWith: $1)
    }
    return Position(line: UInt32(line), character: UInt32(units))
  }

  /// The compiler counts Unicode scalars, and no byte order mark.
  func position(of place: SourcePosition) -> Position {
    guard lines.indices.contains(place.line - 1) else {
      return position(at: place.line < 1 ? 0 : bytes.count)
    }
    let line: Range<Int> = lines[place.line - 1]
    var scalars: Int = place.column - 1 + marks(in: place.line - 1)
    let offset: Int? = line.first { offset in
      if !UTF8.isContinuation(bytes[offset]) { scalars -= 1 }
      return scalars < 0
    }
    return position(at: offset ?? line.upperBound)
  }

  func place(at offset: Int) -> SourcePosition {
    let line: Int = line(at: offset)
    let scalars: Int = bytes[lines[line].lowerBound..<offset].count { !UTF8.isContinuation($0) }
    return SourcePosition(line: line + 1, column: max(1, scalars + 1 - marks(in: line)))
  }

  func range(of span: SourceSpan) -> TextRange {
    TextRange(start: position(of: span.start), end: position(of: span.end))
  }

  func range(of bytes: Range<Int>) -> TextRange {
    TextRange(start: position(at: bytes.lowerBound), end: position(at: bytes.upperBound))
  }

  /// Returns the index of the line that has an offset.
  func line(at offset: Int) -> Int {
    var (low, high) = (0, lines.count - 1)
    while low < high {
      let middle: Int = (low + high + 1) / 2
      if starts[middle] <= offset { low = middle } else { high = middle - 1 }
    }
    return low
  }

  private func marks(in line: Int) -> Int {
    line == 0 && bytes.starts(with: Self.byteOrderMark) ? 1 : 0
  }

  /// Returns the UTF-16 length of the scalar that a byte begins; 0 if it begins none.
  private static func units(startingWith byte: UInt8) -> Int {
    UTF8.isContinuation(byte) ? 0 : byte >= 0xf0 ? 2 : 1
  }

  private func range(ofLine line: Int) -> Range<Int> {
    let start = Int(starts[line])
    guard line + 1 < starts.count else { return start..<bytes.count }
    let last = Int(starts[line + 1]) - 1
    return start..<(last > start && bytes[last - 1] == 0x0d ? last - 1 : last)
  }

  private static func starts(in bytes: [UInt8]) -> [UInt32] {
    var starts = [UInt32(0)]
    for (offset, byte) in bytes.enumerated() where byte == 0x0a || byte == 0x0d {
      if byte == 0x0a, offset > 0, bytes[offset - 1] == 0x0d { starts.removeLast() }
      starts.append(UInt32(offset + 1))
    }
    return starts
  }
}
