/// The part of a commit's record that summarizes the source's earlier commits, so that readers can skip
/// their records.
public struct LineageRecord: Hashable, Sendable, Codable {
  /// Every commit that the source applied after this revision is an ancestor of this commit, or the
  /// commit itself. A rewrite of the branch moves the revision forward.
  public var after: Int64
  /// The other prefixes that the source has had, in the form of `CommitRecord.prefix`; nil for none.
  public var prefixes: [String]?
  /// The keys and prefixes that earlier commits listed in `ChangesRecord.clearSecrets` and that this one
  /// does not list; nil for none.
  public var clearSecrets: [String]?

  public init(after: Int64) { self.after = after }
}
