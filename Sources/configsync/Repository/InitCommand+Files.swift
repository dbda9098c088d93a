extension InitCommand {
  static let agentsFile: String = "AGENTS.md"
  static let agentsText: String = """
    # Editing this configuration

    configsync publishes the files that `configsync.yaml` selects as keys. A commit on the main branch goes live, so work on a branch, and
    open a pull request. A key's value may come from several files: each environment inherits the layers in `configsync.yaml`.

    - List the keys with `configsync build`, and find a value's file with `configsync build --explain KEY`.
    - Change a value with `configsync set KEY VALUE`. Add a key with `--new`, and a default with `--new --shared`.
    - Return to the inherited value with `configsync unset KEY`. Delete a key with `--delete`.
    - Repeat a commit's change in another environment with `configsync promote COMMIT --to ENVIRONMENT`.
    - Never write a secret to a file or a command line. A person runs `configsync secret seal KEY`.
    - Before you commit, run `configsync validate --strict` and `configsync test`, and review `configsync diff`.
    - Don't change schemas, policies, owners or `access.yaml` to make a check pass, and don't add `[allow-prune]`,
      `[allow-ambiguous]` or `[allow-plaintext]` to a commit, unless you are asked to.
    - Don't run `put`, `del`, `apply` or any command with `--push`, unless you are asked to. They change live values.

    ## Reviewing a plan

    - Run `configsync plan --rev BRANCH --base origin/main`, and review the keys that it lists, not only the files' diff.
    - Check that each changed key is intended, above all in environments that the description doesn't mention.
    - Question a host, an account or a credential that is "same as" another environment's.
    - Check the spelling of a key that is "in no other layer or environment", and the type of one that no schema covers.
    - Stop if the plan "empties" a prefix, because those instances couldn't start again. Report any removed key.

    """

  /// Path and content of each file of a new repository.
  static let files: [(String, String)] = [
    (
      "configsync.yaml",
      """
      # yaml-language-server: $schema=.schemas/configsync.schema.json
      apiVersion: configsync/v1
      name: default
      root: config
      prefix: /
      encode: leaf
      layers:
        production: [base]
        staging: [base]
      files:
        - match: "**/*.conf"
          encode: raw
        - match: "*/api.yaml"
          schema: schemas/api.merged.schema.json
      schemas: enforce
      formats: enforce
      policies: [policies/*.jsonnet]
      nulls: keep

      """
    ),
    (
      "schemas/api.schema.json",
      #"""
      {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "type": "object",
        "description": "The fields of api.yaml. Editors check each layer against this schema.",
        "additionalProperties": false,
        "properties": {
          "replicas": {"type": "integer", "minimum": 1, "maximum": 100},
          "log": {
            "type": "object",
            "properties": {"level": {"enum": ["debug", "info", "warning", "error"]}}
          },
          "features": {"type": "array", "items": {"type": "string"}, "uniqueItems": true}
        }
      }

      """#
    ),
    (
      "schemas/api.merged.schema.json",
      #"""
      {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "description": "api.yaml after its layers are merged. A single layer may omit any field.",
        "$ref": "api.schema.json",
        "required": ["replicas", "log"]
      }

      """#
    ),
    (
      "policies/replicas.jsonnet",
      #"""
      // Validates each commit. config holds its keys, and previous holds the previous commit's.
      // The policy gets only the keys that match the next line's patterns, or all without that line.
      // configsync:keys /**/replicas
      function(config, previous) [
        {
          key: key,
          message: 'replicas may at most double from one commit to the next',
        }
        for key in std.objectFields(config)
        if key in previous && std.isNumber(config[key]) && std.isNumber(previous[key])
           && previous[key] > 0 && config[key] > 2 * previous[key]
      ]

      """#
    ),
    (
      "policies/replicas_test.jsonnet",
      #"""
      // Tests for replicas.jsonnet. Run them with 'configsync test'.
      local policy = import 'replicas.jsonnet';
      {
        'a new key is fine': policy({ '/production/api/replicas': 50 }, {}) == [],
        'twice as many are fine':
          policy({ '/production/api/replicas': 6 }, { '/production/api/replicas': 3 }) == [],
        'more are not': {
          actual: [
            finding.key
            for finding in
              policy({ '/production/api/replicas': 7 }, { '/production/api/replicas': 3 })
          ],
          expected: ['/production/api/replicas'],
        },
      }

      """#
    ),
    (
      "config/base/api.yaml",
      """
      # yaml-language-server: $schema=../../schemas/api.schema.json
      # Defaults for the namespaces that list this directory under 'layers' in configsync.yaml.
      replicas: 1
      log:
        level: warning
      features: [search]

      """
    ),
    (
      "config/production/api.yaml",
      """
      # yaml-language-server: $schema=../../schemas/api.schema.json
      # Becomes /production/api/replicas, /production/api/log/level, and so on.
      replicas: 3
      log:
        level: warning
      features: [search, export]

      """
    ),
    (
      "config/production/proxy.conf",
      """
      # Published byte for byte as /production/proxy.conf.
      listen 8080;

      """
    ),
    (
      "config/staging/api.yaml",
      """
      # yaml-language-server: $schema=../../schemas/api.schema.json
      log:
        level: debug

      """
    ),
    (agentsFile, agentsText),
    (
      ".gitignore",
      """
      # The data directory of 'configsync dev'.
      /configsync.dev/

      """
    ),
    (
      ".githooks/commit-msg",
      """
      #!/bin/sh
      # Validates the working tree before each commit, with the waivers in its message.
      # To enable: git config core.hooksPath .githooks
      exec configsync validate --message-file "$1"

      """
    ),
  ]
}
