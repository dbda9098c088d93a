package import RecordModel

/// A source's answer to whether a commit's values may be used elsewhere. Each payload continues a sentence about the commit.
///
/// For example, staging applies `pool: 0`, and its only instance crashes. The commit's `SourceOutcome` is `live`, but its
/// verdict is `harmful`, even after the instance's record has expired. It becomes `live` once the program accepts those keys.
package enum SourceVerdict: Hashable, Sendable {
  /// An operator or an instance has rejected it, an instance has failed on it, or a rollback has undone it.
  case harmful(String)
  case live
  /// It waits or bakes, or was refused for a reason that says nothing against its values.
  case notYet(String)
  case unknown(String)

  /// Returns the verdict that an outcome gives, apart from what the instances say about a live commit.
  ///
  /// - Parameter rejection: that of the commit, or of the later one whose rollout it has shared.
  package init(_ outcome: SourceOutcome, rejection: RejectionRecord?) {
    self =
      switch outcome {
      case .live: .live
      case .unseen: .unknown("has never been seen. A squash or a rebase gives it another ID")
      case .waiting: .notYet("is waiting")
      case .queued: .notYet("is queued behind a rollout")
      case .staged: .notYet("is still being rolled out")
      case .refused: Self.harm(shownBy: rejection) ?? .notYet("was refused")
      case .rolloutFailed(let rollout):
        rollout.record.failure?.signal == .inconclusive
          ? .notYet("has had an inconclusive rollout")
          : Self.harm(shownBy: rejection) ?? .harmful("failed its rollout")
      case .skipped: .notYet("was overwritten before it went live")
      case .rolledBack: .harmful("was rolled back")
      case .removed: .notYet("was removed when the branch was rewritten")
      case .stopped: .unknown("may have left the branch, since the source has stopped")
      case .unknown: .unknown("shares a revision whose record doesn't say which values went live")
      }
  }

  private static func harm(shownBy rejection: RejectionRecord?) -> SourceVerdict? {
    guard let rejection, rejection.retriedFrom == nil, rejection.signal != .inconclusive else {
      return nil
    }
    let reason = oneLine(rejection.reason, bytes: HealthLimits.nameBytes)
    if rejection.isByOperator {
      return .harmful("was rejected by \(oneLine(rejection.by)) (\(reason))")
    }
    return rejection.by == RejectionRecord.monitor
      ? .harmful("failed its rollout (\(reason))") : nil
  }

  /// The rank among several verdicts, of which the highest decides.
  package var severity: Int {
    switch self {
    case .live: 0
    case .unknown: 1
    case .notYet: 2
    case .harmful: 3
    }
  }
}
