import Checkout
import Compiler
import GitSource
import Operations
import RecordModel
import Records
import TestSupport
import Testing

@testable import Daemon
@testable import Reconciler

/// The source model's random histories, after which more and more goes wrong in a filtered source. Invariant:
///
/// A pull request that changes only another source's keys never fails this source's check, unless its merge would
/// publish a commit that a person has rejected here.
@Suite(.onSeparateThreads) struct UnrelatedPullRequestModelTests {
  private enum Trouble: CaseIterable {
    case failedRollout, deniedAuthor, brokenFile, brokenReference, freeze, suspension, rejection
  }

  private static let first: Int = SourceModelTests.setting("MODEL_FIRST") ?? 1
  private static let seeds: Int = SourceModelTests.setting("MODEL_SEEDS") ?? 3

  @Test(.integration) func anotherSourcesPullRequestPasses() async throws {
    var failedOwnRequests: Int = 0
    for seed in Self.first..<(Self.first + Self.seeds) {
      let team = try Team(seed: seed)
      do {
        failedOwnRequests += try await play(team)
      } catch {
        let cause: String = error is ExpectationFailedError ? "see above" : "\(error)"
        Issue.record("seed \(seed), \(team.lastIncident): \(cause)")
      }
    }
    #expect(failedOwnRequests > 0, "the troubles never held the source")
  }

  /// - Returns: the number of the source's own pull requests that have failed.
  private func play(_ team: Team) async throws -> Int {
    let source = FilteredSource(named: "production", only: ["/pay/", "/db/"], beside: team)
    team.filteredSources = [source]
    try await team.skipRollouts()
    for number in 1...2 { try await team.takeRandomStep(number: number) }
    var failures: Int = 0
    var troubles: [Trouble] = []
    for _ in 1...3 {
      let trouble: Trouble = team.pick(Trouble.allCases)
      troubles.append(trouble)
      try await cause(trouble, in: source, of: team)
      // Otherwise the reconciler has yet to poll.
      if !team.chance(oneIn: 4) { try await source.run() }
      let other: CommitStatus = try await status(
        ofChangeIn: team.pick(["api", "web", "shop"]), in: source, of: team)
      try #require(
        other.state == .success
          || troubles.contains(.rejection) && other.description.contains("the rejected commit"),
        "\(troubles): \(other.description)")
      if try await status(ofChangeIn: "db", in: source, of: team).state == .failure {
        failures += 1
      }
    }
    return failures
  }

  private func cause(_ trouble: Trouble, in source: FilteredSource, of team: Team) async throws {
    let sourceOperator = SourceOperator(source.store, clock: team.clock)
    switch trouble {
    case .failedRollout:
      try team.changeKey(in: "pay")
      try team.commit("Harmful")
      try await source.run()
      try await source.store.failRollout(of: source.name)
    case .deniedAuthor:
      try team.changeKey(in: "db")
      try team.commit("Not mine", by: "dan")
    case .brokenFile, .brokenReference:
      let line: String = trouble == .brokenFile ? Team.typo : "\(team.newValue()): ${/none}\n"
      try team.edit("pay") { $0 + line }
      try team.commit("Oops")
    case .freeze: team.calendar.isFrozen = true
    case .suspension:
      _ = try await sourceOperator.setSuspended(true, of: source.name, by: "Ola", reason: "no")
    case .rejection:
      try team.changeKey(in: "db")
      _ = try await sourceOperator.reject(
        team.commit("Doubtful"), of: source.name, by: "Ola", reason: "no")
    }
  }

  /// Returns the source's status for a new pull request. Its author may own nothing, and it may be a revert.
  private func status(ofChangeIn file: String, in source: FilteredSource, of team: Team)
    async throws -> CommitStatus
  {
    let isRevert: Bool = file != "db" && team.chance(oneIn: 3)
    if isRevert {
      try team.changeKey(in: file)
      try team.commit("Soon reverted")
    }
    try team.git.run("switch", "-qC", "topic")
    if isRevert {
      try team.git.run("revert", "--no-edit", "HEAD")
    } else {
      try team.changeKey(in: file)
      try team.commit("Proposed", by: team.pick(["ann", "dan"]))
    }
    try team.git.run("switch", "-q", "main")
    let scratch = try TemporaryFolder()
    let clone = try BranchClone(
      of: team.git.path, with: nil, in: scratch.path + "/clone",
      directory: team.repository().directory)
    let tip: CommitID = try await clone.fetch(following: "main").tip
    let records = RecordReader(source.store)
    let stored = try await StoredSource(
      status: #require(records.status(of: source.name)), records: records, store: source.store)
    defer { withExtendedLifetime(scratch) {} }
    return try await MergeCheck(
      clone: clone, context: "c", signers: TrustedSigners(), requiresSignatures: false,
      cache: CompileCache().publishing(only: KeyFilter(source.entries)), clock: team.clock
    ).result(of: clone.repository.resolve("topic"), into: tip, given: stored.facts()).status
  }
}
