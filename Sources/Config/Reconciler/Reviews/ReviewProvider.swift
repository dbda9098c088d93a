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
  /// True if the commits are old, so that the provider's records are complete.
  var isAboutHistory: Bool = false

  var decidesVerdict: Bool { !commits.isEmpty || !names.isEmpty }
}

/// Asks a Git provider, and keeps its answers. Validation reads only those, and so never waits for the network.
package struct ReviewProvider: Sendable {
  private let source: any ReviewSource
  private let uptime: @Sendable () -> Duration
  package let cache: ReviewCache
  let inquiry: ReviewInquiry = .init()
  /// The answers that one reading of the backlog goes by, although more may arrive meanwhile.
  var snapshot: ReviewFacts?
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

  var facts: ReviewFacts { snapshot ?? cache.facts }

  /// Looks up some users and teams again.
  package func resolve(_ names: [Account]) async throws {
    for name in names {
      let membership: Membership = try await source.membership(of: name)
      cache.update { $0.note(membership, of: name, at: uptime()) }
      Watchdog.noteProgress()
    }
  }

  /// Asks in the background.
  func submit(_ question: ReviewQuestion) {
    let now = uptime()
    let unanswered = question.commits.filter { facts.pullRequests[$0] == nil } + question.forTrail
    inquiry.begin(
      OpenQuestion(
        commits: Set(unanswered), decidesVerdict: question.decidesVerdict, start: now,
        deadline: now + pauses.patience)
    ) { try? await ask(question) }
  }

  /// Asks, and waits for the answers.
  ///
  /// - Throws: only `CancellationError`.
  func ask(_ question: ReviewQuestion) async throws {
    do {
      try await answer(question)
      cache.update { $0.noteSuccess() }
    } catch {
      try Task.checkCancellation()
      let pause = source.pause(after: error)
      if question.decidesVerdict || pause != nil {
        cache.update { $0.note(failure: error, pause: pause, at: uptime()) }
      }
    }
    cache.update { facts in
      // If the first commit has its answer, the others get a question of their own.
      guard let first = question.forTrail.first, facts.pullRequests[first] == nil else { return }
      facts.note(unanswered: question.forTrail, at: uptime())
    }
  }

  private func answer(_ question: ReviewQuestion) async throws {
    if !question.commits.isEmpty { await source.discardAnswers() }
    var covered = Set<CommitID>()
    func look(up commit: CommitID, acceptingNone: Bool) async throws {
      guard !covered.contains(commit) else { return }
      let found = try await source.pullRequest(merging: commit)
      noteAnswer()
      guard found != nil || acceptingNone else { return }
      covered.formUnion((found?.commits ?? []).union([commit]))
      cache.update { $0.note(found, merging: commit, at: uptime()) }
    }
    // A slow provider is not asked about commits that have gone live meanwhile.
    let waiting = question.forTrail.lazy.filter { [inquiry] in
      inquiry.open?.commits.contains($0) == true
    }
    for commit in question.commits { try await look(up: commit, acceptingNone: true) }
    for commit in waiting { try await look(up: commit, acceptingNone: question.isAboutHistory) }
    if !covered.isSuperset(of: waiting) {
      try await Task.sleep(for: pauses.secondLook)
      await source.discardAnswers()
      for commit in waiting { try await look(up: commit, acceptingNone: true) }
    }
    for name in Set(question.names + teams(approving: question.forTrail)).sorted() {
      try await resolve([name])
      noteAnswer()
    }
  }

  /// Returns the live teams that may have approved some commits. A verdict needs them as they were at the merge, even
  /// if a freeze puts it off.
  private func teams(approving commits: [CommitID]) -> [Account] {
    let facts = cache.facts
    let approvers = Set(
      commits.flatMap { facts.pullRequests[$0]?.value?.approvals.map(\.account) ?? [] })
    return facts.liveNames.filter { name in
      name.team != nil
        && approvers.contains { !facts.hasAnswer(about: name) || facts.isOwner($0, among: [name]) }
    }
  }

  private func noteAnswer() {
    Watchdog.noteProgress()
    cache.update { $0.noteAnswer() }
    inquiry.update { $0?.deadline = uptime() + pauses.patience }
  }
}
