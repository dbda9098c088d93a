import Checkout
import Compiler
import Daemon
import Foundation
import GitSource
import RecordModel
import Records
import Synchronization
import TestSupport
import Testing

@testable import Reconciler

/// A monorepo, the people who edit it, and a store that follows its main branch.
///
/// Every edit writes a value that occurs nowhere else, so `git log -S` knows its author.
final class Team {
  /// The replacement of one value.
  struct Edit {
    let old: String
    let new: String
  }

  /// The time, which is either inside or outside the source's freeze window.
  final class Calendar: Sendable {
    private let frozen = Mutex<Bool>(false)

    var isFrozen: Bool {
      get { frozen.withLock { $0 } }
      set { frozen.withLock { $0 = newValue } }
    }
  }

  static let name: String = "default"
  static let trailer: String = "\n\nConfigsync-Allow-Prune: true"
  static let typo: String = "typo: [\n"

  let git: GitFixture
  let store = VersionedStore()
  private var random: SeededRandomNumbers
  private var lastValue: Int = 1000
  /// The source's directory with a trailing slash, or nothing for the root.
  let directory: String
  private let watermarks: WatermarkStorage = .inMemory()
  private var daemon: SourceReconciler?
  /// The oracle: the commit that wrote each live value, and the values that it has seen.
  private var writers: [String: String] = [:]
  private var known: [String: String] = [:]
  /// The merger and pull request of each commit that a merge commit brought to main.
  var merges: [String: [String]] = [:]

  let calendar = Calendar()
  /// The value of `rollbacks`. A retired one must make no difference.
  let policy: String
  let isStaged: Bool
  /// The values that no further revision may have.
  var banned: Set<String> = []
  var checkedRevision: Int64 = 1
  /// The values whose records a restore may have lost. Any commit that wrote one in Git may be its author.
  var untraced: Set<String> = []
  var lastIncident: String = "no incident"
  /// Further sources of the same branch, each with its own store.
  var filteredSources: [FilteredSource] = []
  /// Every version of each file that `edit` has written, concatenated.
  private(set) var versions: [String: String] = [:]

  private(set) lazy var outcomes: OutcomeOracle = .init(for: Self.name, in: store) { _ in true }

  /// False beside filtered sources, whose model skips the expensive oracles.
  var checksItself: Bool { filteredSources.isEmpty }

  /// It is 03:33 UTC, or an hour later during a freeze.
  var clock: ReconcilerClock {
    ReconcilerClock(
      now: { [calendar] in calendar.isFrozen ? 2_000_003_600 : 2_000_000_000 },
      offset: { _, _ in 0 })
  }

  var records: RecordReader { RecordReader(store) }

  init(seed: Int) throws {
    random = SeededRandomNumbers(seed: UInt64(seed))
    directory = seed.isMultiple(of: 2) ? "teams/one/" : ""
    policy = seed.isMultiple(of: 3) ? "exempt" : "always"
    isStaged = seed % 4 >= 2
    git = try GitFixture()
    try git.write([
      directory + "configsync.yaml":
        """
      apiVersion: configsync/v1
      root: config
      prune: {maxDeletes: 0}
      protect: ["/db/**"]
      delegate: [/other/]
      owners: {/: [ada@example.com, ann@example.com, bo@example.com, cy@example.com]}
      onCall: [ola@example.com]
      freeze: [{cron: "0 4 * * *", duration: 1h}]
      rollbacks: \(policy)
      \(isStaged ? "rollout: {folders: [/pay/, /shop/], steps: [{percent: 1, bake: 1h}]}" : "")
      """,
      "src/main.c": "\n",
    ])
    // One key is a list of documents, and one is a text.
    try edit("doc") { _ in
      "list:\n  -\n" + "abdefgh".map { "    \($0): \(newValue())\n" }.joined()
        + "text: |\n" + "ijkclmn".map { "  \($0): \(newValue())\n" }.joined()
    }
    for file in ["api", "db", "web", "old", "pay", "shop"] {
      try edit(file) { _ in "abcdefgh".map { "\($0): \(newValue())\n" }.joined() }
      try commit("Add \(file)")
    }
    try outcomes.noteStart(in: git)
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
    let text: String = change(
      (try? String(contentsOfFile: "\(git.path)/\(path)", encoding: .utf8)) ?? "")
    versions[file, default: ""] += text
    try git.write([path: text])
  }

