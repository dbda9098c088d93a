import ConfigModel
import Testing

@testable import Compiler

struct SlipTests {
  private func warnings(_ settings: String, _ files: [String: String]) -> [Diagnostic] {
    reviewedDiagnostics(of: configuredTree(settings: settings, files: files))
  }

  @Test(arguments: [
    ("timeuot: 50", DiagnosticCode?.some(.keyMisspelled)), ("db: {Host: b}", .keyMisspelled),
    ("db:\n  # host: b", .valueType),
    ("db.host: b", .keyTwin), ("l:\n  -a\n  -b", .textFolded), ("l:\n  - a\n   - b", .textFolded),
    ("timeout2: 1", nil), ("zone-b: 1", nil), ("{timeout: 1, timeouts: 2}", nil), ("db: null", nil),
    ("db.port: 1", nil), ("xtimeout: 1", nil), ("ttimeout: 1", .keyMisspelled),
    ("t: a - b\n  c", nil),
  ])
  func inAnOverride(text: String, expected: DiagnosticCode?) {
    let found: [Diagnostic] = warnings(
      "layers: {prod: [base]}",
      ["base/a.yaml": "{timeout: 5, zone-a: 1, db: {host: a}}", "prod/a.yaml": text])
    #expect(found.map(\.code) == [expected].compactMap(\.self))
    #expect(found.allSatisfy { $0.severity == .warning && $0.related.count == 1 && $0.hint != nil })
  }

  @Test func anOutlineRulesOutNoSlip() {
    var names: [String] = [""]
    for _ in 1...4 {
      names = names.flatMap { name in ["a", "B", "b", "_", "1"].map { name + $0 } } + [""]
    }
    let outlines: [Spelling.Outline] = names.map(Spelling.Outline.init)
    let missed: [String] = names.indices.flatMap { first in
      names.indices.filter {
        !outlines[first].mayBeSlip(for: outlines[$0])
          && Spelling.isSlip(names[first], for: names[$0])
      }.map { names[first] + " " + names[$0] }
    }
    #expect(missed == [])
  }

  @Test(arguments: [
    "prodution/cache.yaml", "production/cahce.yaml", "web/values-stagign.yaml",
    "web/valeus-staging.yaml", "web/values-staging.yml",
  ])
  func inAPath(path: String) {
    let settings: String =
      "layers: {production: [base]}\ncompose: [{key: '{env}/{app}', files: ['{app}/values-{env}.yaml']}]"
    var files: [String: String] = [
      "base/cache.yaml": "v: 1", "api/values-staging.yaml": "v: 1",
      "db/values-staging.yaml": "v: 1",
    ]
    #expect(warnings(settings, files) == [])
    files[path] = "v: 2"
    #expect(
      warnings(settings, files).map { "\($0.span.file) \($0.code.rawValue)" }
        == (path.hasPrefix("prodution/") ? ["configsync.yaml config.unused"] : []) + [
          path + " path.misspelled"
        ])
  }

  @Test(arguments: [
    ("api-auth-default.yml", DiagnosticCode?.none), ("api-eu.yml", .pathMisspelled),
    ("application.yml", .composeUnmapped), ("eu/api-prod.yml", .composeUnmapped),
    ("old/api.yml", nil),
  ])
  func besideSpringsFiles(path: String, expected: DiagnosticCode?) {
    let settings: String = """
      compose: [{key: "{profile}/{service}", merge: spring, files: ["{service}.yml", "{service}-{profile}.yml"], for: [{profile: default}]}]
      files: [{match: "old/*", ignore: true}, {match: "**", ignore: true}]
      """
    #expect(
      warnings(settings, ["api.yml": "a: 1", "old/a.yml": "", path: "b: 1"]).map(\.code)
        == [expected].compactMap(\.self))
  }

  @Test(arguments: [
    ("std.parseYaml('a: 1')", true), ("std['parseYaml']('a: 1')", true),
    ("{a: 'std.parseYaml'} // std.parseYaml", false),
  ])
  func jsonnetsYAMLParserIsRefused(program: String, isRefused: Bool) {
    for files in [
      ["a.jsonnet": program], ["a.jsonnet": "import 'b.libsonnet'", "b.libsonnet": program],
    ] {
      #expect(compileValues(treeWithIDs(files)).keySpace != nil, "it may be the live commit")
      #expect(
        warnings("", files).map { $0.message.contains("std.parseYaml") }
          == (isRefused ? [true] : []))
    }
  }
}
