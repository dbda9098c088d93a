/// The part of a correction's record that makes it an operator's emergency restore.
package struct EmergencyRecord: Hashable, Sendable, Codable {
  package var by: String
  package var reason: String
  /// The revision whose values were restored.
  package var revision: Int64
  /// The changed keys, in the encoding of `ChangedKeys`.
  package var keys: [String]

  package init(by: String, reason: String, revision: Int64, keys: [String]) {
    self.by = by
    self.reason = reason
    self.revision = revision
    self.keys = keys
  }
}

/// The part of a suspension's record that keeps reconcilers from undoing an emergency restore. It
/// is in force until the source applies its next commit.
package struct EmergencyHold: Hashable, Sendable, Codable {
  package enum Release: String, Sendable, Codable {
    /// A reconciler resumes the source when a valid commit has the restored values.
    case onAgreement
    /// An operator has also suspended the source, and must resume it first.
    case afterResume
    /// An operator has accepted the branch as it is.
    case forced
  }

  /// The commit whose values were restored.
  package var commit: CommitID
  /// The last revision at which that commit was live.
  package var revision: Int64
  /// The revision of the source's head at the time of the restore.
  package var headRevision: Int64
  package var release: Release

  package init(commit: CommitID, revision: Int64, headRevision: Int64, release: Release) {
    self.commit = commit
    self.revision = revision
    self.headRevision = headRevision
    self.release = release
  }
}

extension SuspensionRecord {
  /// Returns the hold if it is still in force.
  package func hold(atHead revision: Int64?) -> EmergencyHold? {
    emergency?.headRevision == revision ? emergency : nil
  }
}
