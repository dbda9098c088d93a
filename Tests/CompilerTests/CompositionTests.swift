import ConfigModel
import TestSupport
import Testing

@testable import Compiler

struct CompositionTests {
  private static let helm: String =
    #"compose: [{key: "{env}/{app}", merge: helm, files: ["{app}/values.yaml", "{app}/values-{env}.yaml"]}]"#
  private static let spring: String = """
    compose:
      - key: "{profile}/{service}"
        merge: spring
        files: [application.yml, "{service}.yml", "application-{profile}.yml", "{service}-{profile}.properties"]
        for: [{profile: [default, prod]}]
    """

  private func tree(_ settings: String, _ files: [String: String]) -> SourceTree {
    treeWithIDs(files.merging(["configsync.yaml": "apiVersion: configsync/v1\n" + settings]) { $1 })
  }

  private func lines(_ compilation: Compilation) -> [String] {
    (compilation.keySpace?.items.map {
      "\($0.key)=\(String(decoding: $0.value.value, as: UTF8.self))"
    } ?? []) + compilation.diagnostics.map(\.code.rawValue)
  }

  @Test(arguments: [
    ("{a: 1, b: {c: 1}}", "b: {d: '1.0'}", #"{"a":1,"b":{"c":1,"d":"1.0"}}"#),
    ("{a: {b: 1}, c: null}", "{a: {b: null}, d: null}", #"{"a":{},"d":null}"#),
    (
      "a: [1, x]", "a: [yes, 'yes', n, 0755, 1_000, 0.5]", #"{"a":[true,"yes",false,493,1000,0.5]}"#
    ),
    ("", "{a: 0, <<: {a: 1, b: 1}, <<: {b: 2}}", #"{"a":1,"b":2}"#),
  ])
  func valuesAreThoseOfHelm(defaults: String, overrides: String, expected: String) {
    let files: [String: String] = ["api/values.yaml": defaults, "api/values-qa.yaml": overrides]
    #expect(
      lines(compileValues(tree(Self.helm + "\nencode: document", files))) == ["/qa/api=" + expected]
    )
  }

  @Test func springsPrecedenceHoldsAcrossSpellings() {
    let files: [String: String] = [
      "application.yml":
        "a: {b: 1, max-size: 1}\nl: [1, 2]\n---\nspring.profiles: '!default & prod'\na.c: 2",
      "my-api.yml": "a.b: 3", "application-prod.yml": "a: {b: 4}",
      "my-api-prod.properties": "a.maxSize=5\nl[0]=6",
    ]
    #expect(
      lines(compileValues(tree(Self.spring, files))) == [
        "/default/my-api/a/b=3", "/default/my-api/a/max-size=1", "/default/my-api/l=[1,2]",
        "/prod/my-api/a/b=4", "/prod/my-api/a/c=2", "/prod/my-api/a/max-size=5",
        "/prod/my-api/l[0]=6", "key.respelled",
      ])
  }

  @Test func hieraTakesTheFirstValueFound() {
    let settings: String =
      #"compose: [{key: "{node}", merge: hiera, files: [all.yaml, "{site}/site.yaml", "nodes/{node}.yaml"], for: [{node: a, site: eu}, {}]}]"#
    let tree: SourceTree = tree(
      settings,
      ["all.yaml": "m: {p: 1}", "eu/site.yaml": "m: {q: 2}", "nodes/b.yaml": "h: '%{fqdn}'"])
    let compilation: Compilation = compileValues(tree)
    #expect(lines(compilation) == ["/a/m/q=2", "/b/h=%{fqdn}", "/b/m/p=1", "compose.unsupported"])
    #expect(
      explain(ConfigPath(key: "/a/m/p"), in: tree, compilation).first?.steps.map(\.verdict) == [
        .removes, .overridden,
      ])
  }