  /// Gives one of a file's first keys a new value.
  @discardableResult
  func changeKey(in file: String, named: String? = nil) throws -> Edit {
    let name: String = named ?? pick(["a", "b", "c"])
    let new: String = newValue()
    var old: String = ""
    try edit(file) { text in
      old = String(
        text.split(separator: "\n").first { $0.contains("\(name): value") }?.suffix(new.count)
          ?? "none")
      return text.replacing(old, with: new)
    }
    return Edit(old: old, new: new)
  }

  /// Returns the source's keys as of a revision; 0 is the latest.
  func values(at revision: Int64 = 0) -> [String: String] {
    store.values(at: revision).filter { !$0.key.hasPrefix("/other/") }
  }

  func setSuspended(_ isSuspended: Bool, isForced: Bool = false) async throws {
    try await SourceOperator(store, clock: clock).setSuspended(
      isSuspended, of: Self.name, by: "Ola", reason: "incident", isForced: isForced)
  }

  /// Makes the branch valid and live.
  func settle() async throws {
    guard try await !reconcile().isTipLive else { return }
    try repair()
    try #require(await reconcile().isTipLive)
  }

  /// Lets every staged commit through.
  func skipRollouts() async throws {
    try await store.skipRollouts(of: Self.name) { try await reconcile() }
    for source in filteredSources {
      try await source.store.skipRollouts(of: source.name) { try await source.run() }
    }
  }

  @discardableResult
  func commit(_ message: String, by name: String? = nil) throws -> CommitID {
    let author: String = name ?? pick(["ann", "bo", "cy"])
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
    let report: ReconcileReport = try await runDaemon(acceptsRewrite: acceptsRewrite)
    // A filtered source often lags, but its operator accepts a force push at the same time.
    for source in filteredSources where acceptsRewrite || chance(oneIn: 2) {
      try await source.run(acceptsRewrite: acceptsRewrite)
    }
    guard checksItself else { return report }
    try await outcomes.check(self, depth: 4)
    let head: CommitID = try #require(report.head)
    if report.files?.isAhead == false, report.suspension == nil {
      try #require(try values() == values(of: head))
    }
    // A revert that goes first answers for the value, even if a manual fix has written it before.
    let revert: CommitID? = try report.files?.reverts.last.flatMap {
      try repository().facts(of: $0).parents.count == 1 ? $0 : nil
    }
    for (key, value) in values() where known[key] != value && value.hasPrefix("value") {
      writers[value] =
        try revert?.text
        ?? git.run(
          "log", "-1", "--topo-order", "--format=%H", "-S" + value,
          (report.files?.reverts.last ?? head).text)
    }
    try await check(
      liveCommit: status().emergency == nil ? report.files?.reverts.last ?? head : nil)
    return report
  }

  @discardableResult
  func runDaemon(acceptsRewrite: Bool = false) async throws -> ReconcileReport {
    if chance(oneIn: 3) { daemon = nil }
    var reconciler: SourceReconciler =
      try daemon
      ?? SourceReconciler(
        source: GitConfigSource(repository(), branch: "main"), target: store, clock: clock,
        secrets: Self.secrets)
    reconciler.watermarks = watermarks
    daemon = reconciler
    var options = ReconcileOptions(name: Self.name)
    options.acceptsRewrite = acceptsRewrite
    options.isRepeated = true
    return try await reconciler.run(options)
  }

  /// Checks the revisions since the last call, and the answers about the live one.
  func check(liveCommit: CommitID?) async throws {
    guard checksItself else { return }
    for revision in checkedRevision...store.revision {
      let text: String = values(at: revision).values.joined()
      try #require(banned.filter { text.contains($0) } == [], "revision \(revision)")
    }
    checkedRevision = store.revision
    known = values()
    let shown: CommitID? = try await status().liveCommit
    try #require(shown == liveCommit ?? shown)
    try #require(await consoleLiveCommit() == shown)
    try await checkAuthors()
  }

  private func checkAuthors() async throws {
    for (key, origin) in try await store.origins().sorted(by: { $0.key < $1.key }) {
      guard let value: String = known[key], value.hasPrefix("value") else { continue }
      if untraced.contains(value), let commit: CommitID = origin.contribution?.facts.commit,
        commit.text != writers[value]
      {
        try #require(git.run("show", commit.text).contains(value), "the author of \(key)")
        continue
      }
      try #require(origin.contribution?.facts.commit.text == writers[value], "the author of \(key)")
      guard let expected: [String] = writers[value].flatMap({ merges[$0] }) else { continue }
      try #require(
        [origin.contribution?.merge.by?.name, origin.contribution?.merge.pullRequest] == expected)
    }
  }
}
