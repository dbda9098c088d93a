/// A failure of a commit's rollout, or an operator's decision about it. Its record is never deleted.
package struct RolloutEvent: Hashable, Sendable, Codable {
  package enum Kind: String, Sendable, Codable {
    case failed, aborted, superseded, retried, approved, skipped
  }

  package var kind: Kind
  package var by: String
  /// See `RolloutDecision.isVerified`; nil for the copy of a rejection, and in records of 0.11.0.
  package var isVerified: Bool?
  /// The time in the format of RFC 3339.
  package var time: String
  package var reason: String?
  /// The step that was approved.
  package var step: Int?

  package init(_ decision: RolloutDecision) {
    kind =
      switch decision.action {
      case .approve: .approved
      case .skip: .skipped
      case .retry: .retried
      case .abort: .aborted
      }
    by = decision.by
    isVerified = decision.isVerified
    time = decision.time
    reason = decision.reason
    step = decision.action == .approve ? decision.step : nil
  }

  package init(_ rejection: RejectionRecord) {
    kind =
      rejection.isByOperator
      ? .aborted : rejection.by == RejectionRecord.monitor ? .failed : .superseded
    by = rejection.by
    time = rejection.time
    reason = rejection.reason
  }

  /// The event for people, without its time.
  package var summary: String {
    let subject: String = step.map { "step \($0)" } ?? "rollout"
    return oneLine(
      "\(subject) \(kind.rawValue)" + (kind == .failed ? "" : " by \(by)")
        + (reason.map { ": \($0)" } ?? ""))
  }

  /// Returns the put of the event's record.
  ///
  /// - Parameter revision: the revision of the decision or rejection, which orders the events.
  package func put(for commit: CommitID, of source: String, revision: Int64) throws -> (
    key: [UInt8], value: [UInt8]
  ) {
    (
      Array("\(ReservedKeys.events(of: commit, in: source))\(revision)".utf8),
      try ReservedKeys.encode(self)
    )
  }
}

extension RejectionRecord {
  /// The value of `by` if a signal has failed the commit's rollout.
  package static let monitor: String = "the rollout"
  /// The start of `reason` if a later commit has made this one obsolete.
  package static let supersession: String = "superseded by commit "

  package var isByOperator: Bool {
    by != Self.monitor && !(by == "configsync" && reason.hasPrefix(Self.supersession))
  }
}

extension ReservedKeys {
  /// Returns the prefix of a commit's `RolloutEvent` records. They have no `RecordKey`.
  package static func events(of commit: CommitID, in name: String) -> String {
    source(name) + "events/\(commit)/"
  }
}
