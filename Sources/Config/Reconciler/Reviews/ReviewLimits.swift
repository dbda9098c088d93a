import HostSystem

/// Limits of the questions to a Git provider.
enum ReviewLimits {
  /// Time that the provider gets to record a merge and its approvals, before a commit is refused.
  static let grace: Duration = .seconds(60)
  /// The part of that time which is not reported, since an ordinary merge may take it.
  static let usualLag: Duration = .seconds(5)
  /// The shortest and the longest pause between two checks of a commit that lacks an approval.
  static let recheckPauses: ClosedRange<Duration> = .seconds(2) ... .seconds(300)
  /// Delays after the provider has failed.
  static let backoff: Backoff = .init(initial: .seconds(1), maximum: .seconds(30))
  /// Longest time without an answer for which a commit that needs no review waits for the provider.
  static let patience: Duration = .seconds(2)
  /// Pause before the second question about a new commit without a pull request. A provider moves the
  /// branch before it records the merge.
  static let secondLook: Duration = .seconds(1)
  /// Pause before a failed question for the audit trail is repeated, if the commit still waits.
  static let trailRetry: Duration = .seconds(60)
  /// Commits in one question.
  static let batch: Int = 5_000
  /// Cached answers. At a limit, all of that kind are forgotten.
  static let commits: Int = 20_000
  static let names: Int = 20_000
}
