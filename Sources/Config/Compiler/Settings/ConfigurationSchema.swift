/// JSON Schemas of the settings files, for editors. The program does not use them: `SettingsReader`
/// has better messages.
public enum ConfigurationSchema {
  /// The schema of configsync.yaml.
  public static let configuration = #"""
    {
      "$schema": "https://json-schema.org/draft/2020-12/schema",
      "title": "configsync.yaml",
      "description": "What a configuration repository publishes, and how.",
      "type": "object",
      "required": ["apiVersion"],
      "additionalProperties": false,
      "properties": {
        "apiVersion": {"const": "configsync/v1"},
        "name": {
          "description": "The source's name in the store.",
          "type": "string", "pattern": "^(?!\\.\\.?$)[A-Za-z0-9._-]+$", "default": "default"
        },
        "root": {
          "description": "The directory that holds the namespaces.",
          "type": "string", "pattern": "^[^/]", "default": "."
        },
        "prefix": {
          "description": "Where the keys live; two sources may not overlap. Empty for keys without a leading slash.",
          "type": "string", "pattern": "^(/|$)", "default": "/"
        },
        "encode": {
          "description": "How files become keys.",
          "$ref": "#/$defs/encoding", "default": "leaf"
        },
        "nulls": {"$ref": "#/$defs/nulls"},
        "types": {
          "description": "Whether the reconciler writes type marks, from which consumers learn the types of values.",
          "type": "boolean", "default": true
        },
        "allowCiphertext": {
          "description": "The formats of ciphertext that values may contain, for services that decrypt it themselves.",
          "type": "array",
          "items": {
            "enum": [
              "age", "ansible-vault", "aws-kms", "configsync", "dotenvx", "ejson", "eyaml", "git-crypt",
              "jasypt", "openssl", "pgp", "sealed-secrets", "sops", "spring", "vault-transit"
            ]
          }
        },
        "files": {
          "description": "Rules for files; the first that matches wins.",
          "type": "array",
          "items": {
            "type": "object",
            "required": ["match"],
            "additionalProperties": false,
            "properties": {
              "match": {
                "description": "A pattern as in .gitignore, relative to root.",
                "type": "string", "minLength": 1
              },
              "encode": {"$ref": "#/$defs/encoding"},
              "nulls": {"$ref": "#/$defs/nulls"},
              "ignore": {
                "description": "Leaves the file out, unparsed.",
                "type": "boolean", "default": false
              },
              "schema": {
                "description": "A JSON Schema, relative to configsync.yaml.",
                "type": "string", "minLength": 1
              },
              "syntax": {
                "description": "What the file is read as, whatever its name.",
                "enum": ["json", "jsonc", "yaml", "toml", "properties", "env", "ini"]
              },
              "dialect": {
                "description": "The program whose rules for quotes and comments apply to an ini file.",
                "enum": ["python", "php", "mysql", "git"]
              },
              "duplicates": {
                "description": "What a repeated name in a properties, env or ini file gives.",
                "enum": ["error", "last", "list"], "default": "error"
              },
              "names": {
                "description": "Whether the names of a properties file nest at their dots.",
                "enum": ["nested", "flat"], "default": "nested"
              },
              "documents": {
                "description": "Publishes each document of a YAML file: 'index' under its number, a path of keys as 'metadata.name' under the text there.",
                "type": "string", "pattern": "^[^.]+(\\.[^.]+)*$"
              },
              "checkFlags": {
                "description": "'false' publishes a flag file even if a flag in it can't be evaluated.",
                "type": "boolean"
              },
              "lists": {
                "description": "'indexed' makes each element of a list a key of its own.",
                "const": "indexed"
              }
            }
          }
        },
        "layers": {
          "description": "Of each namespace the directories merged under its own files, lowest first.",
          "type": "object",
          "additionalProperties": {
            "type": "array", "items": {"type": "string", "minLength": 1}, "uniqueItems": true
          }
        },
        "policies": {
          "description": "Patterns of Jsonnet functions (config, previous), relative to configsync.yaml.",
          "type": "array", "items": {"type": "string", "minLength": 1}
        },
        "owners": {
          "description": "Of each prefix of keys the addresses of the authors who may change it.",
          "type": "object",
          "additionalProperties": {
            "type": "array", "minItems": 1,
            "items": {"type": "string", "pattern": "^[^@\\s<>,;]+@[^@\\s<>,;]+$"}
          }
        },
        "prune": {
          "description": "How many keys one commit may delete, unless it has the trailer Configsync-Allow-Prune: true.",
          "type": "object",
          "additionalProperties": false,
          "minProperties": 1,
          "properties": {
            "maxDeletes": {"type": "integer", "minimum": 0},
            "maxDeletePercent": {"type": "integer", "minimum": 0, "maximum": 100}
          }
        },
        "protect": {
          "description": "Patterns of whole keys that no commit may delete.",
          "type": "array", "maxItems": 100,
          "items": {"type": "string", "pattern": "^/.*[^/]$"}
        },
        "signatures": {
          "description": "Whether every commit must be signed, by SSH or OpenPGP, by somebody whom the reconciler trusts.",
          "enum": ["none", "required"], "default": "none"
        },
        "rollbacks": {
          "description": "With 'exempt', a commit that only restores previously live values is not stopped by prune or by policies that compare with previous.",
          "enum": ["checked", "exempt"], "default": "checked"
        },
        "freeze": {
          "description": "Times in which nothing is applied.",
          "type": "array", "maxItems": 100,
          "items": {
            "type": "object",
            "required": ["cron", "duration"],
            "additionalProperties": false,
            "properties": {
              "cron": {
                "description": "When it begins: minute, hour, day of the month, month, day of the week.",
                "type": "string", "pattern": "^[ \\t]*([^ \\t]+[ \\t]+){4}[^ \\t]+[ \\t]*$"
              },
              "duration": {
                "description": "How long it lasts, as 30m, 60h or 1d12h; up to 366d.",
                "type": "string", "pattern": "^(?=.)([0-9]{1,6}d)?([0-9]{1,6}h)?([0-9]{1,6}m)?$"
              },
              "timezone": {
                "description": "A name of the IANA database.",
                "type": "string", "default": "UTC"
              }
            }
          }
        },
        "limits": {
          "type": "object",
          "additionalProperties": false,
          "properties": {
            "maxValueBytes": {
              "description": "Up to 8MiB.",
              "oneOf": [
                {"type": "integer", "minimum": 1, "maximum": 8388608},
                {"type": "string", "pattern": "^[1-9][0-9]*(B|KiB|MiB)$"}
              ],
              "default": "1MiB"
            },
            "maxKeys": {"type": "integer", "minimum": 1, "default": 1000000}
          }
        }
      },
      "$defs": {
        "encoding": {"enum": ["leaf", "document", "raw"]},
        "nulls": {
          "description": "Whether nulls that remove nothing are published. Without it they are dropped with a warning.",
          "enum": ["keep", "drop"]
        }
      }
    }

    """#
}
