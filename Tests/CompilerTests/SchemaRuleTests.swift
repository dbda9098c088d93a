import ConfigModel
import Testing

@testable import Compiler

struct SchemaRuleTests {
  private func summary(of files: [String: String], rules: String, mode: String) -> String {
    reviewedDiagnostics(
      of: configuredTree(settings: "\(mode)\nfiles: \(rules)", files: files)
    ).summary
  }

  @Test(arguments: [("", "warning"), ("schemas: enforce", "error")])
  func everyMatchingSchemaApplies(mode: String, severity: String) {
    let files: [String: String] = [
      "prod/api.yaml": "{$schema: ../.own.json, size: six}", "any.json": "{}",
      ".own.json": #"{"required": ["name"]}"#,
      "api.json": #"{"properties": {"size": {"type": "integer"}}}"#,
    ]
    #expect(
      summary(
        of: files,
        rules: "[{match: 'prod/*', schema: any.json}, {match: '*/api.yaml', schema: api.json}]",
        mode: mode)
        == "\(severity) schema.missing-key, \(severity) schema.type")
  }

  @Test func aMissingSecondSchemaIsAWarningUntilItIsWritten() {
    let cache = CompileCache()
    let settings: String =
      "files: [{match: a.yaml, schema: .a.json}, {match: a.yaml, schema: .b.json}]"
    var files: [String: String] = ["a.yaml": "v: 1", ".a.json": "{}"]
    for (schema, expected) in [
      (nil, "warning schema.unknown"), (#"{"type": 1}"#, "warning schema.invalid"), ("{}", ""),
      (#"{"type": 1}"#, "warning schema.invalid"),
    ] {
      files[".b.json"] = schema
      #expect(
        compileValues(configuredTree(settings: settings, files: files), cache: cache).diagnostics
          .summary == expected)
    }
  }

  @Test(arguments: [
    ("", 1, "warning schema.publishes"), ("schemas: enforce", 0, "warning config.unused"),
  ])
  func aSchemaPublishesNothingSilently(mode: String, keyCount: Int, expected: String) {
    let tree: SourceTree = configuredTree(
      settings:
        "\(mode)\nfiles: [{match: '*/api.yaml', schema: s.json}, {match: 'private/*', ignore: true}]",
      files: ["private/api.yaml": "token: a", "s.json": "{}"])
    #expect(compileValues(tree).keySpace?.count == keyCount)
    #expect(reviewedDiagnostics(of: tree).summary == expected)
  }

  @Test func aRuleThatNeverAppliesIsReported() {
    #expect(
      summary(
        of: ["a.yaml": "v: 1"],
        rules: "[{match: '*', nulls: keep}, {match: a.yaml, encode: document}]", mode: "")
        == "warning config.unused")
  }

  @Test(arguments: [
    (#"{"maximum": 100}"#, "5000", "warning schema.range", "error schema.range"),
    (#"{"type": "integer", "maximum": 100}"#, "+050 ", "", ""),
    (#"{"type": "integer"}"#, "5O", "error schema.type", "error schema.type"),
    (#"{"type": "integer"}"#, "1.5", "error schema.type", "error schema.type"),
    (#"{"type": "string", "minimum": 1}"#, "0", "warning schema.range", "error schema.range"),
    (#"{"type": "boolean"}"#, "TRUE", "", ""),
    (#"{"type": "boolean"}"#, "ture", "error schema.type", "error schema.type"),
    (#"{"enum": [1, 2]}"#, "2", "", ""), (#"{"enum": ["2"]}"#, "2", "", ""),
    (#"{"oneOf": [{"type": "string"}, {"type": "number"}]}"#, "2", "", ""),
  ])
  func keywordsReadTheTextOfLineFormats(
    rule: String, text: String, byDefault: String, enforced: String
  ) {
    let files: [String: String] = [
      "a.properties": "pool=" + text, "s.json": #"{"properties": {"pool": \#(rule)}}"#,
    ]
    let rules: String = "[{match: a.properties, syntax: properties, schema: s.json}]"
    #expect(summary(of: files, rules: rules, mode: "") == byDefault)
    #expect(summary(of: files, rules: rules, mode: "schemas: enforce") == enforced)
  }

  @Test func aQuotedNumberInYAMLStaysAString() {
    let files: [String: String] = [
      "a.yaml": "pool: '5'", "s.json": #"{"properties": {"pool": {"type": "integer"}}}"#,
    ]
    #expect(
      summary(of: files, rules: "[{match: a.yaml, schema: s.json}]", mode: "schemas: enforce")
        == "error schema.type")
  }

  @Test(arguments: [
    ("a.env", "v=5", #""v": {"type": "number"}"#),
    ("a.env", "v=false", #""v": {"type": "boolean"}"#),
    ("a.env", "v=007", #""v": {"type": "string"}"#), ("a.env", "v=", #""v": {}"#),
    ("a.yaml", "v:", #""v": {}"#),
    ("a.yaml", "cpu: 1", #""cpu": {"type": ["number", "string"]}"#),
  ])
  func inference(path: String, text: String, expected: String) throws {
    let tree: SourceTree = configuredTree(
      settings: "nulls: keep\nfiles: [{match: '*.env', syntax: env}]", files: [path: text])
    #expect(try SchemaInference(matching: path, in: tree, isClosed: false).text.contains(expected))
  }
}
