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
      (["values-qa.yaml": nil], true), (["values-qa.yaml": "# a: 2"], true),
      (["values-qa.yaml": "{}"], true),
      (["values-qa.yaml": nil, "values.yaml": "{a: 1, b: 2}"], true), (["prod/x.yaml": nil], true),
      (["values.yaml": ""], true), (["prod/x.yaml": ""], true),
      (["values-qa.yaml": nil, "values.yaml": "{a: 2, b: 3}"], false),
      (["values-qa.yaml": "b: 2"], false),
      (["values-qa.yaml": nil, "values-qa.json": #"{"a": 3}"#], false),
    ] as [([String: String?], Bool)])
  func consentIsNeededIfValuesChange(edits: [String: String?], needsConsent: Bool) {
    let old: SourceTree = configuredTree(settings: Self.settings, files: Self.files)
    var files: [String: String] = Self.files
    for (path, text) in edits { files[path] = text }
    for allowsPrune in [false, true] {
      let history = CommitHistory(by: ["a@b"], waivers: allowsPrune ? [.prune] : []) {
        $0 == 1 ? old : nil
      }
      #expect(
        compile(configuredTree(settings: Self.settings, files: files), after: history).diagnostics
          .summary
          == (needsConsent && !allowsPrune ? "error layer.removed" : ""))
    }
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

  @Test(arguments: [("", "error layer.removed"), ("a: 3", "")])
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
