import Compiler
import ConfigModel
import Testing

struct SourceInputsTests {
  private static let files: [String: String] = [
    "configsync.yaml": """
    apiVersion: configsync/v1
    root: config
    files: [{match: api.yaml, schema: schemas/api.json}, {match: "notes/**", ignore: true}]
    """,
    "config/api.yaml": "broken: [", "config/notes/a.yaml": "a: 1", "config/README.md": "",
    "config/web.yaml": "# yaml-language-server: $schema=../schemas/web.json\na: 1",
    "config/motd.jsonnet": "{text: importstr '../texts/motd v2.txt'}",
    "schemas/api.json": #"{"$ref": "common.json"}"#, "schemas/common.json": "{}",
    "schemas/web.json": "{}",
    "schemas/named.json": #"{"$id": "https://example.com/named"}"#, "texts/motd v2.txt": "",
    "package.json": #"{"main": "app.js"}"#, "app.js": "", ".gitattributes": "",
  ]

  private func inputs(among files: [String: String]) -> [String] {
    let inputs = SourceInputs(
      of: SourceTree(contents: files.mapValues { Array($0.utf8) }), cache: CompileCache())
    return files.keys.filter(inputs.contains).sorted()
  }

  @Test func onlyFilesThatNothingReadsAreNoInputs() {
    #expect(
      Set(Self.files.keys).subtracting(inputs(among: Self.files)).sorted()
        == ["app.js", "config/README.md", "config/notes/a.yaml", "package.json"])
  }

  @Test func withBrokenSettingsAnyFileIsAnInput() {
    #expect(
      inputs(among: ["configsync.yaml": "root: [", "app.js": ""]) == ["app.js", "configsync.yaml"])
  }
}
