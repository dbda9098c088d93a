package import RecordModel

/// A point in history, as a flag names it.
package enum HistoryPoint: Hashable, Sendable {
  /// A number. With `shortestCommitID` or more digits, it may also be a commit ID.
  case revision(Int64)
  /// The first digits of a commit ID, in lower case.
  case commit(String)
  case time(TimeInput)
  /// A name that only Git can resolve, such as `HEAD~2` or a tag.
  case name(String)

  /// Git abbreviates commit IDs to at least this many digits.
  package static let shortestCommitID: Int = 7

  /// - Parameter offset: see `TimeInput`.
  package init(_ text: String, now: Int64, offset: (Int64) -> Int64) {
    if let number = Int64(text), text.count < Self.shortestCommitID || !text.hasPrefix("0") {
      self = .revision(number)
    } else if let time = TimeInput(text, now: now, offset: offset) {
      self = .time(time)
    } else {
      self =
        !text.isEmpty && text.allSatisfy(\.isHexDigit) ? .commit(text.lowercased()) : .name(text)
    }
  }
}
