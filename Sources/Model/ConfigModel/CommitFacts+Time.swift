import Foundation

extension CommitFacts {
  /// Returns true if the commit was made after a time in the format of RFC 3339; false if either time
  /// can't be read.
  package func isNewer(than time: String) -> Bool {
    guard let made = try? Date(committer.time, strategy: .iso8601),
      let limit = try? Date(time, strategy: .iso8601)
    else { return false }
    return made > limit
  }
}
