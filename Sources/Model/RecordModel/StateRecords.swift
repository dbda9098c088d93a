/// The record of an operator suspending or resuming a source.
public struct SuspensionRecord: Hashable, Sendable, Codable {
  public var isSuspended: Bool
  public var by: String
  public var reason: String
  /// The time in the format of RFC 3339.
  public var time: String
  /// True if the store was restored from a backup and the source has not caught up yet; otherwise nil.
  /// On a resumption, it makes the reconciler catch up in one step.
  public var isAfterRestore: Bool?
  /// True for a resumption after which every waiting commit gets its own revision; otherwise nil.
  package var isReplay: Bool?
  package var emergency: EmergencyHold?
  /// The emergency rollback that wrote this record; nil for any other suspension.
  package var rollback: EmergencySummary?
  /// See `RestorePhase.servingBackup`.
  package var servesBackup: Bool?
  package var lastLive: LastLive?
  /// Set on a resumption that lets the commits up to one go live without a check of their reviews.
  package var withoutReview: ReviewDecision?
  /// The ID of the etcd cluster in which the record was written.
  package var cluster: String?

  /// Returns the suspension that holds a source after the store was restored from a backup.
  package static func afterRestore(of source: String, at time: String) -> SuspensionRecord {
    var record = SuspensionRecord(
      isSuspended: true, by: "configsync",
      reason: "the store was restored from a backup, which lacks later rejections and "
        + "suspensions; check 'configsync plan --source \(source)', then run 'configsync resume --source \(source) --reason TEXT'",
      time: time)
    record.isAfterRestore = true
    return record
  }

  public init(isSuspended: Bool, by: String, reason: String, time: String) {
    self.isSuspended = isSuspended
    self.by = by
    self.reason = reason
    self.time = time
  }

  /// True after an emergency rollback without a hold: of a takeover, or lost in a restore. Only `resume --force` ends it.
  package var needsForce: Bool?

  private enum CodingKeys: String, CodingKey {
    case isSuspended = "suspended"
    case needsForce, servesBackup, lastLive, cluster, withoutReview
    case isAfterRestore = "afterRestore"
    case isReplay = "replay"
    case by, reason, time, emergency, rollback
  }
}

/// The record of an operator rejecting a commit, so that the reconciler skips it.
public struct RejectionRecord: Hashable, Sendable, Codable {
  public var by: String
  public var reason: String
  /// The time in the format of RFC 3339.
  public var time: String
  /// The later commit from which `rollout retry` has lifted this commit's hold; nil if it has not.
  package var retriedFrom: CommitID?
  /// The earlier commits that were to share its revision, and whose changes have failed with it.
  package var includes: [CommitID]?
  /// The signal that has failed its rollout; nil without one, and in records of 0.16.0 and earlier.
  package var signal: RolloutRecord.Failure.Signal?

  public init(by: String, reason: String, time: String) {
    self.by = by
    self.reason = reason
    self.time = time
  }
}

/// The reconciler's last known state. It is written only if the state changes.
public struct StateRecord: Hashable, Sendable, Codable {
  public enum Kind: String, Hashable, Sendable, Codable {
    case running, suspended, frozen
    /// The source can't be read. The store keeps the keys of the last commit that was read.
    case stale
    /// The reconciler has stopped and waits for a decision of an operator.
    case stopped
    case drifted
  }

  public var kind: Kind
  /// The reason, for people.
  public var message: String
  /// The time at which the state began, in the format of RFC 3339.
  public var since: String
  /// For `drifted`: the first `namedKeys` of the keys that differ, and the number of all of them.
  public var keys: [CorrectionRecord.Key]?
  public var keyCount: Int?
  public static let namedKeys = 5
  /// For `frozen` and an emergency hold: a problem of the branch that waiting won't solve, for people.
  package var obstacle: String?
  /// For `frozen`: true if no waiting commit concerns the source, so that the freeze is no problem; otherwise nil.
  package var isIdle: Bool?

  public init(_ kind: Kind, _ message: String, since: String) {
    self.kind = kind
    self.message = message
    self.since = since
  }
}

/// The record of keys that another client had changed and that the reconciler restored to the
/// values of the store's commit.
public struct CorrectionRecord: Hashable, Sendable, Codable {
  public struct Key: Hashable, Sendable, Codable {
    public var key: String
    /// The revision of the other client's change; nil if that client deleted the key.
    public var revision: Int64?

    public init(key: String, revision: Int64?) {
      self.key = key
      self.revision = revision
    }
  }

  /// The maximum number of keys in a record. If more keys are restored, several transactions do it,
  /// each with its own record.
  public static let limit = 1000

  public var commit: CommitID
  /// The time in the format of RFC 3339.
  public var time: String
  public var keys: [Key]
  /// The first `AccessDifference.recorded` changes of what users may do; nil if there are none.
  public var access: [AccessDifference]?
  /// The secrets of the commit; nil if it has none.
  public var secrets: SecretsRecord?
  /// True if no other client had changed the keys: their secrets have changed in another store, or the store
  /// could not decrypt them any more. Otherwise nil.
  public var isRefresh: Bool?
  /// Set if an operator restored the values of `commit`, an earlier one. `keys` is then empty.
  package var emergency: EmergencyRecord?
  /// The files that the keys come from, unless they are just those of `commit`.
  package var files: LiveFiles?

  public init(
    commit: CommitID, time: String, keys: [Key], access: [AccessDifference]? = nil
  ) {
    self.access = access
    precondition(keys.count <= CorrectionRecord.limit, "a record names all keys")
    self.commit = commit
    self.time = time
    self.keys = keys
  }
}

/// The record of an operator removing a source from the store.
public struct RemovalRecord: Hashable, Sendable, Codable {
  public var source: String
  public var by: String
  public var reason: String
  /// The time in the format of RFC 3339.
  public var time: String
  /// The number of keys that were deleted.
  public var keys: Int

  public init(source: String, by: String, reason: String, time: String, keys: Int) {
    self.source = source
    self.by = by
    self.reason = reason
    self.time = time
    self.keys = keys
  }
}
