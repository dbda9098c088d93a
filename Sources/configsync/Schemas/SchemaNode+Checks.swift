import Compiler

extension SchemaNode {
  /// The settings of a source's rollouts in the reconciler's config file.
  static let rolloutFields: [(String, SchemaNode)] = [
    ("rollout", SchemaNode(json: ConfigurationSchema.rollout)),
    ("checks", .dictionary("The health checks that rollouts can use, by name.", of: check)),
    ("selectionTTL", .duration("How long canaries keep a candidate without a reconciler.")),
  ]

  private static let check: SchemaNode = .map(
    "", required: ["prometheus", "query", "max"],
    [
      ("prometheus", prometheus),
      ("query", .string("PromQL. Its strings can use {{canary}}, {{baseline}} and {{folder}}.")),
      ("max", .typed("The highest healthy result.", ["number"])),
      ("delay", .duration("The time from the start of a step until the first query.")),
      ("interval", .duration("The time between queries.")),
    ])

  private static let prometheus: SchemaNode = .map(
    "The server to query.", required: ["url"],
    [
      ("url", .string("The URL, without /api/v1/query.", pattern: "^https?://[^@?#]+$")),
      ("tokenFile", .string("A file with a bearer token.")),
      ("user", .string("The user for basic authentication.")),
      ("passwordFile", .string("A file with that user's password.")),
      ("caFile", .string("A PEM file with the CAs that verify the server.")),
      ("tenant", .string("The value of the X-Scope-OrgID header.")),
    ])
}
