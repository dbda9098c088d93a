import Compiler
import OrderedCollections
import RecordModel
import Testing

@testable import Reconciler

/// A branch with a store, on which each commit is validated both by the reconciler and as `validate` does it.
struct MergeHistory {
  enum Rules: CaseIterable {
    case owners, signatures, both

    var hasOwners: Bool { self != .signatures }
    var hasSignatures: Bool { self != .owners }
  }

  /// The author of a commit, and the holder of the trusted key that signed it.
  struct Person {
    var author: String
    var signer: String?

    /// The owner of `/prod/`.
    static let ada: Person = Person(author: "ada@example.com", signer: "ada@example.com")
    /// The owner of `/search/`.
    static let cyd: Person = Person(author: "cyd@example.com", signer: "cyd@example.com")
    /// A trusted signer who owns nothing.
    static let bob: Person = Person(author: "bob@example.com", signer: "bob@example.com")
    static let console: Person = Person(author: "console@configsync.invalid")
  }

  static let api: String = "prod/api.yaml"

  var source: ScriptedSource = ScriptedSource()
  let target: ModelTarget = ModelTarget()
  private(set) var live: CommitID

  var tip: CommitID { source.head ?? live }
  var replicas: String? { target.content["/prod/api/replicas"] }

  init(_ rules: Rules, with extra: [String: String] = [:]) async throws {
    let owners: String = "owners: {/prod/: [ada@example.com], /search/: [cyd@example.com]}\n"
    let plain: String =
      "apiVersion: configsync/v1\n" + (rules.hasSignatures ? "signatures: required\n" : "")
    let files: [String: String] = [
      "configsync.yaml": plain, MergeHistory.api: MergeHistory.api(), "search.yaml": "shards: 1\n",
      "other.yaml": "a: 1\n",
    ]
    live = source.commit(
      files.merging(extra) { $1 },
      signature: .trusted(Signer(key: "key", addresses: ["ada@example.com"])))
    try await sync()
    commit(["configsync.yaml": plain + (rules.hasOwners ? owners : "")], by: .ada)
    try #require(try await sync().isEmpty)
  }

  static func api(replicas: Int = 3, level: String = "info") -> String {
    "replicas: \(replicas)\nregion: eu\nlevel: \(level)\n"
  }

  /// Commits changes to the files of the first parent, and moves the branch to the new commit.
  @discardableResult
  mutating func commit(
    _ changes: [String: String?] = [:], by person: Person, parents: [CommitID]? = nil,
    approving approved: [CommitID] = [], reverting reverted: CommitID? = nil
  ) -> CommitID {
    let parents: [CommitID] = parents ?? [tip]
    var files: [String: String] = source.commits[parents[0]]?.files ?? [:]
    for (path, content) in changes { files[path] = content }
    let verdict: SignatureVerdict =
      person.signer.map { .trusted(Signer(key: "key", addresses: [$0])) } ?? .missing
    let id: CommitID = source.commit(files, parents: parents, by: person.author, signature: verdict)
    source.commits[id]?.trailers = approved.map { .init(key: "Configsync-Approve", value: $0.text) }
    source.commits[id]?.body = reverted.map { "This reverts commit \($0).\n" }
    return id
  }

  /// Runs the reconciler, and checks that `validate` reports the same.
  ///
  /// - Returns: the errors of the tip; empty if it is live.
  @discardableResult
  mutating func sync() async throws -> [Diagnostic] {
    let report: ReconcileReport = try await reconciler(source, target).run(ReconcileOptions())
    let errors: [Diagnostic] = report.tipFindings ?? []
    if live != tip {
      let review: CommitReview = CommitReview(of: source, as: .gitAlone(CompileCache()))
      #expect(try await review.judge(tip, after: live).diagnostics == errors)
    }
    live = try #require(report.head)
    #expect((live == tip) == errors.isEmpty)
    return errors
  }

  /// Returns the commits that the hints of the errors ask to approve.
  static func named(by errors: [Diagnostic]) -> [CommitID] {
    errors.flatMap { $0.hint?.matches(of: /[0-9a-f]{40}/) ?? [] }.compactMap { CommitID($0.output) }
  }
}
