/// The part of a correction's record that makes it an operator's emergency restore.
package struct EmergencyRecord: Hashable, Sendable, Codable {
  package var by: String
  package var reason: String
  /// The revision whose values were restored.
  package var revision: Int64
  /// The changed keys, in the encoding of `ChangedKeys`.
  package var keys: [String]
  /// The revisions that were undone; nil stands for all after `revision`.
  package var undoes: [Int64]?
  /// The commit whose values take the place of those at `revision`, after a restore has lost them; otherwise nil.
  package var lostCommit: CommitID?
  /// True if the cluster has authenticated `by`. Readers set it, whatever is stored.
  package var isVerified: Bool?

  package init(by: String, reason: String, revision: Int64, keys: [String]) {
    self.by = by
    self.reason = reason
    self.revision = revision
    self.keys = keys
  }
}

/// An emergency rollback as its event describes it, without values.
package struct EmergencySummary: Hashable, Sendable, Codable {
  /// The most keys that are named. Further ones are only counted.
  private static let keyLimit: Int = 100

  /// The revision whose values were restored.
  package let revision: Int64
  package let keys: [String]
  package let keyCount: Int

  package init(revision: Int64, keys: [String]) {
    self.revision = revision
    self.keys = Array(keys.sorted().prefix(Self.keyLimit))
    keyCount = keys.count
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

  /// The commit whose values were restored, or the head if later changes were kept.
  package var commit: CommitID
  /// The revision that the restored values come from.
  package var revision: Int64
  /// The revision of the source's head at the time of the restore.
  package var headRevision: Int64
  package var release: Release
  /// The revisions that were undone; nil stands for all after `revision`.
  package var undoes: [Int64]?
  /// The commit whose values take the place of those at `revision`, after a restore has lost them; otherwise nil.
  package var lostCommit: CommitID?
  /// The live files; nil in holds of 0.11.0, for which they are those of `commit`.
  package var files: LiveFiles?

  package init(commit: CommitID, revision: Int64, headRevision: Int64, release: Release) {
    self.commit = commit
    self.revision = revision
    self.headRevision = headRevision
    self.release = release
  }

  /// Returns true if the hold keeps the changes of a revision from being live.
  package func hasUndone(revision applied: Int64) -> Bool {
    undoes?.contains(applied) ?? (applied > revision)
  }
}

extension SuspensionRecord {
  /// Returns the hold if it is still in force.
  ///
  /// - Parameter revision: the latest revision at which the keys were those of the head alone.
  package func hold(since revision: Int64) -> EmergencyHold? {
    emergency.flatMap { $0.headRevision >= revision ? $0 : nil }
  }
}
