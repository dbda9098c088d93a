import ConfigModel
import Testing
import TextCoding

@testable import Compiler

/// Secrets stay out of plaintext files, and out of the files that other tools read.
struct UnsealedSecretTests {
  private static let compose: String = """
    compose:
      - key: "{env}"
        merge: helm
        files: [values.yaml, "values-{env}.yaml", "secrets/{env}.yaml"]
        secrets: "secrets/{env}.yaml"
    """

  private static func pem(_ label: String, _ body: String = "Tm90QVJlYWxLZXk=") -> String {
    "-----BEGIN \(label)-----\n\(body)\n-----END \(label)-----\n"
  }

  @Test(arguments: [
    ("postgres://shop:hunter2@db/shop", true), ("redis://:hunter2@cache:6379", true),
    ("see amqp://a:p%40ss@mq, or ask", true), ("jdbc:mysql://db/shop?user=a&password=b", true),
    ("https://${USER}:hunter2@git", true), (pem("PRIVATE KEY"), true),
    (pem("OPENSSH PRIVATE KEY").replacing("\n", with: "\\n"), true),
    (Base64.padded.encode(pem("RSA PRIVATE KEY").utf8), true),
    ("AGE-SECRET-KEY-1" + String(repeating: "Q", count: 58), true),
    ("shop:hunter2@tcp(db:3306)/shop", true), ("shop:${PASS}@tcp(db:3306)/shop", false),
    ("shop@tcp(db:3306)/shop", false), ("postgres://shop:Xy[9kq@db", true),
    ("postgres://shop:a;b@db", true),
    ("jdbc:sqlserver://db:1433;user=shop@db;encrypt=true", false),
    ("postgres://shop@db:5432/shop", false), ("https://host:8443/a@b", false),
    ("postgres://shop:${./password}@db", false), ("postgres://${USER:shop}:${PASS:x}@db", false),
    ("postgres://shop:$PASSWORD@db", false), ("postgres://shop:{{ .password }}@db", false),
    ("postgres://shop:<password>@db", false), ("postgres://shop:***@db", false),
    ("postgres://shop:%s@db", false), ("postgres://shop:@db", false),
    ("jdbc:mysql://db/shop?password=${PASS}", false), ("oci://registry:5000/a@sha256:0", false),
    (pem("CERTIFICATE"), false), (pem("PUBLIC KEY"), false), (pem("PRIVATE KEY", "..."), false),
    (pem("ENCRYPTED PRIVATE KEY"), false),
    (pem("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED"), false),
  ])
  func onlyALiteralSecretCounts(text: String, isSecret: Bool) {
    #expect(UnsealedSecrets.areIn(Array(text.utf8)) == isSecret)
  }

  @Test func nothingQuotesThePassword() {
    let old: SourceTree = configuredTree(settings: "", files: ["a.yaml": "zip: 1"])
    let new: SourceTree = configuredTree(
      settings: "", files: ["a.yaml": "zip: 01\nurl: redis://:hunter2@cache"])
    let found: [Diagnostic] = compile(new, after: CommitHistory(by: []) { $0 == 1 ? old : nil })
      .diagnostics
    #expect(found.summary == "error number.leading-zero, error secret.unsealed")
    let text: String = HumanRenderer(.plain) { try? new.file(at: $0)?.bytes() }.render(found)
    #expect(!(text + "\(found)").contains("hunter2"))
  }

  @Test(
    arguments: [
      ("prod/db/url", "redis://:hunter2@cache", true), ("prod/db/password", "hunter2", true),
      ("prod/db/user", "hunter2", false),
    ], ["", "encode: document"])
  func anEditRefusesPlaintextUnlessItIsAllowed(
    edit: (key: String, value: String, isRefused: Bool), settings: String
  ) throws {
    let tree: SourceTree = configuredTree(
      settings: settings,
      files: ["qa/db.yaml": "{user: a, password: !from 'file:a'}", "prod/db.yaml": "user: a"])
    var request = KeyRequest(assignments: [.init(key: edit.key, value: .text(edit.value))])
    request.allowsNewKeys = true
    let result = Result { try KeyEdit(request, in: tree, cache: CompileCache()) }
    if case .failure(let problem) = result {
      #expect(edit.isRefused && !"\(problem)".contains("hunter2"))
    } else {
      #expect(!edit.isRefused)
    }
    request.allowsPlaintext = true
    let allowed = try KeyEdit(request, in: tree, cache: CompileCache())
    #expect(allowed.message(with: EditMessage()).contains(Waiver.plaintext.tag))
  }

  @Test(arguments: [
    ("prod/tag", false, "values-prod.yaml"), ("prod/size", false, "values-prod.yaml"),
    ("prod/new", false, "values-prod.yaml"), ("prod/new", true, "secrets/prod.yaml"),
    ("prod/tag", true, "secrets/prod.yaml"), ("prod/old", true, "values-prod.yaml"),
    ("qa/new", true, "secrets/qa.yaml"),
  ])
  func onlyNewSecretsGoToTheirLayer(key: String, isSecret: Bool, file: String) throws {
    let tree: SourceTree = configuredTree(
      settings: Self.compose,
      files: [
        "values.yaml": "size: 1\n", "values-prod.yaml": "tag: a\nold: !from 'file:a'\n",
        "values-qa.yaml": "tag: a\n", "secrets/prod.yaml": "token: !from 'file:b'\n",
      ])
    var request = KeyRequest(assignments: [.init(key: key, value: isSecret ? .secret : .text("2"))])
    request.allowsNewKeys = true
    let edit = try KeyEdit(request, in: tree, cache: CompileCache()) { file, path, _, _ in
      #expect((file.otherReader == nil) == file.path.hasPrefix("secrets/"))
      return SealedValue(
        .string, file.binding(.value, at: path),
        [.init(keyID: 1, wrappedKey: Array(repeating: 0, count: 80))]
      ) { _ in Array(repeating: 0, count: 48) }
    }
    #expect(edit.files == [file])
    #expect(
      edit.warnings.contains { $0.contains("stays in plaintext") }
        == (isSecret && key == "prod/tag"))
  }

  @Test func theLayerForSecretsMustBeOneOfTheFiles() {
    let settings: String = Self.compose.replacing("secrets: \"secrets", with: "secrets: \"vault")
    #expect(
      reviewedDiagnostics(of: configuredTree(settings: settings, files: [:])).summary
        == "error config.invalid")
  }
}
