import ConfigModel

/// A part of a JSON Schema. It uses only keywords that every editor's draft understands.
struct SchemaNode: Sendable {
  /// The keywords in order, each with its value as JSON.
  private var keywords: [(name: String, json: String)]
  /// The JSON of a schema that is defined elsewhere, instead of `keywords`.
  private var json: String?

  /// The schema as indented JSON.
  var text: String { json ?? SchemaNode.object(keywords) }

  private init(keywords: [(name: String, json: String)]) { self.keywords = keywords }

  init(json: String) {
    keywords = []
    self.json = json
  }

  /// Returns the schema of a file that begins with `apiVersion`.
  static func file(
    _ title: String, _ summary: String, required: [String] = [],
    _ fields: [(String, SchemaNode)]
  ) -> SchemaNode {
    let version: SchemaNode = .choice("The version of the file format.", ["configsync/v1"])
    return SchemaNode.map(
      summary, required: ["apiVersion"] + required, [("apiVersion", version)] + fields
    ).titled(title)
  }

  static func map(_ summary: String, required: [String] = [], _ fields: [(String, SchemaNode)])
    -> SchemaNode
  {
    let node: SchemaNode = .typed(summary, ["object"])
    return (required.isEmpty ? node : node.with("required", array(required)))
      .with("additionalProperties", "false")
      .with("properties", object(fields.map { ($0.0, $0.1.text) }))
  }

  /// Returns a map whose keys the user chooses.
  static func dictionary(_ summary: String, of value: SchemaNode) -> SchemaNode {
    typed(summary, ["object"]).with("additionalProperties", value.text)
  }

  static func list(_ summary: String, minimum: Int = 0, of item: SchemaNode) -> SchemaNode {
    typed(summary, ["array"]).with("minItems", String(minimum)).with("items", item.text)
  }

  static func string(_ summary: String, pattern: String? = nil) -> SchemaNode {
    let node: SchemaNode = .typed(summary, ["string"])
    return pattern.map { node.with("pattern", Quoting.double($0)) } ?? node.with("minLength", "1")
  }

  /// Returns a value of one of the types, or a non-empty list of such values.
  static func oneOrMore(_ summary: String, _ types: [String] = ["string"]) -> SchemaNode {
    typed(summary, types + ["array"]).with("minItems", "1").with("items", typed("", types).text)
  }

  static func boolean(_ summary: String) -> SchemaNode { typed(summary, ["boolean"]) }

  static func duration(_ summary: String) -> SchemaNode {
    typed(summary + " A duration such as 30s, 5m or 1h.", ["string", "number"])
      .with("pattern", Quoting.double("^([0-9.]+|([0-9.]+[a-zµ]{1,2})+)$"))
  }

  static func choice(_ summary: String, _ values: [String]) -> SchemaNode {
    typed(summary, ["string"]).with("enum", array(values))
  }

  static func typed(_ summary: String, _ types: [String]) -> SchemaNode {
    SchemaNode(keywords: summary.isEmpty ? [] : [("description", Quoting.double(summary))])
      .with("type", types.count == 1 ? Quoting.double(types[0]) : array(types))
  }

  /// Returns the node as the root of a schema.
  func titled(_ title: String) -> SchemaNode {
    let draft: String = Quoting.double("http://json-schema.org/draft-07/schema#")
    return SchemaNode(keywords: [("$schema", draft), ("title", Quoting.double(title))] + keywords)
  }

  private func with(_ name: String, _ json: String) -> SchemaNode {
    SchemaNode(keywords: keywords + [(name, json)])
  }

  private static func array(_ strings: [String]) -> String {
    "[" + strings.map(Quoting.double).joined(separator: ", ") + "]"
  }

  private static func object(_ members: [(name: String, json: String)]) -> String {
    let lines: [String] = members.map {
      "  \(Quoting.double($0.name)): \($0.json.replacing("\n", with: "\n  "))"
    }
    return "{\n" + lines.joined(separator: ",\n") + "\n}"
  }
}
