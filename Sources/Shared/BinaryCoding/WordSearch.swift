import CSearch

/// A search for bytes that have all of some words. The case of letters counts only beyond ASCII.
public struct WordSearch: Sendable {
  private let words: [[UInt8]]
  private var lowered: [UInt8] = []

  /// Creates the search for the words that spaces part in `text`.
  public init(_ text: String) {
    var bytes = [UInt8](repeating: 0, count: text.utf8.count)
    csearch_lower(&bytes, Array(text.utf8), text.utf8.count)
    words = bytes.split(separator: UInt8(ascii: " ")).map(Array.init)
  }

  public var isEmpty: Bool { words.isEmpty }

  /// Returns true if each word is in one of the two parts.
  public mutating func matches(_ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer)
    -> Bool
  {
    let count = first.count + 1 + second.count
    if lowered.count < count { lowered = [UInt8](repeating: 0, count: 2 * count) }
    return lowered.withUnsafeMutableBytes { [words] text in
      csearch_lower(text.baseAddress, first.baseAddress, first.count)
      text[first.count] = UInt8(ascii: " ")
      csearch_lower(
        text.baseAddress?.advanced(by: first.count + 1), second.baseAddress, second.count)
      return words.allSatisfy { csearch_contains(text.baseAddress, count, $0, $0.count) }
    }
  }

  public mutating func matches(_ first: [UInt8], _ second: [UInt8] = []) -> Bool {
    first.withUnsafeBytes { first in second.withUnsafeBytes { matches(first, $0) } }
  }
}
