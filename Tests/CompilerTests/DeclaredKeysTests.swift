import ConfigModel
import Synchronization
import Testing

@testable import Compiler

struct DeclaredKeysTests {
  /// Reports its arguments.
  private static let echo: String = """
    function(config, previous) [{key: '/', message: std.toString([config, previous]), severity: import 'level.libsonnet'}]
    """

  private func tree(declaring comment: String, files: [String: String], settings: String = "")
    -> SourceTree
  {
    configuredTree(
      settings: "policies: [.rules/p.jsonnet]\n" + settings,
      files: [
        ".rules/p.jsonnet": comment + "\n" + Self.echo, ".rules/level.libsonnet": "'warning'",
      ]
      .merging(files) { $1 })
  }

  private func diagnostics(
    of new: SourceTree, after old: SourceTree?, cache: CompileCache = CompileCache()
  )
    -> [Diagnostic]
  {
    compile(new, after: CommitHistory(by: nil) { $0 == 1 ? old : nil }, cache: cache).diagnostics
  }

  @Test(arguments: [
    ("// configsync:keys /*/a", #"[{"/x/a": 2}, {"/x/a": 1}]"#),
    ("\u{feff}\t#configsync:keys   /**/a\r", #"[{"/x/a": 2}, {"/x/a": 1}]"#),
    (
      "// configsync:keys /x/b\n// configsync:keys /x/a /x/{a,z}",
      #"[{"/x/a": 2, "/x/b": 3}, {"/x/a": 1}]"#
    ),
    ("// see configsync:keys /x/a", #"[{"/x/a": 2, "/x/b": 3}, {"/x/a": 1, "/x/c": 4}]"#),
  ])
  func aPolicyGetsOnlyItsKeys(comment: String, arguments: String) {
    let found: [Diagnostic] = diagnostics(
      of: tree(declaring: comment, files: ["x.yaml": "{a: 2, b: 3}"]),
      after: tree(declaring: "", files: ["x.yaml": "{a: 1, c: 4}"]))
    #expect(found.map(\.message) == [arguments])
  }

  @Test(arguments: [
    ("/x/a /x/typo", "warning policy.violation, warning config.unused"),
    ("/x/", "warning policy.violation, warning config.unused"), ("/x/[", "error policy.invalid"),
    ("", "error policy.invalid"),
  ])
  func aPatternWithoutKeysIsReported(patterns: String, expected: String) {
    let found: [Diagnostic] = diagnostics(
      of: tree(declaring: "// configsync:keys " + patterns, files: ["x.yaml": "a: 1"]), after: nil)
    #expect(found.summary == expected)
    #expect(found.last?.span.fileAndLine == ".rules/p.jsonnet:1")
  }

  @Test func aResultIsReusedOnlyForTheSameInputs() {
    let comment: String = "// configsync:keys /x/a"
    let trees: [SourceTree] = [
      tree(declaring: comment, files: ["x.yaml": "a: 1"]),
      tree(declaring: comment, files: ["x.yaml": "a: 1\nb: 1"]),
      tree(declaring: comment, files: ["x.yaml": "b: 2\na: 1"]),
      tree(declaring: comment, files: ["x.yaml": "b: 2\na: '1'"]),
      tree(declaring: comment, files: ["x.yaml": "b: 3\na: '1'"]),
      tree(
        declaring: comment, files: ["x.yaml": "b: 3\na: '1'", ".rules/level.libsonnet": "'error'"]),
      tree(declaring: "// configsync:keys /x/b", files: ["x.yaml": "b: 3\na: '1'"]),
      tree(declaring: comment, files: ["x.yaml": "b: 3"]),
    ]
    let cache = CompileCache()
    for (old, new) in zip(trees, trees.dropFirst()) {
      #expect(diagnostics(of: new, after: old, cache: cache) == diagnostics(of: new, after: old))
    }
  }

  @Test func aTestPassesOnlyTheDeclaredKeys() {
    let test: String = """
      local found = (import 'p.jsonnet')({'/x/a': 1, '/x/b': 2, x: {a: 1}}, {'/x/b': 3});
      {actual: found, expected: [{'/x/a': 1, x: {a: 1}}, {}]}
      """
    let policy: String =
      "// configsync:keys /x/a\nfunction(config, previous) [config, previous] // end"
    let results: [PolicyTestResult] = PolicyTests.run(
      treeWithIDs(["p.jsonnet": policy, "p_test.jsonnet": test]))
    #expect(results.map(\.failure?.message) == [nil])
  }

  @Test(arguments: [("a: 1", ""), ("a: [1]", "warning policy.invalid")])
  func aValueThatWouldBreakLaterCommitsWarns(text: String, expected: String) {
    let policy: String =
      "function(config, previous) [error 'no' for key in std.objectFields(previous) if 2 * previous[key] < 0]"
    let new: SourceTree = tree(declaring: "", files: ["x.yaml": text, ".rules/p.jsonnet": policy])
    #expect(
      StandingWarnings.warnings(in: new, after: nil, cache: CompileCache()).summary == expected)
  }

  @Test func aChangeOfOtherKeysEvaluatesNothing() {
    let counter = ReadCounter()
    let text: [UInt8] = Array("'error'".utf8)
    let imported = SourceTree.File(
      path: ".rules/level.libsonnet", kind: .file, objectID: "level", byteCount: text.count
    ) {
      counter.count.add(1, ordering: .relaxed)
      return text
    }
    let trees: [SourceTree] = (1...4).map {
      tree(declaring: "// configsync:keys /x/a", files: ["x.yaml": "{a: 1, b: \($0)}"])
        .applying([(imported.path, imported)])
    }
    let cache = CompileCache()
    for (old, new) in zip(trees, trees.dropFirst()) {
      #expect(diagnostics(of: new, after: old, cache: cache).summary == "error policy.violation")
    }
    #expect(counter.count.load(ordering: .relaxed) == 1)
  }

  @Test(arguments: [
    ("config['/x/a'] > 5", "error policy.violation"),
    ("config['/x/a'] > 2 * std.get(previous, '/x/a', 9)", ""),
  ])
  func aRollbackIsExemptOnlyFromRulesAboutChanges(condition: String, expected: String) {
    let policy: String = """
      // configsync:keys /x/a
      function(config, previous) [{key: '/x/a', message: 'no'} for _ in [0] if \(condition)]
      """
    let trees: [SourceTree] = ["a: 1", "a: 9"].map {
      tree(
        declaring: "", files: ["x.yaml": $0, ".rules/p.jsonnet": policy],
        settings: "")
    }
    let history = CommitHistory(by: nil) { $0 == 1 ? trees[0] : nil }
    #expect(compile(trees[1], after: history).diagnostics.summary == "error policy.violation")
    var admission = Admission(of: trees[1], after: history, cache: CompileCache())
    admission.grant(.earlierValues)
    #expect(admission.verdict.diagnostics.summary == expected)
  }
}

private final class ReadCounter: Sendable {
  let count = Atomic(0)
}
