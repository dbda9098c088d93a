/// A rollback whose undone values a later revision has brought back, through `resume --force` or a second revert.
package struct CancelledRollback: Hashable, Sendable, Codable {
  /// The most rollbacks in a record. The commits of further ones still count as rolled back.
  package static let limit: Int = 20

  /// The revision of the rollback.
  package let revision: Int64
  /// The keys whose values have returned.
  package let keys: KeyPatterns

  package init(revision: Int64, keys: KeyPatterns) {
    self.revision = revision
    self.keys = keys
  }
}
