import Compiler
import ConfigModel
import TestSupport
import Testing

@Suite(.onSeparateThreads) struct RollbackPlanTests {
  private typealias Files = [String: String]

  private static let settings: String = "apiVersion: configsync/v1\n"

  /// Plans to undo `change`, which `later` has followed.
  private func plan(
    from before: Files, change: Files, later: Files = [:], rules: RollbackPlan.Rules = .reverted
  ) throws -> RollbackPlan {
    let after: Files = before.merging(change) { $1 }
    let trees: [SourceTree] = [before, after, after.merging(later) { $1 }].map { files in
      SourceTree(
        files.map { path, text in
          SourceTree.File(path: path, objectID: text, byteCount: text.utf8.count) {
            Array(text.utf8)
          }
        })
    }
    return try RollbackPlan(
      before: trees[0], after: trees[1], current: trees[2], rules: rules, cache: CompileCache())
  }

  /// Returns nil if the plan is refused.
  private func text(of path: String, in plan: RollbackPlan) throws -> String? {
    guard plan.conflicts.isEmpty, plan.deviations.isEmpty else { return nil }
    return try plan.tree.file(at: path).map { String(decoding: try $0.bytes(), as: UTF8.self) }
  }

  @Test func removingTheLastMembersOfAnObjectLeavesNoComma() throws {
    func object(_ names: String) -> Files {
      ["a.json": "{\n" + names.map { "  \"\($0)\": 1" }.joined(separator: ",\n") + "\n}\n"]
    }
    let plan: RollbackPlan = try plan(
      from: object("ac"), change: object("abc"), later: object("ab"))
    #expect(try text(of: "a.json", in: plan) == object("a")["a.json"])
  }

  /// Each case is the file before the change, after it, now, and rolled back.
  @Test(
    arguments: [
      ["{a: 1, b: 1}", "{a: 2, b: 1}", "{a: 2, b: 3}", "{a: 1, b: 3}"],
      ["a: 1\r\nb: 1\r\n", "a: 2\r\nb: 1\r\n", "a: 2\r\nb: 3\r\n", "a: 1\r\nb: 3\r\n"],
      ["a: 1\n", "a: 2\n", "a: 2 # why\n", "a: 1 # why\n"],
      ["l:\n- a\n", "l:\n- a\n- b\n", "l:\n- a\n- b\n- c\n", "l:\n- a\n- c\n"],
      ["a: 1\n", "a: 2\n", "a: 3\n"],
      ["a: old:80\n", "a: new:80\n", "a: new:81\n"],
    ], ["leaf", "document"])
  func onlyALaterChangeOfTheSameValueConflicts(texts: [String], encoding: String) throws {
    let plan: RollbackPlan = try plan(
      from: ["configsync.yaml": Self.settings + "encode: \(encoding)\n", "a.yaml": texts[0]],
      change: ["a.yaml": texts[1]], later: ["a.yaml": texts[2]])
    #expect(try text(of: "a.yaml", in: plan) == texts.dropFirst(3).first)
  }

  @Test func aValueThatALaterLayerRepeatsIsReported() throws {
    let plan: RollbackPlan = try plan(
      from: [
        "configsync.yaml": Self.settings + "layers: {prod: [base]}\n", "base/a.yaml": "n: 1\n",
      ],
      change: ["base/a.yaml": "n: 2\n"], later: ["prod/a.yaml": "n: 2\n"])
    #expect(plan.deviations.map(\.text) == ["/prod/a/n"])
  }

  @Test func aValueWithSeveralReferencesFollowsEach() throws {
    let plan: RollbackPlan = try plan(
      from: ["a.yaml": "host: old\nport: 80\n", "b.yaml": "url: ${/a/host}:${/a/port}\n"],
      change: ["a.yaml": "host: new\nport: 80\n"], later: ["a.yaml": "host: new\nport: 81\n"])
    #expect(try text(of: "a.yaml", in: plan) == "host: old\nport: 81\n")
  }

  @Test func anImportGoesBackButOtherFilesStay() throws {
    let plan: RollbackPlan = try plan(
      from: ["a.jsonnet": "{v: importstr 'v.txt'}", "v.txt": "1", "main.c": "1", "w.txt": "1"],
      change: ["v.txt": "2", "main.c": "2", "w.txt": "2"])
    #expect(try text(of: "v.txt", in: plan) == "1")
    #expect(plan.untouched == ["main.c", "w.txt"])
  }

  @Test func aRestoreKeepsNewerRulesInTheSameFile() throws {
    let plan: RollbackPlan = try plan(
      from: ["configsync.yaml": Self.settings, "a.yaml": "n: 1\n"],
      change: ["configsync.yaml": Self.settings + "encode: document\nprotect:\n  - /a\n"],
      rules: .kept)
    #expect(try text(of: "configsync.yaml", in: plan) == Self.settings + "protect:\n  - /a\n")
  }
}
