import ConfigModel
import Testing

@testable import Compiler

/// Every kind of layer gets the same warnings.
struct LayerReviewTests {
  enum Layout: CaseIterable {
    case directories, helm, spring, plainCompose

    var settings: String {
      let environments: String = "for: [{env: [qa, prod]}]"
      let files: String = "files: ['{app}/base.yaml', '{app}/{env}.yaml']"
      return switch self {
      case .directories: "layers: {qa: [base], prod: [base]}"
      case .helm: "compose: [{key: '{env}/{app}', merge: helm, \(files), \(environments)}]"
      case .spring: "compose: [{key: '{env}/{app}', merge: spring, \(files), \(environments)}]"
      case .plainCompose: "compose: [{key: '{env}/{app}', \(files), \(environments)}]"
      }
    }

    /// - Parameter name: a layer and a service, such as `qa/db`.
    func path(of name: String) -> String {
      (self == .directories ? name : name.split(separator: "/").reversed().joined(separator: "/"))
        + ".yaml"
    }

    func tree(of files: [String: String]) -> SourceTree {
      configuredTree(
        settings: settings,
        files: Dictionary(uniqueKeysWithValues: files.map { (path(of: $0.key), $0.value) }))
    }
  }

  private static let files: [String: String] = [
    "base/db": "{host: localhost, pool: {size: 1}, timeout: 5}", "qa/db": "host: qa",
    "prod/db": "{host: prod, pool: {size: 9}}",
    "base/api": "replicas: 1", "qa/api": "replicas: 2", "prod/api": "replicas: 3",
  ]

  /// Returns the code and the file of each warning that a working tree with some edits gets.
  private func warnings(of edits: [String: String?], in layout: Layout) -> [String] {
    var files: [String: String] = Self.files
    for (name, text) in edits { files[name] = text }
    let old: SourceTree = layout.tree(of: Self.files)
    let new: SourceTree = layout.tree(of: files)
    let cache = CompileCache()
    let history = CommitHistory(by: nil) { $0 == 1 ? old : nil }
    let compilation: Compilation = compile(new, after: history, cache: cache)
    #expect(compilation.keySpace != nil, "only a commit can give consent")
    let names: [String] = Array(Self.files.keys) + edits.keys
    return compilation.diagnostics(
      reviewing: new, cache: cache
    ).filter { $0.severity == .warning }.map { warning in
      "\(warning.code.rawValue) \(names.first { layout.path(of: $0) == warning.span.file } ?? warning.span.file)"
    }.sorted()
  }

  @Test(arguments: Layout.allCases)
  func aCopiedTypoKeepsItsWarning(layout: Layout) {
    #expect(
      warnings(of: ["qa/db": "timeuot: 9", "prod/db": "timeuot: 9"], in: layout)
        == ["key.misspelled prod/db", "key.misspelled qa/db"])
    #expect(
      warnings(of: ["qa/db": "size: 2", "prod/db": "size: 2"], in: layout)
        == ["key.misplaced prod/db", "key.misplaced qa/db"])
  }

  @Test(arguments: Layout.allCases)
  func otherServicesHideNoTypo(layout: Layout) {
    let many: String = (0...1_000).map { "option\($0): 1\n" }.joined() + "timeuot: 1"
    let found: [String] = warnings(of: ["base/web": many, "prod/db": "timeuot: 9"], in: layout)
    #expect(found == ["key.misspelled prod/db"])
  }

  @Test(arguments: Layout.allCases)
  func anOverrideAccusesNoOtherService(layout: Layout) {
    let edits: [String: String?] = [
      "base/web": "route: a", "prod/web": "route: b", "base/proxy": "routes: a",
    ]
    #expect(warnings(of: edits, in: layout) == [])
  }

  @Test(arguments: Layout.allCases)
  func onlySpringsServicesShareTheirNames(layout: Layout) {
    #expect(
      warnings(of: ["base/web": "timeout: 1", "base/proxy": "timeuot: 1"], in: layout)
        == (layout == .spring ? ["key.misspelled base/proxy"] : []))
  }

  @Test(
    arguments: Layout.allCases,
    [
      (["base/db": "{server: localhost, pool: {size: 1}}", "qa/db": "server: qa"], ["prod/db"]),
      (["base/db": "{host: localhost, pool: {connections: 1}}"], ["prod/db"]),
      (["base/db": "timeout: 5"], ["prod/db", "prod/db", "qa/db"]),
      (["base/db": "{host: localhost, pool: {size: 1}}"], []),
      (["base/db": "{host: localhost, pool: {size: 1}}", "qa/db": "{host: qa, timeout: 5}"], []),
      (["qa/db": "timeout: 6"], []),
    ] as [([String: String?], [String])])
  func aRemovedDefaultLeavesOverridesBehind(
    layout: Layout, change: (edits: [String: String?], orphans: [String])
  ) {
    #expect(warnings(of: change.edits, in: layout) == change.orphans.map { "key.orphaned " + $0 })
  }

  @Test(
    arguments: [
      (["prod/db": nil], true), (["prod/db": "{}"], false),
      (["prod/db": "host: prod"], false),
      (["prod/db": nil, "base/db": "{host: prod, pool: {size: 9}, timeout: 5}"], false),
      (["prod/db": nil, "qa/db": nil, "base/db": nil], false),
    ] as [([String: String?], Bool)])
  func aLostFileOfADirectoryWarns(edits: [String: String?], warns: Bool) {
    #expect(warnings(of: edits, in: .directories) == (warns ? ["layer.removed prod/db"] : []))
  }

  @Test(arguments: [
    ("conf.d/a", "conf.d/a", true), ("conf.d/a", "conf.d/b", false),
    ("web.yaml", "web.conf", false),
  ])
  func aRawFileOverridesOnlyItsOwnName(base: String, override: String, warns: Bool) {
    let trees: [SourceTree] = [["prod/" + override: "v: 2"], [:]].map {
      configuredTree(
        settings: "layers: {prod: [base]}\nfiles: [{match: '**/{conf.d/*,*.conf}', encode: raw}]",
        files: $0.merging(["base/" + base: "v: 1", "prod/other.yaml": "v: 1"]) { $1 })
    }
    let found: [Diagnostic] = compile(
      trees[1], after: CommitHistory(by: nil) { $0 == 1 ? trees[0] : nil }
    ).diagnostics
    #expect(found.summary == (warns ? "warning layer.removed" : ""))
  }

  @Test(arguments: [("envs/", false), ("", false), ("", true)])
  func filesWithoutLayersAreComparedUnlessTheyAreCharts(directory: String, areCharts: Bool) {
    var files: [String: String] = [:]
    for (name, text) in [("a", "timeout: 1"), ("b", "timeout: 1"), ("c", "timeuot: 1")] {
      files["\(directory)\(name)/values.yaml"] = text
      files["\(directory)\(name)/Chart.yaml"] = areCharts ? "name: " + name : nil
    }
    #expect(
      reviewedDiagnostics(of: configuredTree(settings: "", files: files)).summary
        == (areCharts ? "" : "warning key.misspelled"))
  }
}
