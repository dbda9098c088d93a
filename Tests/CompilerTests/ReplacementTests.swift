import ConfigModel
import Testing

@testable import Compiler

/// A scalar is compared in the same way with a live value and with an inherited one.
struct ReplacementTests {
  /// The old and the new value, as they follow a name, and the code of the error.
  static let rows: [(old: String, new: String, code: DiagnosticCode?)] = [
    ("db", "", .valueType), ("ops", "#alerts", .valueType), ("5", "", .valueType),
    ("[a]", "", .valueType),
    ("\n  host: db", "\n  # host: db", .valueType), ("\n  host: db", "\n  host:", .valueType),
    ("false", "flase", .valueType), ("false", "0", .valueType), ("5", "true", .valueType),
    ("5", "1,000", .valueType), ("5", "1_000", .valueType), ("[a]", "a", .valueType),
    ("[80, 443]", "\n- 80\n- 443\n- 8,080", .valueType), ("[a, b]", "\n- a\n-", .valueType),
    ("[{name: a, tls: true}]", "[{name: new, tls: x}, {name: a, tls: ture}]", .valueType),
    ("[{host: a, port: 1}]", "\n- host:\n  port: 1\n- host: b\n  port: 2", .valueType),
    ("[{host: a}, {host: b, port: 1}]", "\n- host:", .valueType),
    ("1.9", "1.10", .numberLossy), ("'1.9'", "2.0", .numberLossy), ("latest", "1.10", .numberLossy),
    ("auto", "off", .textBoolean), ("[se]", "[se, NO]", .textBoolean),
    ("db", "null", nil), ("db", "~", nil), ("false", "'flase'", nil), ("5", "\"1,000\"", nil),
    ("null", "flase", nil),
    ("null", "", nil), ("5", "auto", nil), ("1", "500m", nil), ("1.2", "1.2.3", nil),
    ("auto", "5", nil),
    ("auto", "true", nil), ("auto", "1.0", nil), ("''", "1.0", nil), ("0.25", "0.50", nil),
    ("1", "1.0", nil),
    ("{host: db}", "false", nil), ("auto", "'off'", nil), ("auto", "on", nil),
    ("[{name: a, value: 1}]", "[{name: b, value: true}]", nil), ("[1, a]", "[1, a, true]", nil),
  ]

  @Test(arguments: rows, ["", "nulls: keep", "nulls: drop", "encode: document"])
  func aLiveValueIsReplaced(
    row: (old: String, new: String, code: DiagnosticCode?), settings: String
  ) {
    let found = diagnostics(
      from: ["a.yaml": "k: 1\nv: " + row.old], editing: ["a.yaml": "k: 1\nv: " + row.new],
      under: settings)
    #expect(errors(in: found) == [row.code].compactMap(\.self))
  }

  @Test(
    arguments: rows,
    ["layers: {prod: [base]}", "compose: [{key: prod, files: [base/a.yaml, prod/a.yaml]}]"])
  func anInheritedValueIsReplaced(
    row: (old: String, new: String, code: DiagnosticCode?), settings: String
  ) {
    let found = diagnostics(
      from: ["base/a.yaml": "k: 1", "prod/a.yaml": "k: 2"],
      editing: ["base/a.yaml": "k: 1\nv: " + row.old, "prod/a.yaml": "k: 3\nv: " + row.new],
      under: settings)
    #expect(errors(in: found) == [row.code].compactMap(\.self))
  }

  @Test(arguments: [("x,y", nil), ("-x", DiagnosticCode.valueType)], ["k: 1", "v: [b]"])
  func springSplitsAStringIntoAList(row: (new: String, code: DiagnosticCode?), override: String) {
    let found = diagnostics(
      from: ["a.yaml": "v: [a]", "b.yaml": override], editing: ["b.yaml": "v: " + row.new],
      under: "compose: [{key: a, files: [a.yaml, b.yaml], merge: spring}]")
    #expect(errors(in: found) == [row.code].compactMap(\.self))
  }

  @Test func aPlaceholderOfSpringMayReplaceAnyType() {
    let found = diagnostics(
      from: ["a.yaml": "v: false", "b.yaml": "k: 1"], editing: ["b.yaml": "v: ${V:true}"],
      under: "compose: [{key: a, files: [a.yaml, b.yaml], merge: spring}]")
    #expect(errors(in: found) == [])
  }

