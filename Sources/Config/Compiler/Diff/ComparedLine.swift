/// A line of text, or of a JSON value that is laid out with one item per line.
///
/// Lines are compared by their bytes, since Swift's strings ignore Unicode normalization.
struct ComparedLine: Hashable {
  var bytes: ArraySlice<UInt8>
  /// True for a last line without a newline, if the other value ends with one.
  var lacksNewline: Bool = false
  /// The keys that lead to a line of JSON. Items of different lists are never equal.
  var scope: String = ""
  /// The keys and indices that lead to a line of JSON, such as `teams[2].admins`.
  var path: String = ""
  /// The nesting level of a line of JSON. A closing bracket counts as part of the content before it.
  var depth: Int = 0

  static func == (left: ComparedLine, right: ComparedLine) -> Bool {
    left.bytes == right.bytes && left.lacksNewline == right.lacksNewline
      && left.scope.utf8.elementsEqual(right.scope.utf8)
  }

  func hash(into hasher: inout Hasher) {
    bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    hasher.combine(scope)
  }

  /// Splits a value at its newlines. A carriage return remains part of its line.
  ///
  /// - Returns: nil if there are more than `DiffLimits.comparedLines`.
  static func lines(of value: [UInt8], comparedWith other: [UInt8]) -> [ComparedLine]? {
    let newline: UInt8 = UInt8(ascii: "\n")
    guard !value.isEmpty else { return [] }
    let isTerminated: Bool = value.last == newline
    let parts: [ArraySlice<UInt8>] = value.dropLast(isTerminated ? 1 : 0).split(
      separator: newline, maxSplits: DiffLimits.comparedLines, omittingEmptySubsequences: false)
    guard parts.count <= DiffLimits.comparedLines else { return nil }
    var lines: [ComparedLine] = parts.map { ComparedLine(bytes: $0) }
    lines[lines.count - 1].lacksNewline = !isTerminated && other.last == newline
    return lines
  }
}
