import Compiler
import HostSystem
package import RecordModel

/// The answers of a Git provider, and the times at which it is asked again. All times are uptimes.
package struct ReviewFacts: Sendable {
  struct Answer<Value: Equatable & Sendable>: Sendable {
    private(set) var value: Value
    let first: Duration
    /// The time since which the provider has given this value, and the last time that it did.
    private(set) var since: Duration
    private(set) var latest: Duration
    /// The generation in which the value last changed.
    private(set) var generation: Int

    init(_ value: Value, at now: Duration, in generation: Int) {
      self.value = value
      self.generation = generation
      (first, since, latest) = (now, now, now)
    }

    /// True once the provider has had the time to complete its records.
    var isSettled: Bool { latest >= first + ReviewLimits.grace }

    /// The time at which an answer that refuses a commit is checked again. The pauses grow with its age.
    var nextCheck: Duration {
      let pauses: ClosedRange<Duration> = ReviewLimits.recheckPauses
      let next: Duration =
        latest + min(max((latest - first) / 2, pauses.lowerBound), pauses.upperBound)
      return isSettled ? next : min(next, first + ReviewLimits.grace)
    }

    func updated(to new: Value, at now: Duration, in generation: Int) -> Answer {
      var answer: Answer = self
      if new != value { (answer.value, answer.since, answer.generation) = (new, now, generation) }
      answer.latest = now
      return answer
    }
  }

  private(set) var pullRequests: [CommitID: Answer<MergedPullRequest?>] = [:]
  private(set) var names: [Account: Answer<Membership>] = [:]
  /// For each team, the last time at which each account was among its members.
  private(set) var memberships: [Account: [Account: Duration]] = [:]
  /// The last failed attempt to learn each commit's pull request for the audit trail.
  private(set) var attempts: [CommitID: Duration] = [:]
  /// Nil unless the last question has failed. One for the audit trail counts only if the provider asked for a pause.
  private(set) var failure: (message: String, retryAt: Duration)?
  /// Changes whenever a verdict may.
  private(set) var generation: Int = 0
  /// The accounts in the live commit's `owners`.
  package internal(set) var liveNames: Set<Account> = []
  private var backoff: Backoff = ReviewLimits.backoff

  /// The live names that don't resolve, each with the cause, sorted.
  package var unresolvedNames: [String] {
    liveNames.sorted().compactMap { name in
      names[name]?.value.problem.map { "\(name): \($0)" }
    }
  }

  package func hasAnswer(about name: Account) -> Bool { names[name] != nil }

  /// Returns true if an approver is one of some owners, or a member of one of their teams.
  package func isOwner(_ approver: Account, among owners: [Account]) -> Bool {
    owners.contains { owner in
      guard owner.team != nil else { return owner == approver }
      guard case .members(let members)? = names[owner]?.value else { return false }
      return members.contains(approver)
    }
  }

  /// Returns true if an answer since an earlier generation may have ended a doubt.
  func mayEnd(_ doubt: ReviewDoubt, since earlier: Int) -> Bool {
    !doubt.outdatedNames.isEmpty
      || doubt.commits.contains { pullRequests[$0]?.generation ?? 0 > earlier }
      || doubt.names.contains { names[$0]?.generation ?? 0 > earlier }
  }

  mutating func note(_ found: MergedPullRequest?, merging commit: CommitID, at now: Duration) {
    if pullRequests.count >= ReviewLimits.commits { pullRequests = [:] }
    if pullRequests[commit].map({ $0.value != found }) ?? true { generation += 1 }
    for id in (found?.commits ?? []).union([commit, found?.last ?? commit]) {
      // A commit of a pull request may have been merged before, as part of another.
      let known: Answer<MergedPullRequest?>? = pullRequests[id]
      guard id == commit || known?.value.map({ $0.reference == found?.reference }) != false else {
        continue
      }
      pullRequests[id] =
        known?.updated(to: found, at: now, in: generation) ?? Answer(found, at: now, in: generation)
    }
  }

  mutating func note(_ membership: Membership, of name: Account, at now: Duration) {
    if names.count >= ReviewLimits.names { (names, memberships) = ([:], [:]) }
    if case .members(let members) = membership {
      for member in members { memberships[name, default: [:]][member] = now }
    }
    generation += 1
    names[name] =
      names[name]?.updated(to: membership, at: now, in: generation)
      ?? Answer(membership, at: now, in: generation)
  }

  /// Drops the attempts that no longer delay a question, so that a long outage takes no memory.
  mutating func note(unanswered commits: [CommitID], at now: Duration) {
    attempts = attempts.filter { now < $0.value + ReviewLimits.trailRetry }
    for commit in commits { attempts[commit] = now }
  }

  /// Ends an outage. The pauses between failures keep growing until a whole question is answered.
  mutating func noteAnswer() { failure = nil }

  mutating func noteSuccess() {
    backoff.reset()
    failure = nil
  }

  /// - Parameter pause: the one that the provider has asked for.
  mutating func note(failure error: any Error, pause: Duration?, at now: Duration) {
    failure = ("\(error)", now + max(backoff.next(), pause ?? .zero))
  }
}