  @Test func aSchemaOfOneEnvironmentDoesNotDecideForAnother() {
    let found = diagnostics(
      from: [
        "base/a.yaml": "v: false", "qa/a.yaml": "k: 1", "prod/a.yaml": "k: 1",
        ".s.json": #"{"properties": {"v": {"type": ["boolean", "string"]}}}"#,
      ], editing: ["base/a.yaml": "v: flase"],
      under: "layers: {qa: [base], prod: [base]}\nfiles: [{match: qa/a.yaml, schema: .s.json}]")
    #expect(errors(in: found) == [.valueType])
  }

  @Test(arguments: [
    ("v: a", "v: 0xB2", [DiagnosticCode.valueType]), ("v: a", "v: 0xFF0000", [.valueType]),
    ("v: a", "v: True", [.valueType]),
    ("v: a", "v: &n 5\nw: *n", []), ("{n: 0.5, v: '${./n}'}", "{n: 0.5, v: 1.0}", []),
    ("{n: 5, v: '${./n}'}", "n: 5\nv: 1,000", [.valueType]),
    ("{n: a, v: true}", "n: a\nv: ${./n}", [.valueType]),
    ("{n: 5, v: 1}", "n: 5\nv: ${./n}", []),
  ])
  func spellingsAndReferencesCount(old: String, new: String, codes: [DiagnosticCode]) {
    #expect(
      errors(in: diagnostics(from: ["a.yaml": old], editing: ["a.yaml": new], under: "")) == codes)
  }

  @Test(arguments: [
    (#"{"type": ["boolean", "string"]}"#, "auto", []),
    (#"{"type": ["boolean", "string"]}"#, "off", []),
    (#"{"type": ["boolean", "null"]}"#, "", []), (#"{"enum": [false, "auto"]}"#, "auto", []),
    (#"{"description": "Any."}"#, "auto", [DiagnosticCode.valueType]),
  ])
  func aSchemaThatNamesTheTypeDecides(schema: String, new: String, codes: [DiagnosticCode]) {
    let found = diagnostics(
      from: ["a.yaml": "v: false", ".s.json": #"{"properties": {"v": \#(schema)}}"#],
      editing: ["a.yaml": "v: " + new],
      under: "nulls: keep\nfiles: [{match: a.yaml, schema: .s.json}]")
    #expect(errors(in: found) == codes)
  }

  @Test func returningToAStandingDefaultAddsNoMistake() {
    let found = diagnostics(
      from: ["base/a.yaml": "host:\nmode: off", "prod/a.yaml": "{host: db, mode: true, k: 1}"],
      editing: ["prod/a.yaml": "k: 1"], under: "nulls: keep\nlayers: {prod: [base]}")
    #expect(errors(in: found) == [])
  }

  @Test(arguments: [
    ("a.toml", "t = \"\"\"\n<<<<<<< HEAD\na\n=======\nb\n>>>>>>> x\n\"\"\"", true),
    ("a.yaml", "t: >\n  <<<<<<< HEAD\n  a\n  >>>>>>> x\n", true),
    ("a.yaml", "t: ['<<<<<<< HEAD', a, '>>>>>>> x']", true),
    ("a.json", #"{"t": "<<<<<<< HEAD\na\n>>>>>>> x"}"#, true),
    ("a.jsonnet", "{t: std.repeat('<', 7) + ' HEAD ' + std.repeat('>', 7)}", true),
    ("a.conf", "  # <<<<<<< HEAD\r\n  # >>>>>>> x\r\n", true),
    ("a.conf", ">>>>>>> out\n<<<<<<< in\n", false),
    ("a.yaml", "t: '<<<<<<<<<< banner >>>>>>>>>>'", false),
  ])
  func conflictMarkersCountInAnyText(path: String, text: String, isRefused: Bool) {
    let found = diagnostics(
      from: ["b.yaml": "k: 1"], editing: [path: text],
      under: "files: [{match: '*.conf', encode: raw}]")
    #expect(errors(in: found) == (isRefused ? [.textConflict] : []))
  }

  @Test(arguments: [("", [DiagnosticCode.composeUnsupported]), (", interpolation: literal", [])])
  func hierasInterpolationCanBeDeclaredLiteral(setting: String, codes: [DiagnosticCode]) {
    let found = diagnostics(
      from: ["a.yaml": "k: 1"], editing: ["a.yaml": "k: 1\nhost: '%{fqdn}'"],
      under: "compose: [{key: a, merge: hiera, files: [a.yaml]\(setting)}]")
    #expect(found.map(\.code) == codes)
  }

  private func errors(in found: [Diagnostic]) -> [DiagnosticCode] {
    found.filter { $0.severity == .error }.map(\.code)
  }
}
