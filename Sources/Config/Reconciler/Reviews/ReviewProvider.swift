import Compiler
import HostSystem
package import RecordModel
import Synchronization

/// The facts that a source's reconciler and its check of pull requests share.
package final class ReviewCache: Sendable {
  private let state: Mutex<ReviewFacts> = .init(.init())

  package init() {}

  package var facts: ReviewFacts { state.withLock { $0 } }

  func update(_ body: (inout ReviewFacts) -> Void) { state.withLock { body(&$0) } }
}

/// The commits and names about which a Git provider is asked.
struct ReviewQuestion: Sendable {
  /// The commits and names on which a verdict depends.
  var commits: [CommitID] = []
  var names: [Account] = []
  /// The commits whose pull requests are only recorded.
  var forTrail: [CommitID] = []
  /// True if a commit could go live without the answer.
  var isUrgent: Bool = false
  /// True if slow answers end the question early, so that the reconciler can fetch a rollback.
  var yields: Bool = false
  /// True if the commits are old, so that the provider's records are complete.
  var isAboutHistory: Bool = false

  var decidesVerdict: Bool { !commits.isEmpty || !names.isEmpty }
}

/// Asks a Git provider, and keeps its answers. Validation reads only those, and so never waits for the network.
package struct ReviewProvider: Sendable {
  enum Outcome { case answered, timedOut, failed }

  private let source: any ReviewSource
  private let uptime: @Sendable () -> Duration
  package let cache: ReviewCache
  /// For a prediction: the latest commit of the followed branch. Commits that it lacks are presumed to get their reviews.
  package var branchTip: CommitID?
  var pauses: (secondLook: Duration, patience: Duration) = (
    ReviewLimits.secondLook, ReviewLimits.patience
  )

  package init(_ source: some ReviewSource, cache: ReviewCache, clock: ReconcilerClock) {
    self.source = source
    self.cache = cache
    uptime = clock.uptime
  }

  /// Looks up some users and teams again.
  package func resolve(_ names: [Account]) async throws {
    for name in names {
      let membership: Membership = try await source.membership(of: name)
      cache.update { $0.note(membership, of: name, at: uptime()) }
      Watchdog.noteProgress()
    }
  }

  /// - Throws: only `CancellationError`.
  func ask(_ question: ReviewQuestion) async throws -> Outcome {
    var outcome: Outcome = .failed
    do {
      outcome = try await withThrowingTaskGroup(of: Outcome.self) { group in
        group.addTask { try await answer(question) }
        if question.isUrgent {
          group.addTask {
            try await Task.sleep(for: pauses.patience)
            return .timedOut
          }
        }
        defer { group.cancelAll() }
        return try await group.next() ?? .timedOut
      }
      if outcome == .answered { cache.update { $0.noteSuccess() } }
    } catch {
      try Task.checkCancellation()
      let pause: Duration? = source.pause(after: error)
      if question.decidesVerdict || pause != nil {
        cache.update { $0.note(failure: error, pause: pause, at: uptime()) }
      }
    }
    cache.update { facts in
      // If the first commit has its answer, the others get their own time when they are next.
      guard let first = question.forTrail.first, facts.pullRequests[first] == nil else { return }
      facts.note(unanswered: question.forTrail, at: uptime())
    }
    return outcome
  }

  private func answer(_ question: ReviewQuestion) async throws -> Outcome {
    if !question.commits.isEmpty { await source.discardAnswers() }
    var covered: Set<CommitID> = []
    func look(up commit: CommitID, acceptingNone: Bool) async throws {
      guard !covered.contains(commit) else { return }
      let found: MergedPullRequest? = try await source.pullRequest(merging: commit)
      Watchdog.noteProgress()
      guard found != nil || acceptingNone else { return }
      covered.formUnion((found?.commits ?? []).union([commit]))
      cache.update { $0.note(found, merging: commit, at: uptime()) }
    }
    let start: Duration = uptime()
    for commit in question.commits {
      if question.yields, uptime() > start + pauses.patience { return .timedOut }
      try await look(up: commit, acceptingNone: true)
    }
    try await resolve(question.names)
    for commit in question.forTrail {
      try await look(up: commit, acceptingNone: question.isAboutHistory)
    }
    if !covered.isSuperset(of: question.forTrail) {
      try await Task.sleep(for: pauses.secondLook)
      await source.discardAnswers()
      for commit in question.forTrail { try await look(up: commit, acceptingNone: true) }
    }
    // After a freeze, the verdict needs the teams as they were at the merge.
    let facts: ReviewFacts = cache.facts
    let approvers: [Account] = question.forTrail.flatMap {
      facts.pullRequests[$0]?.value?.approvals.map(\.account) ?? []
    }
    try await resolve(
      facts.liveNames.sorted().filter { name in
        name.team != nil
          && approvers.contains {
            !facts.hasAnswer(about: name) || facts.isOwner($0, among: [name])
          }
      })
    return .answered
  }
}
