import Compiler
import Daemon
import Foundation
import GitSource
import Reconciler
import RecordModel
import Records
import TestSupport
import Testing

/// A monorepo, the people who edit it, and a store that follows its main branch.
///
/// Every edit writes a value that occurs nowhere else, so `git log -S` knows its author.
final class Team {
  static let clock = ReconcilerClock(now: { 2_000_000_000 }, offset: { _, _ in 0 })
  static let trailer: String = "\n\nConfigsync-Allow-Prune: true"
  static let typo: String = "typo: [\n"

  let git: GitFixture
  let store = VersionedStore()
  private var random: SeededRandomNumbers
  private var lastValue: Int = 100
  /// The source's directory with a trailing slash, or nothing for the root.
  private let directory: String
  private var daemon: SourceReconciler?
  /// The oracle: the commit that wrote each live value, and the values that it has seen.
  private var writers: [String: String] = [:]
  private var known: [String: String] = [:]
  /// The merger and pull request of each commit that a merge commit brought to main.
  var merges: [String: [String]] = [:]

  var records: RecordReader { RecordReader(store) }

  init(seed: Int) throws {
    random = SeededRandomNumbers(seed: UInt64(seed))
    directory = seed.isMultiple(of: 2) ? "teams/one/" : ""
    git = try GitFixture()
    try git.write([
      directory + "configsync.yaml":
        "apiVersion: configsync/v1\nroot: config\nprune: {maxDeletes: 0}\n",
      "src/main.c": "\n",
    ])
    for file in ["api", "db", "web", "old"] {
      try edit(file) { _ in "abcdefgh".map { "\($0): \(newValue())\n" }.joined() }
      try commit("Add \(file)")
    }
  }

  func pick<Element>(_ elements: [Element]) -> Element {
    elements[Int.random(in: elements.indices, using: &random)]
  }
  func chance(oneIn count: Int) -> Bool { pick(Array(0..<count)) == 0 }

  func newValue() -> String {
    lastValue += 1
    return "value\(lastValue)"
  }

  func repository() throws -> GitRepository {
    try GitRepository(
      git.path, directory: directory.isEmpty ? .root : #require(SourceDirectory("teams/one")))
  }

  func edit(_ file: String, _ change: (String) -> String) throws {
    let path: String = "\(directory)config/\(file).yaml"
    try git.write([
      path: change((try? String(contentsOfFile: "\(git.path)/\(path)", encoding: .utf8)) ?? "")
    ])
  }

  /// Gives one of a file's first keys a new value.
  func changeKey(in file: String) throws {
    let name: String = pick(["a", "b", "c"])
    try edit(file) { text in
      text.split(separator: "\n").map {
        $0.hasPrefix(name) ? "\(name): \(newValue())\n" : "\($0)\n"
      }.joined()
    }
  }

  @discardableResult
  func commit(_ message: String) throws -> CommitID {
    let author: String = pick(["ann", "bo", "cy"])
    try git.run("add", "-A")
    try git.run(
      "commit", "-q", "--allow-empty", "-m", message, "--author",
      "\(author) <\(author)@example.com>")
    return try repository().resolve()
  }

  /// Compiles a commit from scratch.
  func values(of commit: CommitID) throws -> [String: String] {
    try #require(compileValues(repository().tree(of: commit)).keySpace).items.reduce(into: [:]) {
      $0[$1.key.text] = String(decoding: $1.value.value, as: UTF8.self)
    }
  }

  /// Runs a reconciler, which is sometimes a new process, and checks the live keys and their authors.
  @discardableResult
  func reconcile(acceptsRewrite: Bool = false) async throws -> ReconcileReport {
    if chance(oneIn: 3) { daemon = nil }
    let reconciler: SourceReconciler =
      try daemon
      ?? SourceReconciler(
        source: GitConfigSource(repository(), branch: "main"), target: store, clock: Self.clock)
    daemon = reconciler
    var options = ReconcileOptions()
    options.acceptsRewrite = acceptsRewrite
    let report: ReconcileReport = try await reconciler.run(options)
    guard report.suspension == nil else { return report }
    let head: CommitID = try #require(report.head)
    let live: [String: String] = try values(of: head)
    try #require(store.values() == live)
    for (key, value) in live where known[key] != value {
      writers[key] = try git.run(
        "log", "-1", "--topo-order", "--format=%H", "-S" + value, head.text)
    }
    known = live
    try await checkAuthors()
    return report
  }

  /// Runs steps after which the earlier values must be live with their earlier authors.
  func returning(_ steps: () async throws -> Void) async throws {
    let before = (known, writers)
    try await steps()
    (known, writers) = before
    try #require(store.values() == known)
    try await checkAuthors()
  }

  private func checkAuthors() async throws {
    let versions: [KeyVersion] = store.items(under: []).filter { !ReservedKeys.contains($0.key) }
      .map { KeyVersion(key: $0.key, revision: $0.modRevision) }
    let entries = try await records.entries(at: Set(versions.map(\.revision)))
    for (version, origin) in zip(versions, try await records.origins(of: versions, among: entries))
    {
      let key = String(decoding: version.key, as: UTF8.self)
      try #require(origin.contribution?.facts.commit.text == writers[key], "the author of \(key)")
      guard let expected: [String] = writers[key].flatMap({ merges[$0] }) else { continue }
      try #require(
        [origin.contribution?.merge.by?.name, origin.contribution?.merge.pullRequest] == expected)
    }
  }
}
