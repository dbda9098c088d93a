import ConfigModel
import Testing

@testable import Compiler

/// Returns a tree whose files have their contents as object ids, so that it compiles incrementally.
func treeWithIDs(_ files: [String: String]) -> SourceTree {
  SourceTree(
    files.map { path, text in
      .init(path: path, objectID: text, byteCount: text.utf8.count) { Array(text.utf8) }
    })
}

struct CiphertextTests {
  private static func digits(_ count: Int) -> String {
    String(String(repeating: "q7Lm+0Zx/3Ab", count: count / 12 + 1).prefix(count))
  }

  private static let hex: String = String(repeating: "6134", count: 20)
  private static let jasypt: String = "ENC(\(digits(32)))"
  private static let samples: [(CiphertextFormat, String)] = [
    (.sops, "ENC[AES256_GCM,data:Zm9v,iv:\(digits(44)),tag:\(digits(24)),type:str]"),
    (.sops, "eEVOQ1tBRVMyNTZfR0NNLGRhdGE6\(digits(80))"),
    (.age, "-----BEGIN AGE ENCRYPTED FILE-----\n\(digits(64))\n"),
    (.age, "age-encryption.org/v1\n-> X25519 \(digits(43))\n"),
    (.ansibleVault, "$ANSIBLE_VAULT;1.2;AES256;prod\n\(hex)\n"),
    (.pgp, "-----BEGIN PGP MESSAGE-----\r\nVersion: 2\r\n\r\n\(digits(64))\r\n"),
    (.eyaml, "ENC[PKCS7,\(digits(400))]"), (.ejson, "EJ[1:\(digits(44)):\(digits(32)):Zm9v]"),
    (.dotenvx, "encrypted:B\(digits(135))"), (.spring, "{cipher}\(hex)"),
    (.spring, "{cipher}{key:main}\(hex)"), (.jasypt, jasypt),
    (.vaultTransit, "vault:v12:\(digits(48))"), (.openssl, "U2FsdGVkX1\(digits(34))"),
    (.sealedSecrets, "AgB\(digits(721))"), (.awsKMS, "AQICAH\(digits(200))"),
  ]

  private func codes(_ files: [String: String], settings: String = "") -> [DiagnosticCode] {
    let own: [String: String] = ["configsync.yaml": "apiVersion: configsync/v1\n" + settings]
    return compile(treeWithIDs(files.merging(own) { first, _ in first })).diagnostics.map(\.code)
  }

  @Test(arguments: samples)
  func eachFormatIsRefusedUnlessItIsAllowed(_ format: CiphertextFormat, _ text: String) {
    let json: [String: String] = ["a.json": "{\"x\": \(EditableFile.quoted(text))}"]
    #expect(codes(json) == [.secretCiphertext])
    #expect(codes(json, settings: "encode: document") == [.secretCiphertext])
    #expect(
      codes(["a": "x: \(text)"], settings: "files: [{match: a, encode: raw}]") == [
        .secretCiphertext
      ])
    #expect(codes(json, settings: "allowCiphertext: [\(format.rawValue)]") == [])
    #expect(codes(json, settings: "allowCiphertext: [git-crypt]") == [.secretCiphertext])
  }

  @Test func binaryFormatsAreRecognized() {
    let rest: [UInt8] = Array(repeating: 0xfe, count: 40)
    let samples: [(CiphertextFormat?, [UInt8])] = [
      (.openssl, Array("Salted__".utf8)), (.gitCrypt, Array("\0GITCRYPT\0".utf8)),
      (.pgp, [0x8c, 0x0d, 4, 9, 3]), (.pgp, [0x85, 1, 0x0c, 3, 1, 2, 3, 4, 5, 6, 7, 8, 1]),
      (nil, [0x89] + Array("PNG\r\n".utf8)), (nil, Array("Éclair".utf8)),
    ]
    for (format, start) in samples {
      #expect(CiphertextFormat.first(in: start + rest, besides: []) == format)
    }
  }

  @Test(arguments: [
    "sops writes ENC[AES256_GCM,data:...,iv:...] in place of each value",
    "Paste the block that begins with -----BEGIN PGP MESSAGE----- into the form below, please.",
    "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n\(digits(64))",
    "Files begin with $ANSIBLE_VAULT;1.1;AES256.",
    "Wrap it as ENC(yourEncryptedPassword) or {cipher}VALUE",
    "encrypted:true is the default setting",
    "vault:v1.15.2-enterprise-with-a-long-tag", "Salted__ is the magic of OpenSSL's enc command",
    "urn:vault:vault-prod:123e4567-e89b-12d3-a456-426614174000",
    "AQAAAA\(digits(800))", "MIID\(digits(400))AgB\(digits(800))",
  ]) func proseAndOtherDataPass(_ text: String) {
    #expect(codes(["a.json": "{\"x\": \(EditableFile.quoted(text))}"]) == [])
  }

  @Test func everyRouteIsChecked() {
    let value: String = CiphertextTests.jasypt
    let joined: String = "a: 'ENC('\nb: '${./a}\(value.dropFirst(4))'"
    #expect(codes(["a.yaml": joined]) == [.secretCiphertext])
    #expect(codes(["a.yaml": "l: [[\"\(value)\"]]"]) == [.secretCiphertext])
    #expect(
      codes(["base/a.yaml": "x: \(value)", "p/a.yaml": "y: 1"], settings: "layers: {p: [base]}")
        == [.secretCiphertext])
    #expect(
      codes(
        ["a.yaml": "a: 1\n---\nx: \(value)"], settings: "files: [{match: a.yaml, documents: index}]"
      )
        == [.secretCiphertext])
    let vault: String = "$ANSIBLE_VAULT;1.1;AES256\n\(CiphertextTests.hex)\n"
    #expect(codes(["a.yaml": vault]).contains(.secretCiphertext))
    for syntax in ["properties", "env", "ini", "toml"] {
      let settings: String = "files: [{match: a, syntax: \(syntax)}]"
      #expect(codes(["a": vault], settings: settings).contains(.secretCiphertext))
      #expect(codes(["a": "x=\"\(value)\""], settings: settings).contains(.secretCiphertext))
    }
  }

  @Test func anIncrementalCompilationRefusesItAndKeepsTheKeys() {
    let cache: CompileCache = CompileCache()
    #expect(compile(treeWithIDs(["a.yaml": "x: 1"]), cache: cache).diagnostics == [])
    let tree: SourceTree = treeWithIDs(["a.yaml": "x: \(CiphertextTests.jasypt)"])
    #expect(compile(tree, cache: cache).keySpace == nil)
    // An earlier release may have applied the commit, and drift correction needs its keys.
    #expect(compileValues(tree, cache: cache).keySpace?.count == 1)
  }

  @Test func theSchemaOfTheSettingsListsEveryFormat() {
    let names: String = CiphertextFormat.allCases.map(\.rawValue).joined(separator: ", ")
    let settings: String = "apiVersion: configsync/v1\nallowCiphertext: [\(names)]"
    #expect(
      codes([
        ".s.json": ConfigurationSchema.configuration, "a.yaml": "$schema: .s.json\n" + settings,
      ]) == [])
    #expect(codes([:], settings: "allowCiphertext: [rot13]") == [.configInvalid])
  }
}
