import Sidecar

extension SchemaNode {
  /// The schema of `render --config`, which `RenderFileReader` reads.
  static let render: SchemaNode = .file(
    "render.yaml", "The files that 'configsync render' keeps up to date.", required: ["outputs"],
    [
      ("outputs", .list("The files and directories to write.", minimum: 1, of: output)),
      ("check", .string("A shell command that validates the new files.")),
      ("command", .string("A shell command that runs after a change.")),
      ("commandTimeout", .duration("The time limit for each command.")),
      (
        "initialReload",
        .choice(
          "Whether the command runs at startup.",
          RenderCommands.InitialReload.allCases.map(\.rawValue))
      ),
    ])

  /// The schema of `ContextFile`.
  static let contexts: SchemaNode = .file(
    "contexts.yaml", "Saved clusters and credentials for the command line.",
    [
      ("current", .string("The context that commands use by default.")),
      ("contexts", .dictionary("The contexts by name.", of: context)),
    ])

  private static let output: SchemaNode = .map(
    "",
    [
      ("file", .string("The file to write.")),
      ("directory", .string("A directory to write, with one file for each key.")),
      ("key", .string("The single key to read.")),
      ("prefix", .oneOrMore("The prefixes to read.")),
      ("format", .choice("The file's format.", RenderOutput.Encoding.formatNames)),
      ("template", .string("A template file, instead of a format.")),
      ("delimiters", .string("The template's two markers, separated by a space.")),
      ("strings", .oneOrMore("Keys to write as strings, whatever their type.")),
      ("allowEmpty", .boolean("Writes the output even if there are no keys.")),
      (
        "name",
        .string(
          "The output's name in the commands' environment.", pattern: "^[A-Za-z][A-Za-z0-9_]*$")
      ),
      ("mode", .string("The file mode, quoted, such as \"0640\".")),
      ("owner", .typed("USER or USER:GROUP.", ["string", "integer"])),
      ("variablePrefix", .string("A prefix for the names of environment variables.")),
      (
        "variableCase",
        .choice("The case of those names.", Variables.Naming.Case.allCases.map(\.rawValue))
      ),
      ("variableSeparator", .string("The replacement for '/' in those names.")),
    ])

  private static let context: SchemaNode = .map(
    "", required: ["endpoints"],
    [
      ("endpoints", .oneOrMore("The cluster's client URLs.")),
      ("group", .string("The name that the clusters of one repository share.")),
      ("caFile", .string("A PEM file with the CAs that verify the endpoints.")),
      ("certFile", .string("A PEM file with the client certificate.")),
      ("keyFile", .string("A PEM file with its private key.")),
      ("user", .string("The user to authenticate as.", pattern: "^[^:]+$")),
      ("passwordFile", .string("A file with the user's password.")),
      ("tokenFile", .string("A file with an OIDC token, instead of a user.")),
      ("insecureSkipTlsVerify", .boolean("Skips server certificate verification.")),
    ])
}
