import ConfigModel
import Testing

@testable import Compiler

struct LostLayerTests {
  private static let settings: String = """
    layers: {prod: [base]}
    compose: [{key: "{env}", files: [values.yaml, "values-{env}.yaml", "values-{env}.json"], for: [{env: qa}]}]
    """
  private static let files: [String: String] = [
    "values.yaml": "{a: 1, b: 1}", "values-qa.yaml": "a: 2", "base/x.yaml": "c: 1",
    "prod/x.yaml": "c: 2",
  ]

  @Test(
    arguments: [
      (["values-qa.yaml": nil], .layerRemoved), (["values-qa.yaml": "# a: 2"], .fileEmpty),
      (["values-qa.yaml": nil, "values.yaml": "{a: 1, b: 2}"], .layerRemoved),
      (["prod/x.yaml": nil], .layerRemoved),
      (["values.yaml": ""], .fileEmpty), (["prod/x.yaml": ""], .fileEmpty),
      (["values-qa.yaml": "{}"], nil),
      (["values-qa.yaml": nil, "values.yaml": "{a: 2, b: 3}"], nil),
      (["values-qa.yaml": "b: 2"], nil),
      (["values-qa.yaml": nil, "values-qa.json": #"{"a": 3}"#], nil),
      (["values-qa.yaml": nil, "values.yaml": "b: 1"], nil),
      (["prod/x.yaml": nil, "base/x.yaml": "d: 1"], nil),
    ] as [([String: String?], DiagnosticCode?)])
  func aWaiverIsNeededIfValuesChange(edits: [String: String?], code: DiagnosticCode?) {
    #expect(
      diagnostics(from: Self.files, editing: edits, under: Self.settings).summary == code.map {
        "error \($0.rawValue)"
      } ?? "")
    #expect(
      diagnostics(from: Self.files, editing: edits, under: Self.settings, waivers: [.prune]).summary
        == "")
  }

  @Test(arguments: [
    ("a.yaml", "k: 1", ""), ("a.yaml", "k: 1", "# k: 1\n"), ("a.yaml", "k: 1", "null\n"),
    ("a.yaml", "k: 1", "---\n"),
    ("a.json", #"{"k": 1}"#, ""), ("a.json", #"{"k": 1}"#, "null"), ("a.json", #"{"k": 1}"#, "{}"),
    ("a.toml", "k = 1", "# k = 1"), ("a.env", "K=1", ""), ("a.properties", "k=1", "\n"),
    ("a.conf", "listen 80;", ""),
    ("a.conf", "listen 80;", "\r\n"), ("a.jsonnet", "{k: 1}", "{}"),
  ])
  func anEmptiedFileNeedsEitherWaiver(path: String, old: String, new: String) {
    let settings = """
      files: [{match: '*.conf', encode: raw}, {match: '*.env', syntax: env}, {match: '*.properties', syntax: properties}]
      """
    for waivers in [[], [.plaintext], [.prune], [.ambiguous]] as [Set<Waiver>] {
      let found = diagnostics(
        from: [path: old, "b.yaml": "k: 1"], editing: [path: new], under: settings, waivers: waivers
      )
      #expect(
        found.filter { $0.severity == .error }.map(\.code)
          == (waivers.isSubset(of: [.plaintext]) ? [.fileEmpty] : []))
    }
  }

  @Test(arguments: [
    (["api/values.yaml", "api/qa.yaml", "api/prod.yaml"], ""),
    (["api/qa.yaml"], "error layer.removed"),
    (["api/qa.yaml", "api/prod.yaml"], "error layer.removed, error layer.removed"),
  ])
  func aServiceIsRetiredWithAllItsFiles(deleted: [String], expected: String) {
    let names = ["api", "web"].flatMap { service in
      ["values", "qa", "prod"].map { "\(service)/\($0).yaml" }
    }
    let found = diagnostics(
      from: Dictionary(uniqueKeysWithValues: (names + ["all.yaml"]).map { ($0, "from: " + $0) }),
      editing: Dictionary(uniqueKeysWithValues: deleted.map { ($0, nil) }),
      under:
        "compose: [{key: '{env}/{app}', files: [all.yaml, '{app}/values.yaml', '{app}/{env}.yaml']}]"
    )
    #expect(found.summary == expected)
  }

