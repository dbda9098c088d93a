import Compiler
import Foundation
import GitSource
import RecordModel
import Records
import StoreModel
import TestSupport
import Testing

@testable import Operations

/// Compares the outcome of each commit with what Git and the live values show. It reads no record.
///
/// Every edit of the model writes a value that occurs nowhere else, so a value stands for the edit that wrote it.
final class OutcomeOracle {
  private struct Change {
    var added: Set<String> = []
    var removed: Set<String> = []
    /// For a merge: the values that either side brings.
    var merged: Set<String> = []
    /// True if the commit or a parent has a file that doesn't parse, for which it may stay refused.
    var hasTypo: Bool = false
  }

  private let source: String
  private let store: VersionedStore
  private let publishes: (_ file: String) -> Bool
  private let cache: CompileCache = .init()
  private var changes: [String: Change] = [:]
  /// The values of each revision so far, including those that a restore has lost.
  private var history: [Set<String>] = []
  private var lastRead: Int64 = 0
  /// The commits that a new or restored store need not know.
  private var forgotten: Set<String> = []
  /// The commits with new values, and those of them whose outcome the values have decided at some step.
  private var examined: Set<String> = []
  private var decided: Set<String> = []
  private var checkedCopies: Int = 0

  /// The extent of the checks so far, for a long run.
  var summary: String {
    "oracle of \(source): \(examined.count) commits, \(examined.count - decided.count) skipped, \(checkedCopies) copies refused"
  }

  init(
    for source: String, in store: VersionedStore, publishing publishes: @escaping (String) -> Bool
  ) {
    self.source = source
    self.store = store
    self.publishes = publishes
  }

  /// Reads the values of the revisions since the last call.
  func observe() {
    for revision in stride(from: lastRead + 1, through: store.revision, by: 1) {
      let text: String = store.values(at: revision).filter { !$0.key.hasPrefix("/other/") }.values
        .joined(separator: " ")
      history.append(Self.values(in: text))
    }
    lastRead = store.revision
  }

  /// Notes that the store starts again from its present revision, without the records of the commits so far.
  func noteStart(in git: GitFixture) throws {
    lastRead = store.revision
    forgotten.formUnion(try git.run("rev-list", "main").split(separator: "\n").map(String.init))
  }

