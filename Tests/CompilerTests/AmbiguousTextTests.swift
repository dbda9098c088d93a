import ConfigModel
import Testing

@testable import Compiler

/// Text that only resembles a mistake refuses nothing.
struct AmbiguousTextTests {
  private static let helm: String =
    "compose: [{key: prod, merge: helm, files: [base/a.yaml, prod/a.yaml]}]"

  @Test(arguments: [
    ("debug: true", "debug: 'off'", ""), ("debug: true", "debug: !!str off", ""),
    ("mode: auto", "mode: on", "warning text.boolean"), ("tag: latest", "tag: '1.10'", ""),
    ("tag: latest", "tag: 1.9", ""), ("ratio: 0.25", "ratio: 0.50", ""),
    ("image: {tag: a}", "image: nginx:1.25", ""), ("image: a", "image:\n  nginx:1.25", ""),
    ("{db: {host: a}, b: 1}", "db: null", ""), ("args: [a]", "args: '-v'", ""),
    ("a: 1", "on: push", ""),
    ("env: [{value: a}]", "env: [{value: 0.50}, {value: a}]", ""),
    ("tags: ['1.9']", "tags: ['1.9', 1.10]", "error number.lossy"),
    ("{ports: {}, b: 1}", "ports: {'http:80': null}", "warning null.dropped"),
  ])
  func anOverrideIsJudgedByWhatItOverrides(base: String, override: String, summary: String) {
    #expect(diagnostics(base, override, under: "layers: {prod: [base]}").summary == summary)
  }

  @Test(arguments: [
    ("debug: true", "debug: off", ""), ("mode: 0", "mode: 0644", ""),
    ("tag: latest", "tag: 1.10", "error number.lossy"),
  ])
  func aMergeConventionKeepsItsReading(base: String, override: String, summary: String) {
    #expect(diagnostics(base, override, under: Self.helm).summary == summary)
  }

  @Test(arguments: [
    (#"{"type": "string"}"#, ""), (#"{"enum": ["on", "off"]}"#, ""),
    (#"{"description": "Any."}"#, "warning text.boolean"),
  ])
  func aSchemaCanMakeAWordAString(schema: String, summary: String) {
    let tree: SourceTree = configuredTree(
      settings: "files: [{match: a.yaml, schema: s.json}]",
      files: ["a.yaml": "mode: off", "s.json": #"{"properties": {"mode": \#(schema)}}"#])
    #expect(reviewedDiagnostics(of: tree).summary == summary)
  }

  @Test(arguments: [("/a/**", ""), ("/b/**", "warning config.unused")])
  func aPatternOfProtectShouldMatchAKey(pattern: String, summary: String) {
    let tree: SourceTree = configuredTree(
      settings: "protect: [\(pattern)]", files: ["a.yaml": "x: 1"])
    let compilation: Compilation = compileValues(tree)
    var unused = UnusedSettings()
    #expect(
      unused.warnings(about: compilation.settings, given: compilation.keySpace ?? .empty).summary
        == summary)
  }

  /// Returns what `validate` shows for a commit that adds an override.
  private func diagnostics(_ base: String, _ override: String, under settings: String)
    -> [Diagnostic]
  {
    let trees: [SourceTree] = ["other: 1", override].map {
      configuredTree(settings: settings, files: ["base/a.yaml": base, "prod/a.yaml": $0])
    }
    let cache = CompileCache()
    let compilation: Compilation = compile(
      trees[1], after: CommitHistory(by: []) { $0 == 1 ? trees[0] : nil }, cache: cache)
    return compilation.diagnostics(
      reviewing: trees[1], cache: cache)
  }
}
