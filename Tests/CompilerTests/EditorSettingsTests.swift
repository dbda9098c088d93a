import Compiler
import ConfigModel
import Foundation
import Testing

struct EditorSettingsTests {
  private static let files: [String: String] = [
    "configsync.yaml": """
    apiVersion: configsync/v1
    root: config
    files:
      - {match: "*/api.yaml", schema: schemas/api.json}
      - {match: "**/web.yaml", schema: schemas/api.json}

    """,
    "schemas/api.json": "{}",
  ]

  private func merged(into content: String) throws -> String {
    let tree = SourceTree(
      Self.files.map { path, text in
        SourceTree.File(path: path, byteCount: text.utf8.count) { Array(text.utf8) }
      })
    return String(
      decoding: try EditorSettings(for: tree).merged(into: Array(content.utf8)), as: UTF8.self)
  }

  @Test func eachRuleAndTagIsMapped() throws {
    let settings = try #require(
      try JSONSerialization.jsonObject(with: Data(merged(into: "").utf8)) as? [String: Any])
    let schemas = try #require(settings["yaml.schemas"] as? [String: [String]])
    #expect(schemas["./schemas/api.json"] == ["/config/*/api.yaml", "/config/**/web.yaml"])
    #expect(settings["yaml.customTags"] as? [String] == ["!sealed scalar", "!from scalar"])
  }

  @Test(arguments: [
    (#"{"properties": {"a": {"type": "integer"}}}"#, "./.whole.json"),
    (#"{"properties": {"a": {"items": {"required": ["b"]}}}}"#, "./.whole.json"),
    (#"{"$ref": ".fields.json", "required": ["a"]}"#, "./.fields.json"),
    (#"{"properties": {"a": {"required": ["b"]}}}"#, nil),
    (
      #"{"oneOf": [{"properties": {"a": {"const": 1}}}, {"properties": {"a": {"const": 2}}}]}"#, nil
    ),
  ])
  func aLayerGetsNoSchemaThatDemandsInheritedMembers(schema: String, expected: String?) throws {
    let tree: SourceTree = configuredTree(
      settings: "layers: {prod: [base]}\nfiles: [{match: '*/api.yaml', schema: .whole.json}]",
      files: [".whole.json": schema, ".fields.json": "{}"])
    let earlier: String = #"{"yaml.schemas": {"./.whole.json": ["/*/api.yaml"]}}"#
    let bytes: [UInt8] = try EditorSettings(for: tree).merged(into: Array(earlier.utf8))
    let settings = try #require(JSONSerialization.jsonObject(with: Data(bytes)) as? [String: Any])
    let schemas = try #require(settings["yaml.schemas"] as? [String: [String]])
    #expect(
      schemas.filter { $0.value == ["/*/api.yaml"] }.map(\.key) == [expected].compactMap(\.self))
  }

  @Test func otherSettingsAndCommentsStay() throws {
    let own: String =
      "{\n  // Ours\n  \"editor.tabSize\": 2,\n  \"yaml.customTags\": [\"!Ref\"],\n}\n"
    let once: String = try merged(into: own)
    for part in [
      "// Ours", "\"editor.tabSize\": 2", "[\"!Ref\", \"!sealed scalar\"", "./schemas/api.json",
    ] {
      #expect(once.contains(part))
    }
    #expect(try merged(into: once) == once)
  }
}
