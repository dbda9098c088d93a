package import RecordModel

/// The records of one source about one commit.
package struct CommitEvidence: Sendable {
  /// The start of the commit's ID, in lowercase.
  package let commit: String
  package let status: SourceStatus
  /// The revision that has the commit: its own, or that of a later commit which carried it.
  package internal(set) var entry: AuditEntry?
  /// The revision of a later change of scope, which has applied the commit again; 0 if there is none.
  var rescopedAt: Int64 = 0
  var refusal: RefusedCommit?
  /// True if an operator or a failed rollout has rejected the commit.
  var isRejected: Bool = false
  /// The rollbacks and force pushes after `entry`.
  var reversals = Reversals([])

  var isCarried: Bool { entry?.writtenCommit?.text.hasPrefix(commit) == false }
  var included: IncludedCommit? { isCarried ? entry?.applied?.included(commit) : nil }
  var waiting: SourceProgress.WaitingCommit? {
    entry == nil ? status.progress.waiting(commit) : nil
  }
  var outside: SourceProgress.OutsideCommits? {
    entry == nil ? status.progress.outside(commit) : nil
  }

  /// Nil unless a record has them.
  package var facts: CommitFacts? {
    (isCarried ? included?.facts : entry?.facts) ?? waiting?.facts ?? refusal?.record.facts
  }

  /// Nil if the source has not recorded it.
  package var reach: CommitReach? {
    if let entry { return isCarried ? included?.reach : entry.applied?.reach }
    return waiting?.reach ?? CommitReach(keys: nil, directories: outside?.directories)
  }

  /// True if the commit changes only other directories than the source's.
  package var isOutside: Bool { outside != nil }

  /// True if the source has recorded that the commit doesn't concern it.
  package var isUnrelated: Bool {
    if isRejected { return false }
    if let entry, !isCarried { return entry.isUnrelated }
    if let keys: KeyPatterns = included?.reach?.keys, refusal == nil {
      return !status.scope.only.isAll && !keys.overlaps(status.scope.only)
    }
    return isOutside || waiting?.isUnrelated == true || refusal?.record.isUnrelated == true
  }
}
