import Compiler

extension SchemaNode {
  /// The settings of a source's rollouts in the reconciler's config file.
  static let rolloutFields: [(String, SchemaNode)] = [
    ("rollout", SchemaNode(json: ConfigurationSchema.rollout)),
    ("checks", .dictionary("The health checks that rollouts can use, by name.", of: check)),
    ("selectionTTL", .duration("How long canaries keep a candidate without a reconciler.")),
  ]

  private static let check: SchemaNode = .map(
    "Either 'http', or 'prometheus' with 'query' and 'max'.",
    [
      ("http", endpoint("A service that judges the canaries.", url: "The URL to post to.")),
      ("prometheus", prometheus),
      ("query", .string("PromQL. Its strings can use {{canary}}, {{baseline}} and {{folder}}.")),
      ("max", .typed("The highest healthy result.", ["number"])),
      (
        "programs",
        .list(
          "The declared programs that are its canaries and its baseline.", minimum: 1,
          of: .string("The name of a program."))
      ),
      ("delay", .duration("The time from the start of a step until the first query.")),
      ("interval", .duration("The time between queries.")),
    ])

  private static let prometheus: SchemaNode = endpoint(
    "The server to query.", url: "The URL, without /api/v1/query.",
    extra: [("parameters", .dictionary("Extra parameters of each query.", of: scalar))])

  private static let scalar: SchemaNode = .typed("", ["string", "number", "boolean"])

  private static let signature: SchemaNode = .map(
    "Signs requests with AWS Signature Version 4.", required: ["region"],
    [
      ("region", .string("The AWS region.")),
      ("service", .string("The signing name of the service. The default is aps.")),
      ("profile", .string("A profile in the shared credentials file.")),
    ])

  private static func endpoint(
    _ description: String, url: String, extra: [(String, SchemaNode)] = []
  ) -> SchemaNode {
    let fields: [(String, SchemaNode)] = [
      ("url", .string(url, pattern: "^https?://[^@?#]+$")),
      ("tokenFile", .string("A file with a bearer token.")),
      ("user", .string("The user for basic authentication.")),
      ("passwordFile", .string("A file with that user's password.")),
      ("caFile", .string("A PEM file with the CAs that verify the server.")),
      ("certFile", .string("A PEM file with a client certificate.")),
      ("keyFile", .string("A PEM file with that certificate's key.")),
      ("tenant", .string("The value of the X-Scope-OrgID header.")),
      ("headers", .dictionary("Extra headers.", of: scalar)),
      ("headerFiles", .dictionary("Headers whose values are read from files.", of: .string(""))),
      ("sigv4", signature),
    ]
    return .map(description, required: ["url"], fields + extra)
  }
}
