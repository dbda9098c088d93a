import ConfigModel
import Testing

@testable import Compiler

/// Tests of type marks and of nulls.
struct TypeTests {
  private func compiled(
    _ files: [String: String], _ settings: String = "", cache: CompileCache = CompileCache()
  ) -> Compilation {
    var all: [String: String] = files
    all[Settings.fileName] = "apiVersion: configsync/v1\n" + settings
    let tree: SourceTree = SourceTree(
      all.map { path, text in
        SourceTree.File(path: path, objectID: text, byteCount: text.utf8.count) { Array(text.utf8) }
      })
    return compile(tree, cache: cache)
  }

  /// Returns each mark as `SUBJECT TYPE`, sorted.
  private func marks(_ files: [String: String], _ settings: String = "") throws -> [String] {
    let compilation: Compilation = compiled(files, settings)
    return try #require(compilation.keySpace).marks(under: compilation.settings.prefix).map {
      subject, mark in
      String(decoding: subject.markKey.dropFirst(TypeMark.prefix.utf8.count), as: UTF8.self) + " "
        + mark.rawValue
    }.sorted()
  }

  private func values(_ compilation: Compilation) -> [String] {
    compilation.keySpace?.items.map {
      "\($0.key)=\(String(decoding: $0.value.value, as: UTF8.self))"
    } ?? []
  }

  private func warnings(_ compilation: Compilation) -> [String] {
    compilation.diagnostics.map {
      "\($0.span.file):\($0.span.start.line) \($0.code.rawValue) \($0.severity.rawValue)"
    }
  }

  @Test func onlyValuesThatWouldBeGuessedWronglyAreMarked() throws {
    let file: String = """
      version: "1.10"
      flag: "true"
      body: '{"b": 1}'
      large: 1234e56
      plain: [1.10, true, text, "", "007", "null", "1234e56"]
      each: {n: 1.10, b: true, s: text, e: "", z: "007", l: [], m: {}, h: "1234e56"}
      copy: ${./version}
      count: ${./each/n}
      joined: ${./each/n}0
      """
    #expect(
      try marks(["a.yaml": file]) == [
        "/a/body string", "/a/copy string", "/a/flag string", "/a/joined string", "/a/large number",
        "/a/version string",
      ])
    let rules: String =
      "files: [{match: '*.txt', encode: raw}, {match: '*.yaml', encode: document}]"
    #expect(
      try marks(["a.txt": "42", "b.yaml": "x: '1'", "c.yaml": "'word'"], rules) == [
        "/a.txt string", "/c json",
      ])
  }

  @Test func everySecretIsMarkedWithItsVisibleType() throws {
    let lines: [String] = SecretType.allCases.map {
      "\($0.rawValue): !sealed \(sealed(.init(.source, repository: "default"), $0).text)\n"
    }
    let file: String =
      lines.joined() + "copy: ${./integer}\njoined: ${./integer}0\nlist: ['${./string}']\n"
    #expect(
      try marks(["a.yaml": file]) == [
        "/a/boolean boolean", "/a/copy number", "/a/integer number", "/a/joined string",
        "/a/list json",
        "/a/number number", "/a/string string",
      ])
  }

  @Test func mapsWhoseNamesCountFromZeroAreMarkedAndListsAreNot() throws {
    let file: String = """
      codes: {0: a, 1: {0: b}, 2: c}
      gap: {0: a, 2: b}
      mixed: {0: a, 0-x: b}
      padded: {0: a, "01": b}
      list: [a, {0: b}, [c]]
      """
    let rules: String =
      "files: [{match: a.yaml, lists: indexed}, {match: many.yaml, documents: index}]\n"
    let files: [String: String] = [
      "a.yaml": file, "many.yaml": "x: a\n---\nx: b\n", "dir/0.yaml": "x: a", "dir/1.yaml": "x: b",
    ]
    #expect(
      try marks(files, rules) == [
        "/a/codes/ map", "/a/codes/1/ map", "/a/list/1/ map", "/dir/ map",
      ])
    #expect(
      try marks(["base/a.yaml": "0: a", "p/a.yaml": "1: b"], "layers: {p: [base]}") == ["/p/a/ map"]
    )
    #expect(
      try marks(["_.yaml": "0: a"], "prefix: /x/0") == ["/x/0/ map"],
      "not /x/, which other sources share")
  }

  @Test func noFileGivesTheKeyOfAMark() {
    #expect(
      compiled(["_.yaml": "'.type:': {a: string}"], "prefix: ''").diagnostics.map(\.code) == [
        .keyReserved
      ])
    #expect(values(compiled(["_.yaml": "'.type:': a"])) == ["/.type:=a"])
  }

  @Test func aDroppedNullIsReportedUnlessASettingDecides() {
    let files: [String: String] = ["a.yaml": "x: 1\nout:\n  debug:\nlist: [null]\nempty: {}\n"]
    let leaves: [String] = ["/a/empty={}", "/a/list=[null]", "/a/x=1"]
    for encoding in ["leaf", "document"] {
      #expect(warnings(compiled(files, "encode: \(encoding)")) == ["a.yaml:3 null.dropped warning"])
      #expect(warnings(compiled(files, "encode: \(encoding)\nnulls: drop")) == [])
    }
    #expect(values(compiled(files)) == leaves)
    #expect(values(compiled(files, "nulls: keep\nfiles: [{match: a.yaml, nulls: drop}]")) == leaves)
    #expect(
      values(compiled(files, "encode: document")) == [#"/a={"empty":{},"list":[null],"x":1}"#])
    #expect(warnings(compiled(["a.yaml": "# Nothing yet.\n"])) == [])
  }

  @Test func keptNullsArePublishedAndReferencesLeadToThem() throws {
    let files: [String: String] = [
      "a.yaml": "out: {debug: null}\nlist: [null, 1]\ncopy: ${./out/debug}\n"
    ]
    let indexed: String = "files: [{match: a.yaml, nulls: keep, lists: indexed}]"
    #expect(
      values(compiled(files, indexed)) == [
        "/a/copy=", "/a/list/0=", "/a/list/1=1", "/a/out/debug=",
      ])
    #expect(try marks(files, indexed) == ["/a/copy null", "/a/list/0 null", "/a/out/debug null"])
    #expect(
      values(compiled(files, "nulls: keep\nencode: document")) == [
        #"/a={"copy":null,"list":[null,1],"out":{"debug":null}}"#
      ])
    #expect(
      compiled(["a.yaml": "x:\ny: a${./x}"], "nulls: keep").diagnostics.map(\.code) == [
        .referenceType
      ])
  }

  @Test func aNullThatRemovesSomethingStillRemovesIt() {
    let files: [String: String] = [
      "base/a.yaml": "value: 1\nboth:\nmap: {inner: null}\n",
      "p/a.yaml": "value:\nboth:\nmap:\nown:\n",
      "base/b.yaml": "x: 1\n", "p/b.yaml": "null\n",
    ]
    #expect(
      values(compiled(files, "layers: {p: [base]}\nnulls: keep")) == ["/p/a/both=", "/p/a/own="])
    #expect(
      warnings(compiled(files, "layers: {p: [base]}"))
        == ["p/a.yaml:1 value.type warning"]
        + (2...4).map { "p/a.yaml:\($0) null.dropped warning" })
  }

  @Test func aCacheFollowsTheSettingAndKeepsTheWarnings() {
    let cache: CompileCache = CompileCache()
    let layers: String = "layers: {p: [base], q: [base]}\n"
    var files: [String: String] = ["base/a.yaml": "x:\n", "b.yaml": "y:\n", "c.yaml": "z: 1\n"]
    #expect(values(compiled(files, layers + "nulls: keep", cache: cache)).count == 4)
    #expect(values(compiled(files, layers, cache: cache)) == ["/c/z=1"])
    files["base/a.yaml"] = "w: 1\nx:\n"
    let next: Compilation = compiled(files, layers, cache: cache)
    #expect(next.extent == .units(2) && next.diagnostics == compiled(files, layers).diagnostics)
    #expect(
      warnings(next) == ["b.yaml:1 null.dropped warning", "base/a.yaml:2 null.dropped warning"])
  }

  @Test func manyWarningsHideNoError() {
    let nulls: String = (0...CompilerLimits.diagnosticsPerFile).map { "k\($0):\n" }.joined()
    #expect(compiled(["a.yaml": nulls + "'': 1\n"]).diagnostics.contains { $0.code == .keyEmpty })
  }
}
