import RecordModel

/// A fact outside a commit that its validation depends on, with the value that validation found.
enum Premise: Hashable, Sendable {
  /// The verdict on a signature, which changes with the trusted keys and their validity periods.
  case signature(CommitID, SignatureVerdict)
  /// Another source publishes under the prefix.
  case overlap(ConfigPath, DelegatedPrefixes, Diagnostic)
  /// The roles of this policy conflict with those in the store.
  case access(AccessPolicy?, Diagnostic)
  /// A hash of the result of opening a secret, which changes with keys and external stores.
  case secret(Secret, hash: Int)
  /// The result may be temporary, so validation is repeated from this uptime on.
  case retry(at: Duration)
}