  /// - Parameter depth: the number of the latest commits to check.
  func check(_ team: Team, depth: Int = 1_000) async throws {
    observe()
    let commits: [String] = try team.git.run("rev-list", "-n\(depth)", "main")
      .split(separator: "\n").map(String.init)
    let messages: String = try team.git.run("log", "--format=%B", "main")
    let records = RecordReader(store)
    let head: [UInt8]? = store.item(Array(ReservedKeys.head(of: source).utf8))?.value
    let isSettled: Bool = head?.elementsEqual(commits[0].utf8) == true
    var writtenLater: Set<String> = []
    for commit in commits {
      let change: Change = try change(of: commit, in: team)
      defer { if change.merged.isEmpty { writtenLater.formUnion(change.added) } }
      guard !change.added.isEmpty else { continue }
      examined.insert(commit)
      let outcome: SourceOutcome = try await records.outcome(
        of: commit, in: source, searching: .after(0))
      guard
        let isLive: Bool = expectsLive(
          change, isReverted: messages.contains("This reverts commit \(commit)"),
          messages: messages,
          // A value that a later commit has written again may be live only because of that one.
          isSettled: isSettled && !forgotten.contains(commit)
            && writtenLater.isDisjoint(with: change.added),
          isKnown: !forgotten.contains(commit))
      else { continue }
      decided.insert(commit)
      if (outcome.liveRevision != nil) != isLive {
        let log: String = try team.git.run("log", "--graph", "--format=%h %s", "-n20", "main")
        try #require(
          (outcome.liveRevision != nil) == isLive,
          "\(source), \(commit): \(outcome), but \(change)\n\(log)")
      }
    }
    try await checkCopies(from: team)
  }

  /// Checks that `promote` and `set --from` would push none of the branch's values that the store lacks.
  private func checkCopies(from team: Team) async throws {
    let repository = try team.repository()
    let tip = try repository.resolve("main")
    let files = try repository.tree(of: tip)
    let live = store.values()
    let missing = (compileValues(files, cache: cache).keySpace ?? .empty).items.filter {
      key, item in
      // A reference and a secret are not copied by their values, and a document only by its fields.
      let value = String(decoding: item.value, as: UTF8.self)
      return value.hasPrefix("value") && item.secret == nil
        && live[key.text].map { $0 != value } == true
    }.map(\.key)
    var session = ClusterSession(records: RecordReader(store))
    session.origin = { [store] in await store.origin() }
    session.instances = { _, _ in InstanceReports(consumers: [], rosters: []) { _ in true } }
    let writers = try await repository.writers(of: missing, in: files, at: tip, cache: cache)
    guard !writers.isEmpty else { return }
    for (keys, answer) in try await CopyVerdict.all(on: writers, in: session, clone: repository) {
      checkedCopies += keys.count
      guard answer.verdict == .live else { continue }
      let log = try team.git.run("log", "--graph", "--format=%h %s", "-n20", "main")
      let writer = writers.first { $0.keys.contains(keys[0]) }?.commit?.short ?? ""
      Issue.record("\(source) lacks the values that \(writer) gave \(keys)\n\(log)")
    }
  }

  /// Returns nil where the values alone don't decide.
  private func expectsLive(
    _ change: Change, isReverted: Bool, messages: String, isSettled: Bool, isKnown: Bool
  ) -> Bool? {
    guard let last: Int = history.lastIndex(where: change.added.isSubset) else {
      // A commit may go live in parts, if some of its values were live before.
      return change.added.allSatisfy { value in history.contains { $0.contains(value) } }
        ? nil : false
    }
    let hasReturned: Bool = history[(last + 1)...].contains { !$0.isDisjoint(with: change.removed) }
    guard hasReturned else {
      let isWhole: Bool = change.merged.allSatisfy { value in
        history.contains { $0.contains(value) }
      }
      return isSettled && isWhole && !change.hasTypo && !isReverted ? true : nil
    }
    // A commit that only sets the earlier value has overwritten the change, and leaves nothing to roll back.
    let isManual: Bool = messages.contains(Incident.manualFix)
    return isReverted && !isManual && isKnown ? false : nil
  }

  private func change(of commit: String, in team: Team) throws -> Change {
    if let known: Change = changes[commit] { return known }
    var change = Change()
    var isPublished: Bool = false
    let fields: [Substring] = try team.git.run("log", "-1", "--format=%P%n%s", commit).split(
      separator: "\n")
    guard fields.count == 2 else { return change }
    let parents: [Substring] = fields[0].split(separator: " ")
    // After `git pull`, the branch was at the second parent.
    let base = String(parents[fields[1].hasPrefix("Merge branch 'main'") ? 1 : 0])
    for line in try team.git.run("diff", "-U0", base, commit, "--", team.directory + "config")
      .split(separator: "\n")
    {
      if line.hasPrefix("diff --git ") {
        let name: Substring = line.split(separator: "/").last ?? ""
        isPublished = name.hasSuffix(".yaml") && publishes(String(name.dropLast(".yaml".count)))
      } else if line.hasPrefix("+") {
        if isPublished { change.added.formUnion(Self.values(in: String(line))) }
      } else if line.hasPrefix("-"), isPublished {
        change.removed.formUnion(Self.values(in: String(line)))
      }
    }
    // `git grep` fails if it finds nothing.
    let trees: [String] = [commit] + parents.map(String.init)
    change.hasTypo = trees.contains {
      (try? team.git.run("grep", "-l", "typo", $0, "--", team.directory + "config")) != nil
    }
    for parent in parents.count > 1 ? parents : [] {
      let lines: [Substring] = try team.git.run(
        "diff", "-U0", String(parent), commit, "--", team.directory + "config"
      ).split(separator: "\n")
      change.merged.formUnion(
        Self.values(in: lines.filter { $0.hasPrefix("+") }.joined(separator: " ")))
    }
    let moved: Set<String> = change.added.intersection(change.removed)
    change.added.subtract(moved)
    change.removed.subtract(moved)
    changes[commit] = change
    return change
  }

  private static func values(in text: String) -> Set<String> {
    Set(
      text.components(separatedBy: "value").dropFirst().map { String($0.prefix(4)) }.filter {
        Int($0) != nil
      })
  }
}
