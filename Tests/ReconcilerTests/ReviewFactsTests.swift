import RecordModel
import Testing

@testable import Reconciler

@Suite struct ReviewFactsTests {
  @Test func aLongOutageKeepsOnlyTheAttemptsThatDelayAQuestion() throws {
    let commits: [CommitID] = try (1...9).map {
      try #require(CommitID(String(repeating: String($0), count: 40)))
    }
    var facts = ReviewFacts()
    for (index, commit) in commits.enumerated() {
      facts.note(unanswered: [commit], at: ReviewLimits.trailRetry / 2 * index)
    }
    #expect(Set(facts.attempts.keys) == Set(commits.suffix(2)))
  }
}