  @Test func schemasReferencesAndSecretsSeeTheMergedDocument() {
    let settings: String =
      Self.helm + "\nfiles: [{match: 'qa/*.yaml', schema: s.json}, {match: '**', ignore: true}]"
    var files: [String: String] = [
      "api/values.yaml": "{a: 1, b: '${./a}'}",
      "api/values-qa.yaml": "a: 2\nc: !sealed " + sealed().text,
      "s.json": #"{"properties": {"b": {"maximum": 2}}}"#, "api/templates/pod.yaml": "{{",
    ]
    #expect(
      lines(compileValues(tree(settings, files))) == [
        "/qa/api/a=2", "/qa/api/b=2", "/qa/api/c=(sealed)",
      ])
    files["api/values-qa.yaml"] = "a: 3"
    #expect(compileValues(tree(settings, files)).keySpace == nil)
  }

  @Test(arguments: [
    "{key: a, files: [missing.yaml]}", "{key: '{x}', files: [a.yaml]}",
    "{key: a, files: ['../a.yaml']}", "{key: a, files: ['*.yaml']}",
    "{key: a, files: ['{x}.yaml'], for: [{x: [a, b]}]}", "{key: '{x', files: [a.yaml]}",
    "{key: a, files: [a.yaml], merge: deep}",
  ])
  func aMistakenEntryIsAnError(entry: String) {
    #expect(
      lines(compileValues(tree("compose: [\(entry)]", ["a.yaml": "v: 1"]))) == ["config.invalid"])
  }

  @Test func aDocumentThatGoesWithItsOverridesIsReported() {
    let defaults: [String: String] = ["api/values.yaml": "a: 1", "other.yaml": "b: 1"]
    func removal(under settings: String, keeping files: [String: String], allowsPrune: Bool = false)
      -> [String]
    {
      let old: SourceTree = tree(settings, defaults.merging(["api/values-qa.yaml": "a: 2"]) { $1 })
      return lines(
        compile(
          tree(settings, files),
          after: CommitHistory(by: ["a@b"], waivers: allowsPrune ? [.prune] : []) {
            $0 == 1 ? old : nil
          }))
    }
    #expect(removal(under: Self.helm, keeping: defaults) == ["layer.removed"])
    #expect(removal(under: Self.helm, keeping: defaults, allowsPrune: true) == ["/other/b=1"])
    #expect(removal(under: Self.helm, keeping: ["other.yaml": "b: 1"]) == ["/other/b=1"])
    let listed: String = Self.helm.dropLast(2) + ", for: [{env: qa}]}]"
    #expect(removal(under: listed, keeping: defaults) == ["layer.removed"])
  }

  @Test func onlyALiteralDotMatchesAHiddenLayer() {
    let settings: String =
      "compose: [{key: '{env}/{app}', files: ['{app}/.env', '{app}/.env.{env}']}]"
    let files: [String: String] = [
      "api/.env": "A=1\nB=1", "api/.env.qa": "B=2", ".old/.env.qa": "C=3",
    ]
    #expect(lines(compileValues(tree(settings, files))) == ["/qa/api/A=1", "/qa/api/B=2"])
  }

  @Test(arguments: [
    ("{}", "key.misspelled"),
    (
      #"{"properties": {"size": {}}, "additionalProperties": false}"#,
      DiagnosticCode.schemaUnknownKey.rawValue
    ),
  ])
  func aTypoIsReportedOnceWithAnySchema(schema: String, expected: String) {
    let files: [String: String] = [
      "api/values.yaml": "size: 1", "api/values-qa.yaml": "szie: 2", "s.json": schema,
    ]
    let found: [Diagnostic] = reviewedDiagnostics(
      of: tree(Self.helm + "\nfiles: [{match: 'qa/*', schema: s.json}]", files))
    #expect(found.map(\.code.rawValue) == [expected])
  }

  /// `-` sorts before `/`, so other keys lie between a value and the keys that conflict with it.
  @Test func conflictsAreFoundAcrossTheThreadsOfTheMerge() {
    let many: String = (0..<300).map { "k\($0): 1\n" }.joined()
    let files: [String: String] = [
      "a.yaml": "1", "a-b.yaml": many, "a/c.yaml": "2", "d.yaml": many, "d/k99.yaml": "3",
    ]
    #expect(
      compileValues(tree("", files)).diagnostics.map(\.code) == [.keyValueAndFolder, .keyConflict])
  }

  @Test func anIncrementalCompilationEqualsAFreshOne() throws {
    var random = SeededRandomNumbers(seed: 58)
    var files: [String: String] = [:]
    let cache = CompileCache()
    var incremental: Int = 0
    for _ in 0..<200 {
      let path: String =
        try #require(
          ["a/values", "a/values-x", "a/values-y", "b/values-x", "plain"].randomElement(
            using: &random)) + ".yaml"
      let texts: [String?] = [
        nil, "", "size: 1", "szie: 2", "size:", "m: {p: 1}", "{size: 3, r: '${./size}'}",
      ]
      files[path] = texts[Int.random(in: texts.indices, using: &random)]
      let cached: Compilation = compileValues(tree(Self.helm, files), cache: cache)
      try #require(lines(cached) == lines(compileValues(tree(Self.helm, files))))
      if cached.extent == .units(1) { incremental += 1 }
    }
    #expect(incremental > 50)
  }
}
