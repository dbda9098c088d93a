import Compiler
import RecordModel
import Testing

/// Tests of `owners` for merges around commits that don't compile.
struct RefusedMergeTests {
  @Test(arguments: [true, false])
  func aKeysAuthorCountsAndNotTheMerger(isOwner: Bool) async throws {
    var history = try await MergeHistory(.owners)
    let api: String = MergeHistory.api(replicas: 4)
    let main: CommitID = history.commit(
      [MergeHistory.api: api + "typo: [\n"], by: isOwner ? .ada : .cyd)
    let changes: [String: String?] = [MergeHistory.api: api, "other.yaml": "a: [\n"]
    let branch: CommitID = history.commit(changes, by: .ada)
    history.commit(changes, by: .bob, parents: [main, branch])
    try #require(try await !history.sync().isEmpty)

    history.commit(["other.yaml": "a: 2\n"], by: .ada)
    #expect(try await history.sync().map(\.code) == (isOwner ? [] : [.ownerDenied]))
    #expect(history.replicas == (isOwner ? "4" : "3"))
  }

  /// A change to `/prod/` that an error hides, and a fix that doesn't touch the changed value.
  enum Repair: CaseIterable {
    case referenceIntoBrokenFile, brokenTarget, missingTarget, conflict, brokenImport, brokenHeader

    static let files: [String: String] = [
      "prod/db.toml": "port = 1\n", "prod/cdn.yaml": "host: ${/hosts/cdn}\n",
      "hosts.yaml": "cdn: old\n", "lib.libsonnet": "{a: 1}",
      "prod/j.jsonnet": "import '../lib.libsonnet'",
      "prod/k.jsonnet": "(import '../lib.libsonnet') + {b: 1}",
    ]

    var change: [String: String?] {
      switch self {
      case .referenceIntoBrokenFile:
        ["prod/new.yaml": "url: x/${/other/a}\n", "other.yaml": "a: 1\ntypo: [\n"]
      case .brokenTarget: ["hosts.yaml": "cdn: new\ntypo: [\n"]
      case .missingTarget: ["prod/new.yaml": "url: x/${/other/b}\n"]
      case .conflict:
        [MergeHistory.api: MergeHistory.api(replicas: 9), "prod.yaml": "api: {replicas: 1}\n"]
      case .brokenImport:
        ["prod/k.jsonnet": "(import '../lib.libsonnet') + {b: 2}", "lib.libsonnet": "{a: 1} ["]
      case .brokenHeader: ["prod/db.toml": "port = 1\n[main\nhost = 'new'\n"]
      }
    }

    var fix: [String: String?] {
      switch self {
      case .referenceIntoBrokenFile: ["other.yaml": "a: 1\n"]
      case .brokenTarget: ["hosts.yaml": "cdn: new\n"]
      case .missingTarget: ["other.yaml": "a: 1\nb: 2\n"]
      case .conflict: ["prod.yaml": nil]
      case .brokenImport: ["lib.libsonnet": "{a: 1}"]
      case .brokenHeader: ["prod/db.toml": "port = 1\n[main]\nhost = 'new'\n"]
      }
    }
  }

  /// The ways in which Bob's merges bring a change and its fix to the branch.
  enum Route: CaseIterable { case unrelatedMergeBetween, mergeOfEach, mergeOfBoth }

  @Test(arguments: Repair.allCases, Route.allCases)
  func anOwnersFixDoesNotApproveTheChangeThatTheErrorHid(repair: Repair, route: Route) async throws
  {
    let errors: [Diagnostic] = try await Self.errors(of: repair, by: .bob, through: route)
    #expect(Set(errors.map(\.code)) == [.ownerDenied])
    #expect(errors.allSatisfy { $0.message.contains("by bob@example.com") })
  }

  @Test(arguments: [Repair.referenceIntoBrokenFile, .brokenTarget, .brokenHeader])
  func anyoneCanMergeAnOwnersChangeWithItsFix(repair: Repair) async throws {
    #expect(try await Self.errors(of: repair, by: .ada, through: .mergeOfBoth) == [])
  }

  /// Returns the errors of the branch after Ada's fix.
  private static func errors(
    of repair: Repair, by author: MergeHistory.Person, through route: Route
  )
    async throws -> [Diagnostic]
  {
    var history = try await MergeHistory(.owners, with: Repair.files)
    func merge(_ commits: [(changes: [String: String?], author: MergeHistory.Person)]) {
      let main: CommitID = history.tip
      var all: [String: String?] = [:]
      for commit in commits {
        history.commit(commit.changes, by: commit.author)
        all.merge(commit.changes) { $1 }
      }
      history.commit(all, by: .bob, parents: [main, history.tip])
    }
    switch route {
    case .unrelatedMergeBetween:
      history.commit(repair.change, by: author)
      merge([(["misc.yaml": "k: 1\n"], .bob)])
      history.commit(repair.fix, by: .ada)
    case .mergeOfEach:
      merge([(repair.change, author)])
      merge([(repair.fix, .ada)])
    case .mergeOfBoth: merge([(repair.change, author), (repair.fix, .ada)])
    }
    return try await history.sync()
  }
}
