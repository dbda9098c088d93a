package import RecordModel

/// The outcome of a commit in one source. Every command and the console get it from `init(_:under:)`.
package enum SourceOutcome: Hashable, Sendable {
  /// The source has no record of the commit.
  case unseen
  /// The reconciler has seen the commit. The source's status says what holds it.
  case waiting
  /// The commit waits behind a rollout.
  case queued
  /// The commit is in the batch of a rollout. Only canaries have it.
  case staged(RolloutStatus)
  /// All values of the commit have gone live. Later commits may have overwritten them.
  case live(revision: Int64)
  /// The commit failed validation, or an operator rejected it.
  case refused
  case rolloutFailed(RolloutStatus)
  /// A later commit in the same revision replaced these keys, so their values never went live.
  case skipped(revision: Int64, keys: [String])
  /// The commit was applied, and then undone in these keys. An emergency rollback has no commit.
  case rolledBack(revision: Int64, keys: [String], by: CommitID?)
  /// The commit was applied, but a force push removed it.
  case removed(revision: Int64)
  /// The store has a later commit and the source is stopped, so the branch may have been reset to this one.
  case stopped(revision: Int64, reason: String)
  /// A later commit carried this one, and its record doesn't say whether all values went live.
  case unknown(revision: Int64)

  /// - Parameter prefixes: limit the question to some keys.
  package init(_ evidence: CommitEvidence, under prefixes: [String] = ["/"]) {
    // A revision settles the question, since the records of a wait or a refusal may outlast it.
    self =
      evidence.entry.flatMap { Self.applied(evidence, in: $0, under: prefixes) }
      ?? Self.unapplied(evidence)
  }

  /// The revision from which the commit's values were live; nil unless a wait may succeed.
  package var liveRevision: Int64? {
    if case .live(let revision) = self { revision } else { nil }
  }

  /// The revision that has the commit, whatever became of its values; nil if there is none.
  package var appliedRevision: Int64? {
    switch self {
    case .live(let revision), .skipped(let revision, _), .rolledBack(let revision, _, _),
      .removed(let revision), .stopped(let revision, _), .unknown(let revision):
      revision
    case .unseen, .waiting, .queued, .staged, .refused, .rolloutFailed: nil
    }
  }

  /// True if waiting longer may change it.
  package var isPending: Bool {
    switch self {
    case .unseen, .waiting, .queued, .staged: true
    case .live, .refused, .rolloutFailed, .skipped, .rolledBack, .removed, .stopped, .unknown: false
    }
  }

  /// Returns nil for a refused commit of which the revision has only a part.
  private static func applied(
    _ evidence: CommitEvidence, in entry: AuditEntry, under prefixes: [String]
  ) -> SourceOutcome? {
    func asked(_ keys: [String]) -> [String] {
      keys.filter { key in prefixes.contains { KeyPatterns.overlap(key, $0) } }
    }
    let revision: Int64 = entry.revision
    let status: SourceStatus = evidence.status
    // A value that never went live can't have been rolled back.
    if evidence.isCarried {
      let isKept: Bool = evidence.included?.fate == .kept
      // `kept` may follow from the files alone, so the values come first.
      let skipped: [String]? = evidence.included?.skipped?.entries ?? (isKept ? [] : nil)
      let wasValid: Bool = evidence.included.map { $0.fate == nil } ?? false
      if !wasValid, evidence.refusal != nil || evidence.isRejected, !isKept || skipped != [] {
        return nil
      }
      guard let keys: [String] = skipped.map(asked) else { return .unknown(revision: revision) }
      if !keys.isEmpty { return .skipped(revision: revision, keys: keys) }
    }
    guard let commit: CommitID = evidence.facts?.commit else { return .unknown(revision: revision) }
    for reversal in evidence.reversals.undoing(commit, in: entry, keys: evidence.reach?.keys) {
      if case let keys = asked(reversal.keys), !keys.isEmpty {
        return .rolledBack(revision: revision, keys: keys, by: reversal.commit)
      }
    }
    // A restore brings an emergency rollback back without its record.
    if status.emergency == nil,
      status.liveFiles?.rollbacks.contains(where: {
        $0.commit == nil && $0.from == LiveFiles(commit)
      })
        == true
    {
      return .rolledBack(revision: revision, keys: [], by: nil)
    }
    // A revert that went first is live whatever happens to the branch.
    if status.liveFiles?.reverts.contains(commit) != true,
      status.head?.commit != entry.writtenCommit
    {
      if evidence.reversals.hasDiscarded(entry) { return .removed(revision: revision) }
      if let state: StateRecord = status.state, state.kind == .stopped {
        return .stopped(revision: revision, reason: state.message)
      }
    }
    return .live(revision: max(revision, evidence.rescopedAt))
  }

  private static func unapplied(_ evidence: CommitEvidence) -> SourceOutcome {
    let status: SourceStatus = evidence.status
    let staged: SourceOutcome? = status.rollouts.all.lazy.compactMap {
      $0.outcome(of: evidence.commit)
    }.first
    // A failed rollout explains its own rejection.
    if let staged, case .rolloutFailed = staged { return staged }
    // A commit in a rollout may have a refusal from an earlier hold, and one in its batch a lifted rejection.
    if staged == nil && evidence.refusal != nil
      || (staged ?? .queued) == .queued && evidence.isRejected
    {
      return .refused
    }
    if let staged { return staged }
    if evidence.outside?.isReached == true { return .live(revision: status.liveRevision) }
    return evidence.waiting != nil || evidence.isOutside ? .waiting : .unseen
  }
}

extension SourceStatus {
  /// The latest revision that changed the live files.
  fileprivate var liveRevision: Int64 {
    max(head?.revision ?? 0, emergency == nil ? 0 : suspensionRevision)
  }
}

extension RolloutStatus {
  /// Returns nil if the rollout says nothing about the commit whose ID begins with `prefix`.
  fileprivate func outcome(of prefix: String) -> SourceOutcome? {
    if phase == .failed {
      return record.failure?.commit.text.hasPrefix(prefix) == true ? .rolloutFailed(self) : nil
    }
    if record.commits.flatMap(\.members).contains(where: { $0.text.hasPrefix(prefix) }) {
      return .staged(self)
    }
    return record.queue.flatMap(\.members).contains { $0.text.hasPrefix(prefix) } ? .queued : nil
  }
}
