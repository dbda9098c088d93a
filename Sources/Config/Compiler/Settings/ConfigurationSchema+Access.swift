extension ConfigurationSchema {
  /// The schema of access.yaml: roles, each a list of key prefixes with the access that it grants
  /// below them, and the identities that have each role.
  public static let access = #"""
    {
      "$schema": "https://json-schema.org/draft/2020-12/schema",
      "title": "access.yaml",
      "description": "Roles and bindings (RBAC) for the source's keys.",
      "type": "object",
      "required": ["apiVersion"],
      "additionalProperties": false,
      "properties": {
        "apiVersion": {"const": "configsync/v1"},
        "roles": {
          "description": "The permissions of each role.",
          "type": "object",
          "propertyNames": {"pattern": "^[A-Za-z0-9._/-]+$", "not": {"const": "root"}},
          "additionalProperties": {
            "type": "array", "minItems": 1,
            "items": {
              "type": "object",
              "required": ["prefix"],
              "oneOf": [
                {"required": ["access"], "not": {"anyOf": [{"required": ["as"]}, {"required": ["source"]}]}},
                {"required": ["as"], "not": {"anyOf": [{"required": ["access"]}, {"required": ["secrets"]}]}}
              ],
              "additionalProperties": false,
              "properties": {
                "prefix": {
                  "description": "A key, or a key prefix that ends with a slash.",
                  "type": "string", "pattern": "^/"
                },
                "access": {"enum": ["read", "write", "readwrite"]},
                "as": {
                  "description": "Instead of 'access': a service reads the keys and reports to rollouts, and a team follows their changes without secrets.",
                  "enum": ["service", "team"]
                },
                "source": {
                  "description": "With 'as: team': the source that the team may ask for a sync. Default: the one that applies this file.",
                  "type": "string"
                },
                "secrets": {
                  "description": "If false, encrypted values are masked.",
                  "type": "boolean", "default": true
                }
              }
            }
          }
        },
        "bindings": {
          "description": "Assigns roles to identities and groups.",
          "type": "array",
          "items": {
            "type": "object",
            "required": ["role"],
            "anyOf": [{"required": ["identities"]}, {"required": ["groups"]}],
            "additionalProperties": false,
            "properties": {
              "role": {"type": "string", "pattern": "^[A-Za-z0-9._/-]+$"},
              "identities": {
                "description": "User names, email addresses or certificate names.",
                "type": "array", "minItems": 1, "items": {"type": "string", "pattern": "^\\S+$"}
              },
              "groups": {
                "description": "Groups in OIDC tokens, with the issuer's groups prefix.",
                "type": "array", "minItems": 1, "items": {"type": "string", "minLength": 1}
              }
            }
          }
        }
      }
    }

    """#
}
