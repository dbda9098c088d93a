import Checkout
import Compiler
import Foundation
import GitSource
import RecordModel
import Records
import Synchronization
import TestSupport
import Testing

@testable import Daemon
@testable import Reconciler

/// A repository whose keys accounts own, a stand-in for its Git provider, and a store that follows it.
///
/// The team of ada owns `api`, cy owns `db`, and nobody owns `free`. Each edit writes a value that occurs nowhere else.
final class ReviewedTeam {
  /// An uptime that only the model advances, apart from a tick at each reading.
  final class Uptime: Sendable {
    private let time: Mutex<Duration> = .init(.zero)

    @discardableResult
    func advance(by pause: Duration) -> Duration {
      time.withLock {
        $0 += pause
        return $0
      }
    }
  }

  static let name: String = "default"

  let git: GitFixture
  let provider: ReviewStandIn
  let uptime: Uptime = .init()
  var store: VersionedStore = .init()
  /// The oracle: the values of owned keys that an owner has approved, or that an operator has let through.
  var allowed: Set<String> = []
  var members: [String] = ["ada"]
  private let scratch: TemporaryFolder
  private let directory: SourceDirectory
  private let forge: ForgeClient
  private var random: SeededRandomNumbers
  private var lastValue: Int = 1000
  private var daemon: SourceReconciler?
  private var cache: ReviewCache = .init()

  var isGitLab: Bool { forge.address.kind == .gitlab }
  var clock: ReconcilerClock {
    ReconcilerClock(
      now: { 2_000_000_000 }, offset: { _, _ in 0 },
      uptime: { [uptime] in uptime.advance(by: .microseconds(1)) })
  }

  init(seed: Int) throws {
    random = SeededRandomNumbers(seed: UInt64(seed))
    directory = seed % 4 < 2 ? .root : try #require(SourceDirectory("teams/one"))
    let kind: ForgeKind = seed.isMultiple(of: 2) ? .github : .gitlab
    git = try GitFixture()
    scratch = try TemporaryFolder()
    provider = try ReviewStandIn(of: kind.rawValue, repository: git.path, scratch: scratch.path)
    forge = ForgeClient(
      try StatusAddress(kind, api: provider.url, repository: "acme/config"), token: "token",
      by: try RequestSender(deadline: .seconds(240)))
    let settings: String = directory.prefix + "configsync.yaml"
    var files: [String: String] = [settings: "apiVersion: configsync/v1\n"]
    for file in ["api", "db", "free"] {
      files[path(of: file)] = "a: \(newValue())\n#\nb: \(newValue())\n"
    }
    try git.commit(files, "Start")
    try git.commit(
      [
        settings: """
        apiVersion: configsync/v1
        owners: {/*/api/: ["@acme/platform"], /prod/db/: ["@cy"]}
        onCall: [ola@example.com]
        overwritten: \(seed.isMultiple(of: 3) ? "apply" : "skip")
        """
      ], "Assign owners")
    // The provider moves the branches.
    try git.run("switch", "-q", "--detach")
    allowed = Set(try values(on: "main").values)
  }

  func pick<Element>(_ elements: [Element]) -> Element {
    elements[Int.random(in: elements.indices, using: &random)]
  }
  func chance(oneIn count: Int) -> Bool { pick(Array(0..<count)) == 0 }

  private func newValue() -> String {
    lastValue += 1
    return "value\(lastValue)"
  }

  private func path(of file: String) -> String { "\(directory.prefix)prod/\(file).yaml" }

  /// Adds a commit to a branch.
  func commit(on branch: String, by author: String, _ message: String, change: () throws -> Void)
    throws
  {
    try git.run("switch", "-q", "--detach", branch)
    try change()
    try git.run("add", "-A")
    // Commits of the same author and second would pass for copies of each other.
    try git.run(
      "commit", "-q", "--allow-empty", "-m", message, "--author",
      "\(author) <\(author)@example.com>",
      "--date", "@\(1_700_000_000 + lastValue) +0000")
    lastValue += 1
    try git.run("branch", "-f", branch)
  }

