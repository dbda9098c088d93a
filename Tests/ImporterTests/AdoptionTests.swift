import Compiler
import ConfigModel
import Importer
import Testing

struct AdoptionTests {
  private func adopt(_ files: [String: String]) throws -> [String] {
    var contents: [String: [UInt8]] = files.mapValues { Array($0.utf8) }
    let adoption: Adoption = try #require(
      Adoption.candidates(in: SourceTree(contents: contents)).first)
    contents[Settings.fileName] = Array(adoption.settings(name: nil).utf8)
    let compilation: Compilation = compileValues(SourceTree(contents: contents))
    let keys: KeySpace = try #require(compilation.keySpace, "\(compilation.diagnostics)")
    return keys.items.map { "\($0.key)=\(String(decoding: $0.value.value, as: UTF8.self))" }
  }

  @Test(arguments: [
    "values-qa.yaml", "values.qa.yml", "qa-values.yaml", "values/qa.yaml", "envs/qa/values.yaml",
  ])
  func helm(overrides: String) throws {
    let files: [String: String] = [
      "charts/api/values.yaml": "{a: 1, b: 1}", "charts/api/" + overrides: "b: 2",
      "charts/api/templates/pod.yaml": "{{",
    ]
    #expect(try adopt(files) == ["/qa/api/a=1", "/qa/api/b=2"])
  }

  @Test(arguments: [
    "charts/api/eu/values-prod.yaml", "charts/api/values-common.yaml",
    "charts/api/redis-values.yaml",
    "charts/api/blue.yaml", "envs/blue/api.yaml", "deploy/prod.yaml", "config/application.yml",
  ])
  func aFileThatIsLeftOutIsReported(path: String) throws {
    var contents: [String: [UInt8]] = [
      "charts/api/values.yaml": "a: 1", "charts/api/values-qa.yaml": "a: 2", path: "a: 3",
      "charts/api/Chart.yaml": "name: api", "k8s/prod.yaml": "apiVersion: v1\nkind: Pod",
    ].mapValues { Array($0.utf8) }
    let settings: String = try #require(
      Adoption.candidates(in: SourceTree(contents: contents)).first
    )
    .settings(name: nil)
    contents[Settings.fileName] = Array(settings.utf8)
    let report = AdoptionReport(of: SourceTree(contents: contents))
    #expect(report.found.map(\.names) == [["api"], ["qa"]] && report.unmappedLayers == [path])
    contents[Settings.fileName] = Array(
      settings.replacing("\nfiles:", with: "\nfiles:\n  - {match: \(path), ignore: true}").utf8)
    #expect(AdoptionReport(of: SourceTree(contents: contents)).unmappedLayers == [])
  }

  @Test func everyLayoutIsACandidate() {
    let hierarchy: String = "hierarchy: [{name: all, path: common.yaml, datadir: ../data}]"
    let files: [String: String] = [
      "site/hiera.yaml": hierarchy, "test/hiera.yaml": hierarchy, "data/common.yaml": "a: 1",
      "application.yml": "a: 1", "api/api.yml": "spring: {}", "build/out/application.yml": "a: 1",
    ]
    #expect(
      Adoption.candidates(in: SourceTree(contents: files.mapValues { Array($0.utf8) })).map(
        \.origin) == [
          "site/hiera.yaml", "test/hiera.yaml", "application.yml", "build/out/application.yml",
        ])
  }

  @Test(arguments: [("size: 2", 1), ("size: 0", nil)])
  func aChartsSchemaApplies(override: String, keyCount: Int?) throws {
    var contents: [String: [UInt8]] = [
      "charts/api/values.yaml": "size: 1", "charts/api/values-qa.yaml": override,
      "charts/api/values.schema.json":
        #"{"$schema": "http://json-schema.org/schema#", "properties": {"size": {"minimum": 1}}}"#,
    ].mapValues { Array($0.utf8) }
    let adoption: Adoption = try #require(
      Adoption.candidates(in: SourceTree(contents: contents)).first)
    contents[Settings.fileName] = Array(adoption.settings(name: nil).utf8)
    #expect(AdoptionReport(of: SourceTree(contents: contents)).keyCount == keyCount)
  }

  @Test func anApplicationSet() throws {
    let manifest: String = """
      spec:
        generators: [{list: {elements: [{name: qa, tier: low}]}}]
        template:
          metadata: {name: "{{.name}}"}
          spec: {source: {path: chart, helm: {valueFiles: ["../tiers/{{ .tier }}.yaml"]}}}
      """
    #expect(
      try adopt([
        "set.yaml": manifest, "chart/values.yaml": "{a: 1, b: 1}", "tiers/low.yaml": "b: 2",
      ]) == ["/qa/a=1", "/qa/b=2"])
  }

  @Test func helmfileReleasesWithTheSameFiles() throws {
    let manifest: String =
      "releases: [{name: a, chart: x/y, values: [v.yaml]}, {name: b, chart: x/y, valuesTemplate: [v.yaml]}]"
    #expect(try adopt(["helmfile.yaml": manifest, "v.yaml": "v: 1"]) == ["/a/v=1", "/b/v=1"])
  }

  @Test func aPinnedReleaseIsReported() {
    let manifest: String =
      "{metadata: {name: a}, spec: {source: {path: c, targetRevision: v1, helm: {valueFiles: [values.yaml]}}}}"
    let tree = SourceTree(contents: ["app.yaml": Array(manifest.utf8), "c/values.yaml": []])
    #expect(Adoption.candidates(in: tree).first?.pinned == ["a in app.yaml follows 'v1'"])
    #expect(Adoption.candidates(in: tree).first?.settings(name: nil).contains("compose") == false)
    #expect(Adoption.candidates(in: tree, on: "v1").first?.pinned == [])
  }

  @Test func git2consulsLaterFilesAreExpanded() throws {
    var contents: [String: [UInt8]] = [
      "c.json": Array(#"{"repos": [{"branches": [], "expand_keys": true}]}"#.utf8)
    ]
    contents[Settings.fileName] = Array(
      try #require(Adoption.candidates(in: SourceTree(contents: contents)).first).settings(
        name: nil
      ).utf8)
    contents["p.properties"] = Array("x=1".utf8)
    contents["a/b/c/d.json"] = Array(#"{"y": 2}"#.utf8)
    let tree = SourceTree(contents: contents)
    #expect(compileValues(tree).keySpace?[ConfigPath(key: "/p.properties/x")] != nil)
    #expect(compileValues(tree).keySpace?[ConfigPath(key: "/a/b/c/d.json/y")] != nil)
  }

  @Test func spring() throws {
    #expect(
      try adopt(["application.yml": "a: 1", "my-api.yml": "", "my-api-eu.yml": "a: 2"]) == [
        "/default/my-api/a=1", "/eu/my-api/a=2",
      ])
  }

  @Test func hiera() throws {
    let settings: String =
      "hierarchy: [{paths: ['keys/%{::fqdn}.yaml', 'nodes/%{trusted.certname}.yaml', common.yaml]}]"
    #expect(
      try adopt([
        "hiera.yaml": settings, "data/common.yaml": "{a: 1, b: 1}",
        "data/nodes/db.example.yaml": "b: 2",
      ]) == ["/db.example/a=1", "/db.example/b=2"])
  }

  @Test func git2consulAndGonsul() throws {
    var files: [String: String] = ["kv/api/a.json": #"{"v":1}"#, "kv/api/b.txt": "text"]
    #expect(try adopt(files) == [#"/kv/api/a={"v":1}"#, "/kv/api/b=text"])
    files["sync.sh"] = "# gonsul --repo-base-path=old\n./gonsul --expand-json --repo-base-path kv"
    #expect(try adopt(files) == ["/api/a/v=1", "/api/b=text"])
    files["kv/api/b.txt"] = "\u{feff} text\r\n"
    files["config.json"] =
      #"{"repos": [{"name": "acme", "branches": ["main"], "source_root": "kv", "expand_keys": true}]}"#
    #expect(try adopt(files) == ["/acme/main/api/a.json/v=1", "/acme/main/api/b.txt=text"])
  }
}
