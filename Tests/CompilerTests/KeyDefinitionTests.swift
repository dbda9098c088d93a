import ConfigModel
import Testing

@testable import Compiler

struct KeyDefinitionTests {
  @Test func aDefinitionHasItsLayerReferenceAndChoices() {
    let schema: String = """
      {"$ref": "#/$defs/api", "$defs": {
        "level": {"enum": ["info", "debug"]},
        "api": {"properties": {
          "level": {"anyOf": [{"$ref": "#/$defs/level"}, {"type": "null"}]},
          "mode": {"anyOf": [{"enum": ["fast"]}, {"type": "string"}]},
          "host": {"not": {"const": "localhost"}}}}}}
      """
    let tree: SourceTree = configuredTree(
      settings: "layers: {prod: [base]}\nfiles: [{match: '*/api.yaml', schema: .api.json}]",
      files: [
        ".api.json": schema, "base/api.yaml": "level: info\nmode: fast\nsafe: true",
        "prod/api.yaml": "mode: slow\nhost: db\nurls: ['http://${./host}']",
      ])
    let keys: [ConfigPath] = ["level", "mode", "safe", "host", "urls", "missing"].map {
      ConfigPath(key: "/prod/api/" + $0)
    }
    let all: [KeyDefinition] = KeyDefinition.all(
      of: keys, withChoices: Set(keys), in: tree, cache: CompileCache())
    #expect(all.map(\.kind) == [.other, .other, .boolean, .other, .list])
    #expect(all.map(\.inheritedFrom) == ["base/api.yaml", nil, "base/api.yaml", nil, nil])
    #expect(all.map(\.hasDefault) == [true, true, true, false, false])
    #expect(all.map(\.reference) == [nil, nil, nil, nil, #"["http://${./host}"]"#])
    #expect(all.map(\.choices) == [["info", "debug"], nil, nil, nil, nil])
  }
}