  @Test(arguments: [
    settings + "\nfiles: [{match: '*-qa.yaml', ignore: true}]",
    settings.replacing("values-{env}.yaml", with: "values_{env}.yaml"),
  ])
  func theSettingsCanLoseALayerToo(settings: String) {
    let old: SourceTree = configuredTree(settings: Self.settings, files: Self.files)
    let history = CommitHistory(by: ["a@b"]) { $0 == 1 ? old : nil }
    let found: [Diagnostic] = compile(
      configuredTree(settings: settings, files: Self.files), after: history
    ).diagnostics
    #expect(found.filter { $0.severity == .error }.map(\.code) == [.layerRemoved])
  }

  @Test(arguments: [("", "error file.empty"), ("a: 3", "")])
  func aLinkedLayerIsLostWithTheContentOfItsTarget(text: String, expected: String) {
    let target: String = "../shared/qa.txt"
    let link = SourceTree.File(
      path: "env/qa.yaml", kind: .symlink, objectID: "link", byteCount: target.utf8.count
    ) { Array(target.utf8) }
    func tree(with text: String) -> SourceTree {
      configuredTree(
        settings: """
          compose: [{key: qa, files: [env/base.yaml, env/qa.yaml]}]
          files: [{match: 'shared/**', ignore: true}]
          """, files: ["env/base.yaml": "a: 1", "shared/qa.txt": text]
      ).applying([(link.path, link)])
    }
    let old: SourceTree = tree(with: "a: 2")
    let history = CommitHistory(by: ["a@b"]) { $0 == 1 ? old : nil }
    #expect(compile(tree(with: text), after: history).diagnostics.summary == expected)
  }

  @Test func eachFurtherInterpolationIsAnAddedWarning() {
    let trees: [SourceTree] = ["a: '%{x}'", "a: '%{x}'\nb: '%{y}'"].map {
      configuredTree(
        settings: "compose: [{key: a, merge: hiera, files: [a.yaml]}]", files: ["a.yaml": $0])
    }
    let added: [Diagnostic] = StandingWarnings(in: [trees[0]], cache: CompileCache()).added(
      among: compileValues(trees[1]).diagnostics, in: trees[1])
    #expect(added.map(\.span.start.line) == [2])
  }

  @Test func historyBeginsWithTheSettings() {
    let history = CommitHistory(by: ["a@b"]) { _ in treeWithIDs(["template.yaml": "{{ if }}: ["]) }
    #expect(
      compile(
        configuredTree(settings: "prune: {maxDeletes: 1}", files: ["a.yaml": "v: 1"]),
        after: history
      ).diagnostics == [])
  }

  @Test(arguments: [
    ("helm", "82e4610", KeySpace.Item.Form.text), ("helm", "04e7315", .text),
    ("helm", "1e3", .json),
    ("hiera", "1e3", .text), ("hiera", "1.5e3", .text), ("hiera", "1.5e+3", .json),
  ])
  func anExponentIsReadAsTheToolReadsIt(tool: String, text: String, form: KeySpace.Item.Form) {
    let tree: SourceTree = configuredTree(
      settings: "compose: [{key: a, merge: \(tool), files: [a.yaml]}]",
      files: ["a.yaml": "v: " + text])
    let item: KeySpace.Item? = compileValues(tree).keySpace?[ConfigPath(key: "/a/v")]
    #expect(item?.form == form && item?.value == Array(text.utf8))
  }

  @Test func aLinkedLayerFollowsItsTarget() {
    let cache = CompileCache()
    let settings: String =
      "compose: [{key: '{env}', files: ['env/{env}.yaml']}]\nfiles: [{match: '**', ignore: true}]"
    let target: String = "../shared.yaml"
    let link = SourceTree.File(
      path: "env/qa.yaml", kind: .symlink, objectID: "link", byteCount: target.utf8.count
    ) { Array(target.utf8) }
    for (text, expected) in [
      ("v: 1", "1"), ("v: 2", "2"), ("v: !from vault:a/b#c", nil), (nil, nil),
    ] {
      let files: [String: String] = text.map { ["shared.yaml": $0] } ?? [:]
      let result: Compilation = compileValues(
        configuredTree(settings: settings, files: files).applying([(link.path, link)]), cache: cache
      )
      #expect(result.keySpace?[ConfigPath(key: "/qa/v")]?.value == expected.map { Array($0.utf8) })
      #expect(result.diagnostics.summary == (expected == nil ? "error file.symlink" : ""))
    }
  }
}
