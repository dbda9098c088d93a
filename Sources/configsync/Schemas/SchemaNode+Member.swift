import OpenID
import ServerSettings

extension SchemaNode {
  /// The schema of `server --encryption-config`, which `EncryptionFileReader` reads.
  static let encryption: SchemaNode = .file(
    "encryption.yaml", "A member's settings for encryption at rest.", required: ["masterKeys"],
    [
      ("masterKeys", .list("The keys that encrypt the data keys.", minimum: 1, of: masterKey)),
      ("prefixes", .list("Prefixes whose values are always encrypted.", of: .string(""))),
      ("checkInterval", .duration("How often the master keys are checked.")),
      ("grace", .duration("How long values stay readable while no master key is available.")),
    ])

  /// The schema of `server --oidc-config`, which `IssuerFileReader` reads.
  static let issuers: SchemaNode = .file(
    "issuers.yaml", "The OIDC issuers that a member trusts.", required: ["issuers"],
    [("issuers", .list("The issuers.", of: issuer))])

  /// The schema of `server --config-file`, which has etcd's format.
  static var etcd: SchemaNode {
    let value: SchemaNode = .typed("", ["string", "number", "boolean", "array", "null"])
    let sections: [(String, SchemaNode)] = EtcdCommandLine.fileSections.map { section in
      (section.name, .map("TLS settings.", section.settings.map { ($0, value) }))
    }
    return SchemaNode.map(
      "A member's settings in etcd's format. Some have no effect, or are unsupported.",
      EtcdCommandLine.fileSettings.map { ($0, value) } + sections
    ).titled("etcd.yaml")
  }

  private static let masterKey: SchemaNode = .map(
    "",
    [
      (
        "local",
        .map(
          "A key on this host. Set one of the two fields.",
          [
            ("file", .string("The key file.")),
            ("credential", .string("The name of a systemd credential.")),
          ])
      ),
      (
        "aws-kms",
        .map(
          "A key in AWS KMS.", required: ["key"],
          [
            ("key", .string("The key's ARN, ID or alias.")), ("region", .string("The AWS region.")),
            ("profile", .string("The AWS profile.")),
          ])
      ),
      (
        "vault",
        .map(
          "A key in Vault's transit engine.", required: ["key"],
          [
            ("key", .string("The key's name.")),
            ("mount", .string("The engine's mount path. Default: transit.")),
          ] + vaultFields)
      ),
    ])

  private static let scalars: [String] = ["string", "number", "boolean"]

  private static let issuer: SchemaNode = .map(
    "", required: ["name"],
    [
      ("name", .string("The issuer's name.", pattern: "^[a-z0-9][a-z0-9-]{0,62}$")),
      ("displayName", .string("The name on the console's sign-in page.")),
      ("url", .string("The issuer's URL, as in the iss claim. Default: that of tokenFile.")),
      ("clientId", .typed("The client ID with which people sign in.", scalars)),
      ("cliClientId", .typed("A separate client ID for 'configsync login'.", scalars)),
      ("audiences", .oneOrMore("Additional accepted values of the aud claim.", scalars)),
      ("clientSecretFile", .string("A file with the client secret.")),
      (
        "clientAuthMethod",
        .choice(
          "How the client secret is sent.", IssuerSetting.ClientAuthMethod.allCases.map(\.rawValue))
      ),
      ("scopes", .oneOrMore("The scopes to request.", scalars)),
      ("caFile", .string("A PEM file with the CAs that verify the issuer.")),
      ("jwksFile", .string("A file with the issuer's public keys.")),
      ("jwksUrl", .string("The URL of the issuer's public keys. Default: from discovery.")),
      ("tokenFile", .string("A file with the bearer token for jwksUrl.")),
      ("jwksRefresh", .duration("How often the public keys are fetched.")),
      ("usernameClaim", .string("The claim with the user name.")),
      ("usernamePrefix", .string("The prefix of user names. Default: NAME:", pattern: ":$")),
      ("groupsClaim", .string("The claim with the user's groups.")),
      ("groupsPrefix", .string("The prefix of group names.", pattern: ":$")),
      (
        "requiredClaims",
        .dictionary("The accepted values of each required claim.", of: .oneOrMore("", scalars))
      ),
    ])
}
