import ConfigModel
import Foundation

/// The JSON Schema of a file of feature flags in flagd's format (https://flagd.dev/reference/flag-definitions/).
package enum FlagSchema {
  /// Like flagd's own schema, this one allows unknown members such as `description`.
  package static let text = #"""
    {
      "$schema": "https://json-schema.org/draft/2020-12/schema",
      "title": "Feature flags for flagd",
      "type": "object",
      "required": ["flags"],
      "properties": {
        "$schema": {"type": "string"},
        "flags": {
          "description": "The flags by name, or a list in which each flag has a key.",
          "type": ["object", "array"],
          "additionalProperties": {"$ref": "#/$defs/flag"},
          "items": {
            "$ref": "#/$defs/flag",
            "required": ["key"],
            "properties": {"key": {"type": "string", "minLength": 1}}
          }
        },
        "$evaluators": {"description": "Shared rules that flags reference with $ref.", "type": "object"},
        "metadata": {"$ref": "#/$defs/metadata"}
      },
      "$defs": {
        "flag": {
          "type": "object",
          "required": ["state", "variants"],
          "properties": {
            "state": {"enum": ["ENABLED", "DISABLED"]},
            "variants": {
              "description": "The flag's possible values, by name. All must have the same type.",
              "type": "object", "minProperties": 1,
              "anyOf": [
                {"additionalProperties": {"type": "boolean"}},
                {"additionalProperties": {"type": "number"}},
                {"additionalProperties": {"type": "string"}},
                {"additionalProperties": {"type": "object"}}
              ]
            },
            "defaultVariant": {
              "description": "The variant to use if no rule matches. If omitted, the default in the code applies.",
              "type": ["string", "null"]
            },
            "targeting": {
              "description": "A JsonLogic rule that selects a variant.",
              "type": ["object", "null"]
            },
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

  static let program: SchemaProgram = {
    guard
      let program: SchemaProgram = SchemaProgram.compile(
        SchemaDocument(uri: "file:///flags.schema.json", root: JSONLiteral.value(of: text)),
        load: { _ in nil }
      ).program
    else { preconditionFailure("the schema of flags does not compile") }
    return program
  }()

  /// Returns true if a URI names one of flagd's own schemas of a flag file.
  package static func isFlagd(uri: String) -> Bool {
    ["flags", "flagd"].contains { uri.hasPrefix("https://flagd.dev/schema/v0/\($0).json") }
  }
}
