/// The part of a commit's record that accounts for the changed keys that no credit lists.
package struct ProvenanceRecord: Hashable, Sendable, Codable {
  package enum Kind: String, Sendable, Codable {
    /// The keys were changed by the commit of the credit that lists no keys.
    case credited
    /// The keys were written without a change in Git: to correct drift, or to refresh a secret.
    case unchanged
    /// The search for the keys' author failed or reached a limit.
    case unknown
  }

  package var unchanged: [String]?
  package var unknown: [String]?
  /// The kind of all keys that are listed nowhere; nil if the applied commit changed them.
  package var rest: Kind?

  package init(rest: Kind? = nil) { self.rest = rest }
}

extension ProvenanceRecord {
  package var hasUnknown: Bool { rest == .unknown || unknown != nil }
}

extension ReservedKeys {
  /// Returns the prefix of the credits that were found after a revision was written. Each key holds a list of
  /// them, and `0` is written last. They have no `RecordKey`.
  package static func credits(at revision: Int64, of name: String) -> String {
    source(name) + "authors/\(revision)/"
  }
}
