import Foundation
import GitSource
import RecordModel
import Records
import TestSupport
import Testing

@testable import Reconciler

/// The source model's random histories, followed by two filtered sources beside the whole one. Invariants:
///
/// 1. If all three have the latest commit, each filtered source has exactly its part of the whole one's keys.
/// 2. Those keys have the same authors, unless the sources have taken a value back in different ways.
/// 3. No other key, and no other value unless it is referenced, ever reaches its store or its log.
/// 4. After every step, each commit's outcome in each filtered source agrees with `OutcomeOracle`.
///
/// Only the whole source has rejections, suspensions and emergency rollbacks, so the three take different paths.
@Suite(.onSeparateThreads) struct EnvironmentModelTests {
  private static let first: Int = SourceModelTests.setting("MODEL_FIRST") ?? 1
  private static let seeds: Int = SourceModelTests.setting("MODEL_SEEDS") ?? 3
  private static let stepCount: Int = 4

  @Test(.integration) func eachSourceHasItsPartAndNothingElse() async throws {
    var unsettled: [Int] = []
    for seed in Self.first..<(Self.first + Self.seeds) {
      let team = try Team(seed: seed)
      do {
        if try await !play(team) { unsettled.append(seed) }
      } catch {
        let cause: String = error is ExpectationFailedError ? "see above" : "\(error)"
        Issue.record(
          "seed \(seed), \(team.filteredSources.map(\.entries)), \(team.lastIncident): \(cause)")
      }
    }
    #expect(unsettled.count <= Self.seeds / 10, "seeds without a final comparison: \(unsettled)")
  }

  /// - Returns: false if a source still waits or refuses a commit at the end.
  private func play(_ team: Team) async throws -> Bool {
    try addSources(to: team)
    try await team.skipRollouts()
    var isSettled: Bool = false
    for number in 1...Self.stepCount {
      try await team.takeRandomStep(number: number)
      for source in team.filteredSources {
        try await source.run()
        try await source.outcomes.check(team)
      }
      isSettled = try await compareKeys(in: team)
    }
    if !isSettled {
      try team.repair()
      try await team.skipRollouts()
      isSettled = try await compareKeys(in: team)
    }
    for source in team.filteredSources {
      SourceModelTests.report(source.outcomes)
      try checkIsolation(of: source, in: team)
      if isSettled { try await compareAuthors(of: source, in: team) }
    }
    return isSettled
  }

  /// Deals the files out to two sources, or to neither. The first has a reference to a key that it lacks.
  private func addSources(to team: Team) throws {
    try team.edit("link") { _ in "web: see ${/web/a}\n" }
    try team.commit("Add a reference")
    var entries: [[String]] = [["/link/"], [team.pick(["/web/", "/db/"])], []]
    for entry in ["/api/", "/db/", "/doc/", "/old/", "/pay/", "/shop/", "/block/", "/*/er/"] {
      entries[team.pick([0, 0, 1, 1, 2])].append(entry)
    }
    team.filteredSources = zip(["staging", "production"], entries).map {
      FilteredSource(named: $0, only: $1, beside: team)
    }
    for source in team.filteredSources { try source.outcomes.noteStart(in: team.git) }
  }

  /// - Returns: false, without a comparison, if a source lacks the latest commit.
  private func compareKeys(in team: Team) async throws -> Bool {
    let tip: CommitID = try team.repository().resolve()
    guard try await team.records.head(of: Team.name)?.commit == tip else { return false }
    for source in team.filteredSources {
      guard try await RecordReader(source.store).head(of: source.name)?.commit == tip else {
        return false
      }
    }
    for source in team.filteredSources {
      let part: [String: String] = team.values().filter { source.publishes($0.key) }
      try #require(!part.isEmpty)
      try #require(source.store.values() == part, "the keys of \(source.name)")
    }
    return true
  }

  private func compareAuthors(of source: FilteredSource, in team: Team) async throws {
    let expected: [String: ChangeOrigin] = try await team.store.origins()
    let histories: [[String: [[UInt8]]]] = [team.store, source.store].map(valueHistories)
    for (key, origin) in try await source.store.origins().sorted(by: { $0.key < $1.key }) {
      let own: Contribution = try #require(origin.contribution, "the author of \(key)")
      let whole: ChangeOrigin = try #require(expected[key])
      let values: [[[UInt8]]] = histories.map { $0[key] ?? [] }
      // If a value has returned in only one source, the other one still credits its first author.
      let hasReturned: Bool = values.contains {
        $0.firstIndex(of: $0[$0.count - 1]) != $0.count - 1
      }
      if hasReturned, values[0] != values[1] { continue }
      // An emergency rollback, or a revert that overtakes a manual fix, answers for the value.
      let subjects: [String?] = [own.facts.subject, whole.contribution?.facts.subject]
      if whole.kind != .commit || subjects.contains(Incident.manualFix) { continue }
      try #require(
        own.facts.commit == whole.contribution?.facts.commit,
        "the author of \(key) in \(source.name): \(subjects)")
      try #require(own.merge == whole.contribution?.merge, "the merger of \(key)")
    }
  }

  /// Returns the values that were written to each key, oldest first.
  private func valueHistories(in store: VersionedStore) -> [String: [[UInt8]]] {
    store.writes.reduce(into: [:]) { histories, item in
      histories[String(decoding: item.key, as: UTF8.self), default: []].append(item.value)
    }
  }

  private func checkIsolation(of source: FilteredSource, in team: Team) throws {
    var seen: String = source.log
    for item in source.store.writes {
      let key = String(decoding: item.key, as: UTF8.self)
      seen += key + "\n" + String(decoding: item.value, as: UTF8.self) + "\n"
      // Records are exempt, and so are the marks and candidates of folders.
      guard !key.hasPrefix(ReservedKeys.prefix), !key.hasSuffix("/") else { continue }
      try #require(source.publishes(String(key.drop { $0 != "/" })), "\(source.name) wrote \(key)")
    }
    var allowed: String = team.versions.filter { source.publishes("/\($0.key)/key") }.values
      .joined()
    if source.publishes("/link/web") {
      allowed += team.versions["web", default: ""].split(separator: "\n")
        .filter { $0.hasPrefix("a: ") }.joined(separator: "\n")
    }
    let found: Set<Int> = valueNumbers(in: seen)
    try #require(!found.isEmpty)
    try #require(found.subtracting(valueNumbers(in: allowed)) == [], "leaked to \(source.name)")
    try #require(seen.components(separatedBy: Team.marker).count == 1, "a secret has leaked")
  }

  /// Returns the number of each value from `Team.newValue` in a text.
  private func valueNumbers(in text: String) -> Set<Int> {
    Set(text.components(separatedBy: "value").dropFirst().compactMap { Int($0.prefix(4)) })
  }
}
