import Compiler
import OrderedCollections
import RecordModel
import TestSupport
import Testing

/// Tests of `owners` for changes that pass through commits that don't compile.
@Suite(.slow) struct HiddenChangeTests {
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
    case brokenImporter, brokenSettings, swappedTargets, wrongIndentation

    static let programs: [String: String] = [
      "lib.libsonnet": "{a: 1}", "prod/j.jsonnet": "import '../lib.libsonnet'",
      "prod/k.jsonnet": "(import '../lib.libsonnet') + {b: 1}",
    ]
    static let data: [String: String] = [
      "prod/db.toml": "port = 1\n", "prod/cdn.yaml": "host: ${/hosts/cdn}\n",
      "hosts.yaml": "cdn: old\n",
      "prod/pair.yaml": "first: ${/pair/a/x}\n", "pair.yaml": "a:\n  x: 1\nb:\n  x: 2\n",
      "pool.json": #"{"properties": {"size": false}}"#,
    ]
    static let settings: String =
      "apiVersion: configsync/v1\nowners: {/prod/: [ada@example.com], /search/: [cyd@example.com]}\n"

    var files: [String: String] {
      [.brokenImport, .brokenImporter].contains(self) ? Self.programs : Self.data
    }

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
      case .swappedTargets: ["pair.yaml": "a:\n  x: 2\nb:\n  x: 1\ntypo: [\n"]
      case .wrongIndentation:
        ["prod/pool.yaml": "$schema: ../pool.json\npool:\n  wait: 1\nsize: 99\n"]
      case .brokenImporter: ["lib.libsonnet": "{a: 2}", "prod/j.jsonnet": "import"]
      case .brokenSettings:
        [
          "hosts.yaml": "cdn: new\n",
          "configsync.yaml": Self.settings.replacing("apiVersion", with: "apiVersoin"),
        ]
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
      case .swappedTargets: ["pair.yaml": "a:\n  x: 2\nb:\n  x: 1\n"]
      case .wrongIndentation:
        ["prod/pool.yaml": "$schema: ../pool.json\npool:\n  wait: 1\n  size: 99\n"]
      case .brokenImporter: ["prod/j.jsonnet": Self.programs["prod/j.jsonnet"]]
      case .brokenSettings: ["configsync.yaml": Self.settings]
      }
    }
  }

  /// The ways in which a change and its fix reach the branch. Bob makes the merges.
  enum Route: CaseIterable { case pushes, unrelatedMergeBetween, mergeOfEach, mergeOfBoth }

  @Test(arguments: Repair.allCases, Route.allCases)
  func anOwnersFixDoesNotApproveTheChangeThatTheErrorHid(repair: Repair, route: Route) async throws
  {
    let errors: [Diagnostic] = try await Self.errors(of: repair, by: .bob, through: route)
    #expect(Set(errors.map(\.code)) == [.ownerDenied])
    #expect(
      errors.contains { $0.key?.text == "/prod/pool/pool/size" } == (repair == .wrongIndentation))
    #expect(errors.allSatisfy { $0.message.contains("by bob@example.com") })
  }

  @Test(arguments: Repair.allCases)
  func anyoneCanMergeAnOwnersChangeWithItsFix(repair: Repair) async throws {
    #expect(try await Self.errors(of: repair, by: .ada, through: .mergeOfBoth) == [])
  }

  @Test(
    arguments: ["other.yaml", "configsync.yaml"],
    [["hosts.yaml": "cdn: new\n"], ["prod/new.yaml": "url: x/${/other/a}\n"]])
  func anyoneCanFixTheirTypoAfterAnOwnersChange(path: String, change: [String: String]) async throws
  {
    var history = try await MergeHistory(.owners, with: Repair.data)
    let valid: String = try #require(history.source.commits[history.tip]?.files[path])
    history.commit([path: "[" + valid], by: .cyd)
    history.commit(change, by: .ada)
    history.commit([path: valid], by: .cyd)
    #expect(try await history.sync() == [])
  }

  /// Returns the errors of the branch after Ada's fix.
  private static func errors(
    of repair: Repair, by author: MergeHistory.Person, through route: Route
  )
    async throws -> [Diagnostic]
  {
    var history = try await MergeHistory(.owners, with: repair.files)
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
    case .pushes:
      history.commit(repair.change, by: author)
      history.commit(repair.fix, by: .ada)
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
