import ConfigModel
import TestSupport
import Testing

@testable import Compiler

struct SpringIdentityTests {
  private func tree(low: String, high: String, settings: String = "", schema: String = "{}")
    -> SourceTree
  {
    treeWithIDs([
      "configsync.yaml":
        "apiVersion: configsync/v1\ncompose: [{key: s, merge: spring, files: [low.yml, high.yml]}]\nfiles: [{match: s.yaml, schema: s.json}]\n"
        + settings,
      "low.yml": low, "high.yml": high, "s.json": schema,
    ])
  }

  /// Returns the keys, and then the codes of all warnings and errors.
  private func summary(of compilation: Compilation) -> String {
    let keys: [String] =
      compilation.keySpace?.items.map {
        "\($0.key.text.dropFirst(3))=\(String(decoding: $0.value.value, as: UTF8.self))"
      } ?? []
    return (keys + compilation.diagnostics.filter { $0.severity != .note }.map(\.code.rawValue))
      .joined(separator: " ")
  }

  @Test(arguments: [
    ("max-size: 1", "MAX_SIZE: 2", "max-size=2"),
    ("http-client2: 1", "HTTPClient-2: 2", "http-client2=2"),
    ("my-app: {a: 1, b: 1}", "{myApp.a: 2, myApp.c: 2}", "my-app/a=2 my-app/b=1 my-app/c=2"),
    ("{myApp.a: 1, my-app.b: 1}", "my-app.a: 2", "my-app/a=2 my-app/b=1"),
    ("db-1-11: 1", "db-11-1: 2", "db-1-11=1 db-11-1=2"),
    ("a-b: 1", "ab: 2", "ab=2 key.respelled"),
    ("a-b: {c: 1, d: 1}", "ab.c: 2", "a-b/d=1 ab/c=2 key.respelled"),
    ("a-b: 1", "{ab: 2, a-b: 1}", "a-b=1 ab=2"),
    ("log.order.x: 1", "log.Order: 2", "log/Order=2 log/order/x=1"),
    ("m: {'[a-b]': 1}", "m[ab]: 2", "m[a-b]=1 m[ab]=2"),
    ("my-list[0].a: 1\nmy-list[1].a: 1", "myList[0].b: 2", "my-list[0]/b=2"),
    ("l[0]: 1", "l: [2]", "l=[2]"),
    ("a.b.c.d: 1", "a.b: 2", "a/b=2 a/b.c.d=1"),
    ("{a.b: 1, c: 1}", "{a: null, c: null}", "a/b=1 c="), ("c: 1", "c:", "c= value.type"),
    ("a: {.b: 1}", "a..b: 2", "a..b=2"),
    ("max-size: 1", "{maxSize: 2, r: '${./maxSize}'}", "max-size=2 r=2"),
  ])
  func anOverride(low: String, high: String, expected: String) {
    #expect(summary(of: compileValues(tree(low: low, high: high))) == expected)
  }

  @Test(arguments: [
    ("api-key: SEALED", "apiKey: x"), ("api-key: SEALED", "apikey: x"),
    ("users:\n- api-key: SEALED", "users[0].apiKey: x"), ("db.key: SEALED", "{db: 1, db.key: x}"),
  ])
  func noSpellingDeclassifiesASecret(secret: String, plain: String) {
    let low: String = secret.replacing("SEALED", with: "!sealed " + sealed().text)
    let history = CommitHistory(by: ["a@b"]) { $0 == 1 ? tree(low: low, high: "") : nil }
    for new in [tree(low: low, high: plain), tree(low: plain, high: "")] {
      #expect(summary(of: compile(new, after: history)) == "secret.declassified")
    }
  }

  @Test(arguments: [
    "my-pool.max-size: 9", "myPool.maxSize: 9", "{my-pool.max-size: 1, myPool.maxSize: 9}",
  ])
  func noSpellingEscapesASchema(high: String) {
    let schema: String =
      #"{"properties": {"my-pool": {"allOf": [{"properties": {"max-size": {"maximum": 5}}}]}}}"#
    #expect(summary(of: compileValues(tree(low: "", high: high, schema: schema))) == "schema.range")
  }

  @Test func sealingFindsAPropertyInAnySpelling() throws {
    let file = try EditableFile(
      "low.yml", bytes: Array("db.apiKey: old".utf8),
      settings: #require(readSettings(tree(low: "", high: ""))))
    #expect(file.keys(named: "db/api-key") == ["db.apiKey"])
  }

  @Test func aNewDefaultThatRenamesAKeyIsReported() {
    let history = CommitHistory(by: ["a@b"]) { $0 == 1 ? tree(low: "", high: "maxSize: 1") : nil }
    #expect(
      summary(of: compile(tree(low: "max-size: 9", high: "maxSize: 1"), after: history))
        == "max-size=1 key.respelled")
  }

  @Test func aPropertyIsExplainedInAnySpelling() {
    let tree: SourceTree = tree(low: "max-size: 9", high: "maxSize: 1")
    let found: Explanation? = explain(ConfigPath(key: "/s/maxSize"), in: tree, compileValues(tree))
      .first
    #expect(
      found?.key.text == "/s/max-size" && found?.steps.map(\.verdict) == [.wins, .overridden])
  }

  @Test(arguments: ["/s/: [dev@b]", "/s/: []", "/s/rateLimit/: []"])
  func noSpellingEscapesAnOwner(entry: String) {
    let owners: String = "owners: {\(entry), /s/rate-limit/: [sre@b]}"
    for (author, expected) in [("dev@b", "owner.denied"), ("sre@b", "a=1 rateLimit/burst=9")] {
      let history = CommitHistory(by: [author]) {
        $0 == 1 ? tree(low: "a: 1", high: "", settings: owners) : nil
      }
      #expect(
        summary(
          of: compile(
            tree(low: "a: 1", high: "rateLimit.burst: 9", settings: owners), after: history))
          == expected)
    }
  }

  @Test func environmentsAreComparedByIdentity() throws {
    let compilation: Compilation = compileValues(
      tree(low: "qa: {max-size: 1, a-b: 1}", high: "prod: {maxSize: 2, aB: 1}"))
    let diff = KeySpaceDiff(
      from: ConfigPath(key: "/s/qa"), to: ConfigPath(key: "/s/prod"),
      in: try #require(compilation.keySpace), settings: compilation.settings)
    #expect(diff.changes.map { "\($0.key) \($0.kind)" } == ["/s/prod/maxSize changed"])
  }
}
