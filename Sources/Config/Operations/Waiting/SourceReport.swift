import GitSource
import RecordModel
package import Records

/// The answer of one source about a commit.
package struct SourceReport: Sendable {
  package let source: ReachedSource
  package var outcome: SourceOutcome
  let origin: SourceOrigin
  /// See `CommitEvidence`.
  let reach: CommitReach?
  let isUnrelated: Bool
  let isOutside: Bool
  /// The explanation, if it doesn't follow from the outcome and the source's status.
  var reason: String?
  /// For a source that has not seen the commit: the time of its last poll, if that is known.
  var lastPoll: String?
  /// True if the source has polled Git at this command's request.
  var hasSynced: Bool = false

  var status: SourceStatus { source.status }
  var hasSeenCommit: Bool { outcome != .unseen }

  /// - Parameter prefix: limits the question to some keys; nil for all.
  init(
    _ evidence: CommitEvidence, under prefix: String?, from source: ReachedSource,
    clone: GitRepository?
  ) {
    self.source = source
    outcome = SourceOutcome(evidence, under: [prefix ?? "/"])
    origin = SourceOrigin(of: evidence.status, with: evidence.facts, clone: clone)
    reach = evidence.reach
    isUnrelated = evidence.isUnrelated
    isOutside = evidence.isOutside
  }

  /// Returns the source's state if it is one of some that keep the commit waiting.
  func state(among kinds: [StateRecord.Kind]) -> StateRecord? {
    guard let state: StateRecord = status.state, kinds.contains(state.kind) else { return nil }
    // A state from before the commit says nothing about it, unless no commit could end that state.
    let isCurrent: Bool = outcome == .waiting || hasSynced || status.mode == .suspended
    return [.unseen, .waiting].contains(outcome) && isCurrent ? state : nil
  }
}
