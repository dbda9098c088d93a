import Compiler
import ConfigModel
import TestSupport
import Testing

/// A document under `layers` is compiled alone, with the result of a cold compilation.
@Suite(.onSeparateThreads) struct LayeredUnitTests {
  private static let settings: String = "apiVersion: configsync/v1\nroot: c\n"

  /// The versions of each file; nil removes it. The first ones are valid together.
  private static let versions: [String: [String?]] = [
    "configsync.yaml": [
      "layers: {p: [base], s: [base]}\nfiles: [{match: '*/api.*', schema: api.json}]\n",
      "layers: {p: [base, eu], s: [base]}\nfiles: [{match: '*/api.*', schema: api.json}]\n",
      "layers: {p: [eu, base], s: [eu]}\nfiles: [{match: p/db.json, encode: raw}]\n",
      "layers: {p: [base], s: [base]}\nfiles: [{match: '*/db.json', extension: keep}]\n",
      "layers: {p: [base], s: [base]}\nencode: document\n",
    ].map { settings + $0 },
    "api.json": [
      #"{"properties": {"n": {"maximum": 8}}}"#, #"{"properties": {"n": {"minimun": 1}}}"#,
      #"{"$ref": "port.json"}"#,
    ],
    "port.json": [#"{"required": ["n"]}"#, #"{"properties": {"u": {"format": "email"}}}"#],
    "c/base/api.yaml": [
      "n: 1\nu: ${../shared/host}\n", "n: 2\nu: x${./n}\ne: null\n", "n: ${/p/shared/n}\n", nil,
    ],
    "c/base/shared.yaml": ["host: a\nn: 3\n", "host: b\nn: 4\n", "host: ${./n}\nn: 5\n"],
    "c/base/db.json": [#"{"a": 1}"#, #"{"a": 2, "z": 3}"#, nil],
    "c/base/db/pool.yaml": [nil, "size: 5\n", "size: 05\n"],
    "c/eu/api.toml": ["n = 6\n", "m = 'x'\n"],
    "c/eu/shared.yaml": ["host: eu\nn: 7\n", "host: on\nn: 7\n"],
    "c/p/api.yaml": ["n: 7\n", "n: 8\n", "u: null\n", "", nil, "n: 9\n"],
    "c/p/api.json": [nil, #"{"k": "${/s/api/n}"}"#, #"{"k": 1}"#],
    "c/p/db.json": [nil, #"{"a": null}"#, #"{"b": 1}"#],
    "c/p/db.json.yaml": [nil, "c: 1\n"],
    "c/p/shared.yaml": ["host: p\n", "n: 6\n", nil],
    "c/s/db.yaml": ["a: 3\n", "a: {deep: 1}\n", nil],
  ]

  private static func tree(_ files: [String: String]) -> SourceTree {
    SourceTree(
      files.map { path, text in
        SourceTree.File(path: path, objectID: text, byteCount: text.utf8.count) { Array(text.utf8) }
      })
  }

  @Test(arguments: 0..<4)
  func anyEditsGiveTheResultOfAColdCompilation(seed: UInt64) {
    var random = SeededRandomNumbers(seed: seed)
    let cache = CompileCache()
    let paths: [String] = Self.versions.keys.sorted()
    var valid: [String: String] = Self.versions.compactMapValues { $0[0] }
    var files: [String: String] = valid
    var counts: (incremental: Int, invalid: Int, warned: Int) = (0, 0, 0)
    for step in 0..<150 {
      for path in paths.shuffled(using: &random).prefix(.random(in: 1...3, using: &random)) {
        files[path] = Self.versions[path]?.randomElement(using: &random) ?? nil
      }
      let found: Compilation = compileValues(Self.tree(files), cache: cache)
      let cold: Compilation = compileValues(Self.tree(files))
      #expect(found.diagnostics == cold.diagnostics, "step \(step): \(files)")
      #expect(
        found.keySpace?.items.map { "\($0)" } == cold.keySpace?.items.map { "\($0)" },
        "step \(step): \(files)")
      if found.extent != .whole {
        counts.incremental += 1
        if !found.diagnostics.isEmpty { counts.warned += 1 }
      }
      if found.keySpace != nil {
        valid = files
      } else {
        counts.invalid += 1
        if Bool.random(using: &random) { files = valid }
      }
    }
    #expect(counts.incremental > 30 && counts.invalid > 5 && counts.warned > 5, "\(counts)")
  }

  @Test(arguments: [
    ("p/s7.yaml", "n: 2\n", 1), ("base/s7.yaml", "n: 2\n", 2), ("base/new.yaml", "n: 2\n", 2),
    ("p/s7.json", #"{"m": 1}"#, 1), ("p/shared.yaml", "host: b\n", 2),
  ])
  func anEditCompilesOnlyItsDocumentsAndThoseThatReferToThem(path: String, text: String, units: Int)
  {
    var files: [String: String] = [
      "configsync.yaml": "apiVersion: configsync/v1\nlayers: {p: [base], s: [base]}\n",
      "base/shared.yaml": "host: a\n", "base/api.yaml": "url: ${../shared/host}\n",
    ]
    for number in 0..<20 { files["base/s\(number).yaml"] = "n: 1\n" }
    let cache = CompileCache()
    _ = compileValues(Self.tree(files), cache: cache)
    files[path] = text
    #expect(compileValues(Self.tree(files), cache: cache).extent == .units(units))
  }

  @Test(arguments: [
    ("n: 1\n", DiagnosticCode.policyViolation), ("n: many\n", .schemaType),
  ])
  func aPolicyCountsOnlyIfTheSchemasPass(text: String, code: DiagnosticCode) {
    let tree: SourceTree = Self.tree([
      "configsync.yaml": Self.settings
        + "policies: [p.jsonnet]\nfiles: [{match: a.yaml, schema: a.json}]\n",
      "a.json": #"{"properties": {"n": {"type": "integer"}}}"#, "c/a.yaml": text,
      "p.jsonnet": "function(config, previous) [{key: '/a/n', message: 'no'}]",
    ])
    #expect(compile(tree).diagnostics.map(\.code) == [code])
  }

  @Test func aPolicyGetsTheRealPreviousKeysInTheFirstCompilation() {
    func tree(_ number: Int) -> SourceTree {
      Self.tree([
        "configsync.yaml": Self.settings + "policies: [p.jsonnet]\n", "c/a.yaml": "n: \(number)\n",
        "p.jsonnet": "// configsync:keys /a/n\n"
          + "function(config, previous) [{key: '/a/n', message: 'was %d' % previous['/a/n']}]",
      ])
    }
    let history = CommitHistory(by: nil) { $0 == 1 ? tree(1) : nil }
    #expect(compile(tree(2), after: history).diagnostics.map(\.message) == ["was 1"])
  }
}
