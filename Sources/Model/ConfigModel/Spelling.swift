/// Finds words that differ by a typing error.
public enum Spelling {
  /// The maximum length of a word in bytes. No word is near a longer one.
  private static let longest = 64
  /// The maximum difference in length, in bytes. Words that differ by more are not compared.
  private static let difference = 8

  /// Returns true if the Levenshtein distance of the words is at most 2, or at most 1 if `left` has
  /// up to four bytes. Case is ignored.
  public static func isNear(_ left: String, _ right: String) -> Bool {
    distance(left, right) <= most(left)
  }

  /// Returns the word with the smallest distance to `name`; nil if no word is near, or if `name`
  /// has fewer than 2 or more than 64 bytes.
  ///
  /// - Complexity: O(*n*) in the bytes of all words, times the length of `name`.
  public static func nearest(to name: String, among words: [String]) -> String? {
    guard name.utf8.count > 1, name.utf8.count <= longest else { return nil }
    let near = words.map { ($0, distance(name, $0)) }.filter { $0.1 <= most(name) }
    return near.min { $0.1 < $1.1 }?.0
  }

  private static func most(_ word: String) -> Int { word.utf8.count > 4 ? 2 : 1 }

  private static func distance(_ left: String, _ right: String) -> Int {
    guard abs(left.utf8.count - right.utf8.count) <= difference, right.utf8.count <= longest else {
      return Int.max
    }
    let (left, right) = (Array(left.lowercased().utf8), Array(right.lowercased().utf8))
    var row = Array(0...right.count)
    for (i, byte) in left.enumerated() {
      var previous = row[0]
      row[0] = i + 1
      for (j, other) in right.enumerated() {
        let cost = byte == other ? previous : previous + 1
        previous = row[j + 1]
        row[j + 1] = min(cost, row[j] + 1, row[j + 1] + 1)
      }
    }
    return row[right.count]
  }
}
