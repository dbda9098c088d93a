/// The parts of a repository that a commit changes. With it, one source's record says which others must apply the commit.
package struct CommitReach: Hashable, Sendable, Codable {
  /// The changed keys of the source's directory, with checksums for those outside its filter. Nil if they are unknown, and if the
  /// source has no filter and the commit has a revision of its own.
  package var keys: KeyPatterns?
  /// The changed directories that have a configsync.yaml, sorted. The root is an empty string. Nil if they are unknown.
  package var directories: [String]?

  /// Returns nil if nothing is known.
  package init?(keys: KeyPatterns?, directories: [String]?) {
    guard keys != nil || directories != nil else { return nil }
    self.keys = keys
    self.directories = directories
  }
}