  /// Gives a key a new value, or breaks its line.
  func edit(_ file: String, key: String = "a", breaking: Bool = false) throws {
    let text = try String(contentsOfFile: git.path + "/" + path(of: file), encoding: .utf8)
    let lines: [Substring] = text.split(separator: "\n").map {
      $0.hasPrefix(key) ? "\(key): \(breaking ? "[" : newValue())" : $0
    }
    try git.write([path(of: file): lines.joined(separator: "\n") + "\n"])
  }

  func values(on revision: String) throws -> [String: String] {
    let repository = try GitRepository(git.path, directory: directory)
    return try #require(compileValues(repository.tree(of: repository.resolve(revision))).keySpace)
      .items.reduce(into: [:]) { $0[$1.key.text] = String(decoding: $1.value.value, as: UTF8.self) }
  }

  func restart() {
    daemon = nil
    cache = ReviewCache()
  }

  /// Runs the reconciler, and checks that no revision has an owned value without a right to it.
  @discardableResult
  func reconcile(after pause: Duration = .seconds(31), overriding: Bool = false) async throws
    -> ReconcileReport
  {
    uptime.advance(by: pause)
    let source = GitConfigSource(try GitRepository(git.path, directory: directory), branch: "main")
    var reconciler = SourceReconciler(source: source, target: store, clock: clock)
    var options = ReconcileOptions(name: Self.name)
    if overriding {
      options.reviewOverride = CommitRecord.Override(by: "ola", reason: "checked")
    } else {
      var asking = ReviewProvider(
        ProviderReviews(of: source) { [forge] _ in forge }, cache: cache, clock: clock)
      // A busy machine must not make an answer unknown.
      asking.pauses = (secondLook: .zero, patience: .seconds(240))
      reconciler.provider = asking
      reconciler = daemon ?? reconciler
      daemon = reconciler
      options.isRepeated = true
    }
    let report = try await run(reconciler, options)
    for item in store.writes
    where !ReservedKeys.contains(item.key) && !item.key.starts(with: "/prod/free".utf8) {
      let value = String(decoding: item.value, as: UTF8.self)
      guard !allowed.contains(value) else { continue }
      let history: String = try git.run(
        "log", "--graph", "--patch", "--format=%h %ae %s", "-6", "main")
      Issue.record("\(value) went live without an approval:\n\(history)")
    }
    return report
  }

  /// Runs again after each question to the provider, as the loop does.
  private func run(_ reconciler: SourceReconciler, _ options: ReconcileOptions) async throws
    -> ReconcileReport
  {
    var revisions = [Int64]()
    while true {
      let earlier = reconciler.provider?.inquiry.task
      var report = try await reconciler.run(options)
      revisions += report.revisions
      report.revisions = revisions
      guard let task = reconciler.provider?.inquiry.task, task != earlier else { return report }
      await task.value
    }
  }

  /// Returns the status that the reconciler's check gives the open pull request.
  func status() async throws -> CommitStatus {
    let clone = try BranchClone(
      of: git.path, with: nil, in: scratch.path + "/clone", directory: directory)
    let tip: CommitID = try await clone.fetch(following: "main").tip
    let request: OpenPullRequest = try #require(await forge.openPullRequests().first)
    var asking = ReviewProvider(
      ProviderReviews(of: clone.repository, mirror: nil, following: "main", tip: { tip }) {
        [forge] _ in forge
      },
      cache: cache, clock: clock)
    asking.branchTip = tip
    let check = MergeCheck(
      clone: clone, context: "c", signers: TrustedSigners(), requiresSignatures: false,
      cache: CompileCache(), clock: clock, reviews: .from(asking))
    let records = RecordReader(store)
    let facts = try await SourceFacts(
      of: #require(await records.status(of: Self.name)), in: records)
    return try await OpenReviews().status(
      of: request.head, in: [request], into: "main",
      after: check.result(of: request.head, into: tip, given: facts),
      asking: forge, asking)
  }
}
