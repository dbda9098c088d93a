import ConfigModel
import JSONSchema
import Testing

@testable import Compiler

/// Tests of SOPS files without a key. `Secrets/sops-forms.sh` decrypts files of the real sops.
struct SOPSTests {
  private static let encrypted: String = "ENC[AES256_GCM,data:Zm9v,iv:YmFy,tag:YmF6,type:str]"

  private func yaml(_ body: String, rule: String = "", recipient: String = "age1qqqq") -> String {
    """
    \(body.replacing("CIPHER", with: SOPSTests.encrypted))
    sops:
      age: [{recipient: \(recipient), enc: armored}]
      lastmodified: "2026-01-01T00:00:00Z"
      mac: \(SOPSTests.encrypted)
      \(rule)
    """
  }

  private func diagnostics(_ text: String) -> [Diagnostic] {
    compile(treeWithIDs(["a.yaml": text])).diagnostics
  }

  @Test(
    arguments: [
      ("", "a: CIPHER\nb: hunter2\nc_unencrypted: {d: 1}\ne: ''\nf: [null, true]", [2, 5]),
      ("unencrypted_suffix: _open", "a_open: 1\nb_unencrypted: hunter2", [2]),
      ("encrypted_suffix: _enc", "a: 1\nb_enc:\n  c: [hunter2]", [3]),
      ("unencrypted_regex: ^(host|port)$", "host: a\nhostname: hunter2", [2]),
      ("encrypted_regex: (?i)^pass", "PassWord: hunter2\nbypass: 1", [1]),
      ("encrypted_regex: ^data$\n  mac_only_encrypted: true", "data: {a: hunter2}\nb: 1", [1]),
      (
        "encrypted_comment_regex: '^ enc$'",
        "# enc\na: hunter2\nb: 1\nc: hunter2 # enc\nd:\n  e: 1\n  # enc\nf: 1\ng:\n  # enc\n  - hunter2\n  - 1",
        [2, 4, 11]
      ),
      ("encrypted_comment_regex: enc", "a: |\n  # enc\nb: 'x # enc'\nc: | # enc\n  hunter2", [4]),
      ("unencrypted_comment_regex: open", "# open\n\na:\n  b: 1\nc: hunter2\nd: 1 # open", [5]),
    ] as [(String, String, [Int])])
  func plaintextIsRefusedWhereTheRuleEncrypts(_ rule: String, _ body: String, _ lines: [Int]) {
    let text: String = yaml(body, rule: rule)
    let found: [Diagnostic] = diagnostics(text)
    #expect(found.filter { $0.code == .secretPlaintext }.map(\.span.start.line) == lines)
    #expect(found.allSatisfy { $0.severity == .error })
    #expect(!HumanRenderer(.plain) { _ in Array(text.utf8) }.render(found).contains("hunter2"))
    // An earlier release may have applied the commit.
    #expect(compileValues(treeWithIDs(["a.yaml": text])).keySpace != nil)
  }

  @Test(arguments: ["b: \"hunter2", "b: *hunter2", "b: !hunter2", "b: @hunter2", "hunter2"])
  func aMalformedLineIsNotQuoted(_ line: String) {
    let text: String = yaml("a: CIPHER\n" + line)
    let found: [Diagnostic] = diagnostics(text)
    #expect(found.hasErrors)
    #expect(!HumanRenderer(.plain) { _ in Array(text.utf8) }.render(found).contains("hunter2"))
  }

  @Test func anUnsupportedExpressionIsAWarning() {
    let found: [Diagnostic] = diagnostics(yaml("a: 1", rule: #"encrypted_regex: \Qa\E"#))
    #expect(found.map(\.severity) == [.warning])
  }

  @Test(arguments: [
    ("^(?i:pass)_[a-c]$", "PASS_b", "PASS_B"), (#"(?i)\A[a-c_-]+\z"#, "A-_c", "d"),
    (#"^(?P<n>[[:digit:]]+)\-\_$"#, "12-_", "1a-_"), (#"^[\w-.]+\x41$"#, "a-.A", "a-.B"),
  ]) func expressionsHaveTheSyntaxOfGo(_ expression: String, _ match: String, _ other: String)
    throws
  {
    let pattern: GoPattern = try #require(GoPattern(expression))
    var steps: Int = 10_000
    #expect([match, other].map { pattern.isFound(in: $0, steps: &steps) } == [true, false])
  }

  @Test(arguments: [
    ("ssh-ed25519 AAAA1", "SSH keys"), ("age1yubikey1qqqq", "age plugins"), ("age1pq1qqqq", ""),
  ]) func recipientsThatNeverOpenAreRefused(_ recipient: String, _ kind: String) {
    let found: [Diagnostic] = diagnostics(yaml("a: CIPHER", recipient: recipient))
    #expect(found.map { $0.message.contains(kind) } == (kind.isEmpty ? [] : [true]))
  }

  @Test func mergedValuesKeepTheirWrittenPaths() throws {
    let text: String = yaml(
      "a:\n  !!merge <<: [{x: 'CIPHER', y: 'CIPHER'}, {x: 'CIPHER'}]\n  y: CIPHER")
    let keys: KeySpace = try #require(compile(treeWithIDs(["a.yaml": text])).keySpace)
    let paths: [String?] = keys.items.map { _, item in
      guard case .sops(let file, let leaf)? = item.secret?.value.secrets.first?.secret,
        file.leaves.count == 4
      else { return nil }
      return "\(leaf) \(file.leaves[leaf].associatedText ?? "")"
    }
    #expect(paths == ["0 a:<<:x:", "3 a:y:"])
  }

  @Test func theMergeTagWorksInAnyYAML() {
    let text: String = "a: &a {x: 1}\nb: {!!merge <<: *a, y: !!merge <<}"
    let keys: KeySpace? = compile(treeWithIDs(["a.yaml": text])).keySpace
    #expect(keys?.items.map(\.key.text) == ["/a/a/x", "/a/b/x", "/a/b/y"])
    #expect(diagnostics("!!merge other: 1").map(\.code) == [.yamlTag])
  }

  @Test func tripleQuotesSpanLinesOnlyInSOPSFiles() {
    let text: String = """
      [s]
      a_unencrypted = \"""one
      [two]"\"\"\"
      [sops]
      age__list_0__map_enc = \"""-----BEGIN
      -----END
      \"""
      lastmodified = now
      mac = \(SOPSTests.encrypted)
      """
    let settings: String = "apiVersion: configsync/v1\nfiles: [{match: a, syntax: ini}]"
    let keys: KeySpace? = compile(treeWithIDs(["configsync.yaml": settings, "a": text])).keySpace
    #expect(keys?.items.map(\.value.value) == [Array("one\n[two]\"".utf8)])
    let plain: String = String(text.prefix { $0 != "w" })
    #expect(compile(treeWithIDs(["configsync.yaml": settings, "a": plain])).keySpace == nil)
  }

  @Test func aSearchFindsOverlappingSecrets() {
    let search: PlaintextSearch = PlaintextSearch(
      for: ["abc", "abcd", "bcx", "zz"].map { Plaintext($0.utf8) })
    #expect(search.firstOffsets(in: Array("_abcx abcd".utf8)).values.sorted() == [1, 2, 6])
  }
}
