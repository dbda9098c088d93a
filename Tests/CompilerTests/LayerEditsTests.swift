import ConfigModel
import Testing

@testable import Compiler

/// An override whose default is removed refuses a commit only if that default has a successor.
struct LayerEditsTests {
  @Test(arguments: [
    (["base/a.yaml": "{deadline: 5, port: 80}"], "error key.orphaned"),
    (["base/a.yaml": "{limits: {timeout: 5}, port: 80}"], "error key.orphaned"),
    (
      ["base/a.yaml": "{timeoutMs: 5000, port: 80}", "qa/a.yaml": "timeoutMs: 9000"],
      "error key.orphaned"
    ),
    (["base/a.yaml": "port: 80", "base/b.yaml": "timeout: 6"], "error key.orphaned"),
    (["base/a.yaml": "{timeout_ms: 5000, port: 80}"], "error key.orphaned"),
    (["base/a.yaml": "{port: 80, retries: 3}"], "warning key.orphaned"),
    (["base/a.yaml": "port: 80"], "warning key.orphaned"),
  ])
  func onlyARenameOrAMoveIsRefused(edits: [String: String], expected: String) {
    let files = [
      "base/a.yaml": "{timeout: 5, port: 80}", "prod/a.yaml": "timeout: 60",
      "qa/a.yaml": "timeout: 9",
    ]
    let found = diagnostics(
      from: files, editing: edits, under: "layers: {prod: [base], qa: [base]}")
    #expect(Set(found.map { [$0].summary }) == [expected])
  }

  @Test(arguments: [
    (["base/a.yaml": "port: 80"], ["base/a.yaml": "{port: 80, zone: a}"], false),
    (["base/a.yaml": "port: 80"], ["base/b.yaml": "timeout: 6"], false),
    (["base/a.yaml": "{port: 80, zone: a}"], ["base/b.yaml": "k: 1"], true),
    (["base/a.yaml": "{port: 80, zone: ["], ["base/a.yaml": "{port: 80, zone: a}"], true),
  ])
  func onlyTheSameCommitGivesADefaultASuccessor(
    first: [String: String], second: [String: String], isMistake: Bool
  ) throws {
    let start = ["base/a.yaml": "{port: 80, timeout: 5}", "prod/a.yaml": "timeout: 60"]
    let trees = [[:], first, first.merging(second) { $1 }].map { edits in
      configuredTree(settings: "layers: {prod: [base]}", files: start.merging(edits) { $1 })
    }
    let settings = try #require(readSettings(trees[0]))
    let found = OrphanedOverrides(
      from: (trees[0], settings), over: [trees[1]], to: (trees[2], settings), cache: CompileCache()
    ).warnings(besides: [], findsMistakes: true)
    #expect(found.map { $0.mistake != nil } == [isMistake])
  }
}
