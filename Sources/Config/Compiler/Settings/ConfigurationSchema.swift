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
          "description": "The directory that contains the namespaces.",
          "type": "string", "pattern": "^[^/]", "default": "."
        },
        "prefix": {
          "description": "The prefix of all keys; sources may overlap only by delegation. Empty for keys without a leading slash.",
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
                "description": "Excludes the file without parsing it.",
                "type": "boolean", "default": false
              },
              "schema": {
                "description": "A JSON Schema, relative to configsync.yaml.",
                "type": "string", "minLength": 1
              },
              "sealTo": {
                "description": "The public key file to which the values in these files are sealed, relative to configsync.yaml.",
                "type": "string", "pattern": "^(?!/)(?!(.*/)?\\.\\./).*\\.pub$", "default": ".configsync.pub"
              },
              "syntax": {
                "description": "The file's format, regardless of its extension.",
                "enum": ["json", "jsonc", "yaml", "toml", "properties", "env", "ini"]
              },
              "dialect": {
                "description": "The INI dialect, which determines how quotes and comments are parsed.",
                "enum": ["python", "php", "mysql", "git"]
              },
              "duplicates": {
                "description": "How to handle duplicate names in a properties, env or INI file.",
                "enum": ["error", "last", "list"], "default": "error"
              },
              "names": {
                "description": "Whether dotted names in a properties file become nested keys.",
                "enum": ["nested", "flat"], "default": "nested"
              },
              "documents": {
                "description": "Publishes each document of a YAML file: under its position with 'index', or under the value of a field such as 'metadata.name'.",
                "type": "string", "pattern": "^[^.]+(\\.[^.]+)*$"
              },
              "extension": {
                "description": "Whether the key has the file's extension. By default, only a raw file's does.",
                "enum": ["keep", "drop"]
              },
              "trim": {
                "description": "Removes the whitespace around the text of a raw file.",
                "type": "boolean", "default": false
              },
              "checkFlags": {
                "description": "'false' publishes a flag file even if a flag in it can't be evaluated.",
                "type": "boolean"
              },
              "lists": {
                "description": "'indexed' publishes each list item as a separate key.",
                "const": "indexed"
              }
            }
          }
        },
        "layers": {
          "description": "For each namespace, the directories that its files override, lowest precedence first.",
          "type": "object",
          "additionalProperties": {
            "type": "array", "items": {"type": "string", "minLength": 1}, "uniqueItems": true
          }
        },
        "compose": {
          "description": "Documents whose layers are files.",
          "type": "array",
          "items": {
            "type": "object",
            "required": ["key", "files"],
            "additionalProperties": false,
            "properties": {
              "key": {
                "description": "The key of each document, relative to the prefix, with placeholders such as {env}.",
                "type": "string", "minLength": 1
              },
              "files": {
                "description": "The layers, lowest precedence first, relative to root.",
                "type": "array", "minItems": 1, "items": {"type": "string", "minLength": 1}
              },
              "for": {
                "description": "The values of placeholders. Those of the key default to the ones in file names.",
                "type": "array", "minItems": 1, "items": {"type": "object"}
              },
              "secrets": {
                "description": "The entry of 'files' that gets new secrets, and never a plain value.",
                "type": "string", "minLength": 1
              },
              "interpolation": {
                "description": "With merge: hiera, declares that %{...} is published as it is written.",
                "enum": ["literal"]
              },
              "merge": {
                "description": "The tool whose rules for reading and merging apply.",
                "enum": ["helm", "spring", "hiera"]
              }
            }
          }
        },
        "delegate": {
          "description": "Prefixes under this source's prefix that it leaves to other sources.",
          "type": "array", "maxItems": 50, "items": {"type": "string", "minLength": 1}
        },
        "policies": {
          "description": "Glob patterns of Jsonnet policy files, relative to configsync.yaml.",
          "type": "array", "items": {"type": "string", "minLength": 1}
        },
        "owners": {
          "description": "For each key prefix, in which * matches one segment: the accounts and teams that review its changes, or the email addresses of those who may change it. An empty list lets anyone change the values.",
          "type": "object",
          "additionalProperties": {
            "type": "array",
            "items": {"type": "string", "pattern": "^[^@\\s<>,;]*@[^@\\s<>,;]+$"}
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
          "description": "Patterns of keys that no commit may delete, matched against the full key.",
          "type": "array", "maxItems": 100,
          "items": {"type": "string", "pattern": "^/.*[^/]$"}
        },
        "signatures": {
          "description": "Whether every commit must be signed with an SSH or OpenPGP key that the reconciler trusts.",
          "enum": ["none", "required"], "default": "none"
        },
        "onCall": {
          "description": "The email addresses of people who may restore previously live values of keys that they don't own.",
          "type": "array", "items": {"type": "string", "pattern": "^[^@]+@[^@]+$"}
        },
        "bots": {
          "description": "The email addresses of bots. Their pull requests pass the checks on the condition that an owner merges them with a merge commit.",
          "type": "array", "items": {"type": "string", "pattern": "^[^@]+@[^@]+$"}
        },
        "rollbacks": {
          "description": "Has no effect: a rollback always passes prune, policies that limit a change, freezes and a broken branch.",
          "enum": ["always"]
        },
        "schemas": {
          "description": "With 'enforce', every matching schema can refuse a commit, and a rule with only a schema publishes nothing. If omitted, violations that are already live stay warnings.",
          "enum": ["enforce"]
        },
        "formats": {
          "description": "With 'enforce', formats beyond a schema's own draft, such as cidr and go-duration, can refuse a commit. If omitted, violations that are already live stay warnings.",
          "enum": ["enforce"]
        },
        "overwritten": {
          "description": "With 'skip', a waiting value that a later commit overwrites never goes live: the commits share a revision.",
          "enum": ["apply", "skip"], "default": "skip"
        },
        "freeze": {
          "description": "Time windows in which no commits are applied.",
          "type": "array", "maxItems": 100,
          "items": {
            "type": "object",
            "required": ["cron", "duration"],
            "additionalProperties": false,
            "properties": {
              "cron": {
                "description": "The start, as a cron expression: minute, hour, day of month, month, day of week.",
                "type": "string", "pattern": "^[ \\t]*([^ \\t]+[ \\t]+){4}[^ \\t]+[ \\t]*$"
              },
              "under": {
                "description": "Holds only the sources that publish keys under these prefixes. * matches one segment.",
                "type": "array", "minItems": 1, "maxItems": 100, "items": {"type": "string", "minLength": 1}
              },
              "duration": {
                "description": "The duration, such as 30m, 60h or 1d12h; at most 366d.",
                "type": "string", "pattern": "^(?=.)([0-9]{1,6}d)?([0-9]{1,6}h)?([0-9]{1,6}m)?$"
              },
              "timezone": {
                "description": "An IANA time zone name.",
                "type": "string", "default": "UTC"
              }
            }
          }
        },
        "rollout": \#(rollout.replacing("\n", with: "\n    ")),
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
          "description": "Whether nulls that remove nothing are published. By default, they are dropped with a warning.",
          "enum": ["keep", "drop"]
        }
      }
    }

    """#
}
