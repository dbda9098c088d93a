extension ConfigurationSchema {
  /// The schema of the `rollout` block, which the reconciler's config file shares.
  package static let rollout: String = #"""
    {
      "description": "Stages commits: canaries get a change first, and it goes live only if they stay healthy.",
      "type": "object",
      "required": ["folders", "steps"],
      "additionalProperties": false,
      "properties": {
        "folders": {
          "description": "Patterns of the staged prefixes, such as /production/*/.",
          "type": "array", "minItems": 1, "maxItems": 100,
          "items": {"type": "string", "minLength": 1}
        },
    \#(stepsAndChecks(indent: 4)),
        "overrides": {
          "description": "Steps or checks that replace the common ones under a prefix.",
          "type": "object", "maxProperties": 100,
          "additionalProperties": {
            "type": "object",
            "additionalProperties": false,
            "properties": {
    \#(stepsAndChecks(indent: 10))
            }
          }
        },
        "maxFailed": {
          "description": "The share of canaries that may fail, rounded down.",
          "type": ["string", "integer"], "maximum": 0, "pattern": "^[0-9.]+%$", "default": "1%"
        },
        "timeout": {
          "description": "How long a rollout may be stalled before it fails.",
          "type": "string", "pattern": "^([0-9.]+[dhms]+)+$", "default": "1h"
        },
        "withoutConsumers": {
          "description": "Whether a change to a prefix without canaries waits or passes.",
          "enum": ["hold", "pass"], "default": "hold"
        },
        "revertWindow": {
          "description": "How long a previously live state can be restored without a bake.",
          "type": ["string", "integer"], "maximum": 0, "pattern": "^([0-9.]+[dhms]+)+$",
          "default": "24h"
        }
      }
    }
    """#

  private static func stepsAndChecks(indent: Int) -> String {
    #"""
    "steps": {
      "description": "The steps, in order. A canary stays selected in later steps.",
      "type": "array", "minItems": 1, "maxItems": 100,
      "items": {
        "type": "object",
        "required": ["percent", "bake"],
        "additionalProperties": false,
        "properties": {
          "under": {
            "description": "Selects only consumers under this prefix.",
            "type": "string", "minLength": 1
          },
          "labels": {
            "description": "Selects only instances with all of these labels.",
            "type": "object", "additionalProperties": {"type": "string"}
          },
          "percent": {
            "description": "The share of instances to select, rounded up.",
            "type": ["number", "string"], "exclusiveMinimum": 0, "maximum": 100,
            "pattern": "^[0-9.]+%$"
          },
          "bake": {
            "description": "How long the canaries must stay healthy, such as 10m.",
            "type": ["string", "integer"], "maximum": 0, "pattern": "^([0-9.]+[dhms]+)+$"
          },
          "approval": {
            "description": "Waits for 'configsync rollout approve' after the bake.",
            "type": "boolean", "default": false
          }
        }
      }
    },
    "checks": {
      "description": "Names of health checks from the reconciler's config file.",
      "type": "array", "maxItems": 100, "uniqueItems": true,
      "items": {"type": "string", "pattern": "^[A-Za-z0-9._-]+$"}
    }
    """#.split(separator: "\n").map { String(repeating: " ", count: indent) + $0 }.joined(
      separator: "\n")
  }
}
