import ConfigModel
import Testing

@testable import Compiler

/// Returns a value in the form of a sealed one. The compiler opens nothing, so it needs no real ciphertext.
func sealed(
  _ binding: SecretBinding = .init(.source, repository: "default"), _ type: SecretType = .string,
  salt: UInt8 = 0
) -> SealedValue {
  SealedValue(type, binding, [.init(keyID: 1, wrappedKey: Array(repeating: salt, count: 80))]) {
    _ in
    Array(repeating: 0, count: 48)
  }
}

struct SecretTests {
  private func tree(_ files: [String: String]) -> SourceTree {
    SourceTree(
      files.map { path, text in
        .init(path: path, objectID: text, byteCount: text.utf8.count) { Array(text.utf8) }
      })
  }

  private func codes(_ files: [String: String]) -> [DiagnosticCode] {
    compile(tree(files)).diagnostics.map(\.code)
  }

  @Test func aValueIsValidOnlyInItsScope() {
    let value =
      "!sealed " + sealed(.init(.value, repository: "default", file: "p/a.yaml", path: "x")).text
    #expect(codes(["p/a.yaml": "x: &x \(value)\ny: *x"]) == [])
    #expect(codes(["p/a.yaml": "x: \(value)\ny: \(value)"]) == [.secretMoved])
    #expect(codes(["p/b.yaml": "x: \(value)"]) == [.secretMoved])
    let wider = "!sealed " + sealed(.init(.namespace, repository: "default", file: "p")).text
    #expect(codes(["p/q/b.yaml": "z: [\(wider)]"]) == [])
    #expect(codes(["s/a.yaml": "x: \(wider)"]) == [.secretMoved])

    let cache = CompileCache()
    #expect(compile(tree(["p/a.yaml": "x: \(value)"]), cache: cache).keySpace?.count == 1)
    let renamed = tree([
      "p/a.yaml": "x: \(value)", "configsync.yaml": "apiVersion: configsync/v1\nname: other",
    ])
    #expect(compile(renamed, cache: cache).diagnostics.map(\.code) == [.secretMoved])
  }

  @Test(arguments: [
    "x: !sealed hunter2", "x: !sealed [hunter2]", "x: {$sealed: TEXT, y: 1}", "x: '!sealed TEXT'",
    "x: TEXT",
    "x: !from hunter2", "x: !from file:../a", "x: !from vault:a/b", "x: {$sealed: 1}",
    "x: !secret \"hunter2\"", "x: !from file:..data/a",
  ]) func aMalformedSecretIsRefusedAndNotQuoted(_ text: String) {
    let text = text.replacing("TEXT", with: sealed().text)
    let findings = compile(tree(["a.yaml": text])).diagnostics
    #expect(findings.map(\.code) == [.secretMalformed])
    #expect(!HumanRenderer(.plain) { _ in Array(text.utf8) }.render(findings).contains("hunter2"))
  }

  @Test func anotherUseOfFromStaysAKey() {
    #expect(
      compile(tree(["a.json": #"{"$from": "ada"}"#])).keySpace?[ConfigPath(key: "/a/$from")]?.value
        == Array("ada".utf8))
  }

  @Test func referencesFollowAChangedSecret() throws {
    let cache = CompileCache()
    let spaces = try [UInt8(0), 1].map { salt in
      let files = [
        "a.yaml": "x: !sealed \(sealed(salt: salt).text)",
        "b.yaml": "url: u:${/a/x}@h\nlist: [1, '${/a/x}']",
      ]
      return try #require(compile(tree(files), cache: cache).keySpace)
    }
    let changes = KeySpaceDiff(from: spaces[0], to: spaces[1]).changes
    #expect(
      changes.map { String(decoding: $0.new?.value ?? [], as: UTF8.self) } == [
        "(sealed)", #"[1,"(sealed)"]"#, "(sealed)",
      ])
  }

  @Test(
    arguments: [
      (#"{"type": "string", "minimum": 1}"#, []), (#"{"type": "integer"}"#, [.schemaType]),
      (#"{"minLength": 9}"#, [.secretUnchecked]), (#"{"not": {"const": "a"}}"#, [.secretUnchecked]),
      (#"{"not": {"type": "string"}}"#, [.schemaMismatch]),
      (#"{"oneOf": [{"pattern": "a"}, {"pattern": "b"}]}"#, [.secretUnchecked]),
      (#"{"if": {"pattern": "a"}, "then": false}"#, [.secretUnchecked]),
      (#"{"if": {"pattern": "a"}, "then": {"type": "null"}, "else": false}"#, [.schemaType]),
    ] as [(String, [DiagnosticCode])]) func aSchemaDecidesWhatItCanWithoutAKey(
      _ rule: String, _ expected: [DiagnosticCode]
    )
  {
    let cache = CompileCache()
    for number in 1...2 {
      let files = [
        ".s.json": #"{"properties": {"x": \#(rule)}}"#,
        "a.yaml": "$schema: .s.json\nx: !sealed \(sealed().text)",
        "b.yaml": "y: \(number)",
      ]
      let compilation = compile(tree(files), cache: cache)
      #expect(compilation.diagnostics.map(\.code) == expected)
      #expect(compilation.deferredChecks.count == (expected == [.secretUnchecked] ? 1 : 0))
    }
  }

  @Test(arguments: ["A=!secret \"x\"", "A=!from file:a\nB=u:${A}"])
  func noMarkIsPublishedFromAnEnvFile(_ text: String) {
    let settings = "apiVersion: configsync/v1\nfiles: [{match: a.env, syntax: env}]"
    #expect(codes(["configsync.yaml": settings, "a.env": text]) == [.secretMalformed])
  }

  @Test(arguments: [
    ("file:p/t", "file:/run/p/t", true), ("file:/run/t", "file:t", true),
    ("file:p/t", "file:s/t", false),
    ("vault:m/a#f", "vault:m/data/a#f", true), ("vault:m/a#f", "vault:m/b#f", false),
    ("vault:m/a#f", "vault:m/a?version=2#f", true),
  ]) func anotherSpellingIsACopy(_ owned: String, _ other: String, _ isCopy: Bool) {
    var files = [
      "configsync.yaml": "apiVersion: configsync/v1\nowners: {/p/: [ada@example.com]}",
      "p/a.yaml": "x: !from \(owned)",
    ]
    let before = tree(files)
    files["s/a.yaml"] = "y: !from \(other)"
    let history = CommitHistory(by: ["eve@example.com"]) { $0 == 1 ? before : nil }
    #expect(
      compile(tree(files), after: history).diagnostics.map(\.code) == (isCopy ? [.ownerDenied] : [])
    )
  }

  @Test(arguments: ["", ", /p/a/: []"]) func onlyAnOwnerCopiesASecret(_ entry: String) {
    var files = [
      "configsync.yaml": "apiVersion: configsync/v1\nowners: {/p/: [ada@example.com]\(entry)}",
      "p/a.yaml": "x: !sealed \(sealed().text)",
    ]
    let before = tree(files)
    files["s/a.yaml"] = "y: is ${/p/a/x}"
    for (author, expected) in [("ada", []), ("eve", [DiagnosticCode.ownerDenied])] {
      let history = CommitHistory(by: ["\(author)@example.com"]) { $0 == 1 ? before : nil }
      #expect(compile(tree(files), after: history).diagnostics.map(\.code) == expected)
    }
  }
}
