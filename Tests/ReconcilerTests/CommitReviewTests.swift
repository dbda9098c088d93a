import Compiler
import RecordModel
import Records
import TestSupport
import Testing

@testable import Reconciler

/// Tests that `validate`, which has no store, and the reconciler come to the same verdicts.
struct CommitReviewTests {
  private static let authors = ["ada@example.com", "bob@example.com"]
  private static let header: String = "apiVersion: configsync/v1\n"
  /// Settings that a random commit chooses from. The last one can't be read.
  private static let settings = [
    header, header + "owners: {/a/: [ada@example.com]}\n", header + "prune: {maxDeletes: 0}\n",
    header + "protect: [/a/x]\n",
    "apiVersion: [\n",
  ]
  private static let files: [String: [String?]] = [
    "a.yaml": ["x: 1\n", "x: 2\ny: 1\n", "y: 2\n", "x: ${/b/z}\n", nil],
    "b.yaml": ["z: 1\n", "z: 1\nw: 2\nv: 3\n", "z: [\n", nil],
    "c.yaml": ["k: 1\nk: 2\n", "k: 1\n", nil, nil],
  ]

  private func change(
    _ files: inout [String: String], _ random: inout SeededRandomNumbers
  ) {
    if Int.random(in: 0..<4, using: &random) == 0 {
      files["configsync.yaml"] = Self.settings.randomElement(using: &random)
    }
    let name = ["a.yaml", "b.yaml", "c.yaml"].randomElement(using: &random) ?? "a.yaml"
    files[name] = Self.files[name]?.randomElement(using: &random) ?? nil
  }

  @Test(.integration) func randomHistoriesAreJudgedAlike() async throws {
    var random = SeededRandomNumbers(seed: 18)
    var verdicts = [true: 0, false: 0]
    for _ in 0..<60 {
      var source = ScriptedSource()
      let target = ModelTarget()
      var files = ["configsync.yaml": Self.settings[0], "a.yaml": "x: 1\n", "b.yaml": "z: 1\n"]
      _ = source.commit(files, by: Self.authors[0])
      var live = try #require(try await reconciler(source, target).run(ReconcileOptions()).head)
      for _ in 0..<8 {
        // The reconciler may get several commits at once.
        for _ in 0..<Int.random(in: 1...2, using: &random) {
          change(&files, &random)
          _ = source.commit(files, by: Self.authors.randomElement(using: &random) ?? "")
        }
        let tip = try source.tip()
        // Only the store's records show which values a rollback may restore.
        let records = RecordReader(target)
        let status = try #require(await records.plainStatuses().first)
        let review = CommitReview(
          of: source,
          as: try await SourceView(
            of: status, in: records, clock: ReconcilerClock(now: { 0 }, offset: { _, _ in 0 }),
            cache: CompileCache()))
        let isValid = try await review.judge(tip, after: live).keySpace != nil
        let report = try await reconciler(source, target).run(ReconcileOptions())
        #expect((report.head == tip) == isValid, "\(source.commits)")
        live = report.head ?? live
        verdicts[isValid, default: 0] += 1
      }
    }
    #expect(verdicts.values.allSatisfy { $0 > 50 }, "both verdicts occur: \(verdicts)")
  }

  /// The live commit came into the branch by a merge: the merge alone is judged, as by the reconciler.
  @Test(arguments: [(0, []), (1, [DiagnosticCode.ownerDenied])])
  func aMergeOfTheLiveCommitIsJudgedAsAWhole(author: Int, expected: [DiagnosticCode]) async throws {
    var source = ScriptedSource()
    let owners = "apiVersion: configsync/v1\nowners: {/a/: [ada@example.com]}\n"
    let first = source.commit(["configsync.yaml": owners, "a.yaml": "x: 1\n"], by: Self.authors[0])
    let live = source.commit(
      ["configsync.yaml": owners, "a.yaml": "x: 1\n", "b.yaml": "z: 1\n"], by: Self.authors[0])
    let branch = source.commit(
      ["configsync.yaml": owners, "a.yaml": "x: 2\n"], parents: [first], by: Self.authors[author])
    let merge = source.commit(
      ["configsync.yaml": owners, "a.yaml": "x: 2\n", "b.yaml": "z: 1\n"],
      parents: [branch, live], by: Self.authors[1])
    let found = try await CommitReview(of: source, as: .gitAlone(CompileCache())).judge(
      merge, after: live)
    #expect(found.diagnostics.map(\.code) == expected)
  }

