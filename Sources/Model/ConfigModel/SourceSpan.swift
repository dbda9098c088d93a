/// A position in a file. Lines and columns count from 1; a column is a Unicode scalar value.
public struct SourcePosition: Hashable, Comparable, Sendable {
  public var line: Int
  public var column: Int

  public init(line: Int, column: Int) {
    self.line = line
    self.column = column
  }

  public static let start = SourcePosition(line: 1, column: 1)

  public static func < (left: SourcePosition, right: SourcePosition) -> Bool {
    (left.line, left.column) < (right.line, right.column)
  }
}

/// A range of positions in one file. `end` is exclusive.
public struct SourceSpan: Hashable, Sendable {
  public var file: String
  public var start: SourcePosition
  public var end: SourcePosition

  public init(file: String, start: SourcePosition, end: SourcePosition) {
    self.file = file
    self.start = start
    self.end = end
  }

  /// Compares file names by bytes, since names that only look alike are different files.
  public static func == (left: SourceSpan, right: SourceSpan) -> Bool {
    left.start == right.start && left.end == right.end
      && left.file.utf8.elementsEqual(right.file.utf8)
  }

  /// Creates the span for a finding that concerns a file as a whole.
  public init(file: String) { self.init(file: file, start: .start, end: .start) }
}
