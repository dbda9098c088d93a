/// Limits on the size of a `ValueDiff`, and on the cost of computing it.
package struct DiffLimits: Sendable {
  /// Unchanged lines that are shown before and after each change.
  package var contextLines: Int
  /// Lines of all hunks together. Further changes are only counted.
  package var lines: Int
  /// Unicode scalars of one line. A longer line is shortened around its changes.
  package var lineWidth: Int
  /// Unicode scalars of all lines together, after which further changes are only counted.
  package var totalWidth: Int

  /// Limits for a terminal or a pull request comment.
  package static let terminal: DiffLimits = DiffLimits(
    contextLines: 2, lines: 100, lineWidth: 100, totalWidth: 10_000)
  /// Limits for a page or a report in which long lines can wrap.
  package static let page: DiffLimits = DiffLimits(
    contextLines: 2, lines: 200, lineWidth: 1_000, totalWidth: 12_000)
  /// Limits for an entry in a list of many versions.
  package static let brief: DiffLimits = DiffLimits(
    contextLines: 1, lines: 12, lineWidth: 100, totalWidth: 1_200)

  /// Steps of the search for the shortest diff. After that, a faster method is used, whose result is
  /// correct but may be longer. This also bounds the memory of the search, at 8 bytes per step.
  static let searchSteps: Int = 500_000
  /// Lines of a value. A value with more is compared as a single line.
  static let comparedLines: Int = 200_000
  /// Size of a JSON value. A larger one is compared as plain text.
  static let jsonBytes: Int = 2 << 20
  /// Size up to which a list item, or a whole JSON value, stays on one line.
  static let compactJSONBytes: Int = 72
  /// Size of the path in a hunk's heading. A longer one is shortened.
  static let pathBytes: Int = 200
  /// Size of the differing part of two lines. A larger part is marked as a whole, not word by word.
  static let wordBytes: Int = 256 << 10
  /// Steps of the search for the changed words of a line, for each word; see `searchSteps`.
  static let stepsPerWord: Int = 8
  /// Separately marked parts of a line. The last mark also covers all further changes.
  static let marks: Int = 12
  /// Bytes that a shortened line keeps on each side of a change.
  static let margin: Int = 30
}