  @Test func aCommitAfterAnInvalidOneIsComparedWithTheOneBefore() async throws {
    var source = ScriptedSource()
    let owners = "apiVersion: configsync/v1\nowners: {/a/: [ada@example.com]}\n"
    let first = source.commit(["configsync.yaml": owners, "a.yaml": "x: 1\n"], by: Self.authors[0])
    _ = source.commit(["configsync.yaml": owners, "a.yaml": "x: [\n"], by: Self.authors[0])
    let tip = source.commit(["configsync.yaml": owners, "a.yaml": "x: 2\n"], by: Self.authors[1])
    let review = CommitReview(of: source, as: .gitAlone(CompileCache()))
    for base in [first, nil] {
      let found = try await review.judge(tip, after: base)
      #expect(found.diagnostics.map(\.code) == [.ownerDenied])
    }
    // The refused commit may also have dropped the rules.
    var other = ScriptedSource()
    _ = other.commit(["configsync.yaml": owners, "a.yaml": "x: 1\n"], by: Self.authors[0])
    _ = other.commit(
      ["configsync.yaml": Self.settings[0], "a.yaml": "x: [\n"], by: Self.authors[1])
    let last = other.commit(
      ["configsync.yaml": Self.settings[0], "a.yaml": "x: 2\n"], by: Self.authors[1])
    let found = try await CommitReview(of: other, as: .gitAlone(CompileCache())).judge(
      last, after: nil)
    #expect(found.keySpace == nil && found.diagnostics.contains { $0.code == .ownerDenied })
    await #expect(throws: CommitReview.Failure.nothingNew(tip: first, base: tip)) {
      try await review.judge(first, after: tip)
    }
  }

  @Test func aCommitIsComparedWithTheRevertThatWentFirst() async throws {
    var source = ScriptedSource()
    var files: [String: String] = [
      "configsync.yaml": "apiVersion: configsync/v1\nrollbacks: always\n", "a.yaml": "x: good\n",
    ]
    func commit(_ file: String, _ text: String, _ subject: String = "Change") -> CommitID {
      files[file] = text
      return source.commit(files, subject)
    }
    _ = commit("b.yaml", "y: 1\n")
    let bad: CommitID = commit("a.yaml", "x: bad\n")
    _ = commit("b.yaml", "y: [\n")
    let revert: CommitID = commit("a.yaml", "x: good\n", "Revert the change")
    let live: LiveFiles = try #require(
      await CommitReview(of: source, as: .gitAlone(CompileCache())).liveFiles(at: revert))
    #expect(live.commit == bad && live.reverts == [revert])
    let repair: CommitID = commit("b.yaml", "y: 2\n")
    let plan: ReconcilePlan = try await reconciler(source, ModelTarget()).plan(
      ReconcileOptions(), after: live, mergingInto: revert)
    #expect(plan.changes.map(\.key) == ["/b/y"] && plan.commits.map(\.facts.commit) == [repair])
  }

  @Test func settingsThatPlaceTheKeysAreNotRemoved() async throws {
    var source = ScriptedSource()
    let files = ["config/a.yaml": "x: 1\n", "ci.yaml": "token: build\n"]
    let settings = "apiVersion: configsync/v1\nroot: config\n"
    let first = source.commit(files.merging(["configsync.yaml": settings]) { $1 })
    let second = source.commit(files)
    let review = CommitReview(of: source, as: .gitAlone(CompileCache()))
    let found = try await review.judge(second, after: first)
    #expect(found.keySpace == nil && found.diagnostics.map(\.code) == [.configInvalid])
  }
}
