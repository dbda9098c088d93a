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

  @Test(arguments: [("port: 80", false), ("{port: 80, zone: a}", true)])
  func onlyTheSameCommitReplacesADefault(between: String, isReplaced: Bool) {
    let versions = ["{port: 80, timeout: 5}", between, "{port: 80, zone: a}"].map {
      [readYAML(Array($0.utf8), named: "a.yaml").value].compactMap(\.self)
    }
    let file = LayerEdits.File(
      name: "a", hasDefaults: true, before: versions[0], between: [versions[1]], after: versions[2])
    #expect(LayerEdits([file]).hasSuccessor(of: "timeout", removedFrom: "a") == isReplaced)
  }
}
