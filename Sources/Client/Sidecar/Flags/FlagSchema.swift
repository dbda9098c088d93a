import ConfigModel
import ConfigSyncClient
import JSONSchema

/// The JSON Schema of a file of feature flags in flagd's format (https://flagd.dev/reference/flag-definitions/).
package enum FlagSchema {
  /// The schema refuses unknown members of a flag, since flagd's provider for Python then drops all flags.
  package static let text = #"""
    {
      "$schema": "https://json-schema.org/draft/2020-12/schema",
      "title": "Feature flags for flagd",
      "type": "object",
      "required": ["flags"],
      "additionalProperties": false,
      "properties": {
        "$schema": {"type": "string"},
        "flags": {"type": "object", "additionalProperties": {"$ref": "#/$defs/flag"}},
        "$evaluators": {
          "description": "Rules that several flags name by $ref.",
          "type": "object", "additionalProperties": {"type": "object"}
        },
        "metadata": {"$ref": "#/$defs/metadata"}
      },
      "$defs": {
        "flag": {
          "type": "object",
          "required": ["state", "variants"],
          "additionalProperties": false,
          "properties": {
            "state": {"enum": ["ENABLED", "DISABLED"]},
            "variants": {
              "description": "The values that the flag can have, by name. All are of one type.",
              "type": "object", "minProperties": 1,
              "anyOf": [
                {"additionalProperties": {"type": "boolean"}},
                {"additionalProperties": {"type": "number"}},
                {"additionalProperties": {"type": "string"}},
                {"additionalProperties": {"type": "object"}}
              ]
            },
            "defaultVariant": {
              "description": "The variant if no rule chooses one. Without it the default in the code counts.",
              "type": ["string", "null"]
            },
            "targeting": {"description": "A rule in JsonLogic that chooses a variant.", "type": "object"},
            "metadata": {"$ref": "#/$defs/metadata"}
          }
        },
        "metadata": {
          "type": "object", "propertyNames": {"minLength": 1},
          "additionalProperties": {"type": ["string", "number", "boolean"]}
        }
      }
    }

    """#

  private static let program: SchemaProgram = {
    let root = Document(.stored(.init(Array(text.utf8)))).value
    let document = SchemaDocument(uri: "file:///flags.schema.json", root: root)
    guard let program = SchemaProgram.compile(document, load: { _ in nil }).program else {
      preconditionFailure("the schema of flags does not compile")
    }
    return program
  }()

  /// - Throws: `ConfigRejection` for the first violation.
  static func check(_ file: Document, key: String) throws(ConfigRejection) {
    guard let finding = program.check(file.value).findings.first else { return }
    let steps = finding.path.map { step in
      switch step {
      case .key(let name): name
      case .item(let index): String(index)
      }
    }
    throw ConfigRejection(finding.message, key: ([key] + steps).joined(separator: "/"))
  }
}

extension Document {
  fileprivate var value: ConfigValue {
    let span = SourceSpan(file: "")
    let content: ConfigValue.Content =
      switch self {
      case .null: .null
      case .boolean(let value): .boolean(value)
      case .number(let digits): .number(digits)
      case .string(let text): .string(text)
      case .list(let items): .sequence(items.map(\.value))
      case .map(let members): .map(members.map { .init(key: $0, keySpan: span, value: $1.value) })
      }
    return ConfigValue(content, at: span)
  }
}
