import ArgumentParser
import OpenID
import ServerSettings

extension IssuerSetting.ClientAuthMethod: ExpressibleByArgument {}

/// Flags for tokens of an OpenID Connect issuer, named like those of Kubernetes.
struct IssuerOptions: ParsableArguments {
  @Option(help: "The URL of the OIDC issuer, exactly as in the 'iss' claim of its tokens.")
  var oidcIssuerUrl = environment("OIDC_ISSUER_URL", "")

  @Option(help: "The client ID, which tokens must have as their audience ('aud').")
  var oidcClientId = environment("OIDC_CLIENT_ID", "")

  @Option(help: "The ID of a separate, public client for 'configsync login'.")
  var oidcCliClientId: String = environment("OIDC_CLI_CLIENT_ID", "")

  @Option(help: "The claim to use as the user name.")
  var oidcUsernameClaim = environment("OIDC_USERNAME_CLAIM", "sub")

  @Option(
    help: "A prefix for user names, which prevents the issuer from impersonating other users.")
  var oidcUsernamePrefix = environment("OIDC_USERNAME_PREFIX", "oidc:")

  @Option(help: "The claim that lists the user's groups, such as groups or realm_access.roles.")
  var oidcGroupsClaim: String = environment("OIDC_GROUPS_CLAIM", "")

  @Option(help: "The prefix of group names. Default: --oidc-username-prefix.")
  var oidcGroupsPrefix: String = environment("OIDC_GROUPS_PREFIX", "")

  @Option(help: "A CLAIM=VALUE pair that tokens must contain. Repeat for more claims or values.")
  var oidcRequiredClaim: [String] = environment("OIDC_REQUIRED_CLAIM", "").commaSeparated

  @Option(
    help: "A PEM file with the CAs that verify the issuer's certificate. Default: the system CAs.")
  var oidcCaFile: String = environment("OIDC_CA_FILE", "")

  @Option(help: "A file with the issuer's keys (JWKS). Default: fetch them from the issuer.")
  var oidcJwksFile = environment("OIDC_JWKS_FILE", "")

  @Option(
    help: "The interval at which the issuer's keys are fetched. 0: use only --oidc-jwks-file.")
  var oidcJwksRefresh: TimeSpan = environment(
    "OIDC_JWKS_REFRESH", TimeSpan(IssuerSetting().keyRefresh))

  @Option(help: "For the console: a file with the client secret, if the issuer requires one.")
  var oidcClientSecretFile = environment("OIDC_CLIENT_SECRET_FILE", "")

  @Option(help: "How the console sends the client secret. 'auto' follows the discovery document.")
  var oidcClientAuthMethod: IssuerSetting.ClientAuthMethod = environmentChoice(
    "OIDC_CLIENT_AUTH_METHOD", IssuerSetting.ClientAuthMethod.auto)

  @Option(
    help: """
      The scopes to request at sign-in, comma-separated. Default: chosen from those the issuer \
      supports.
      """)
  var oidcScopes: String = environment("OIDC_SCOPES", "")

  @Option(help: "A YAML file with additional issuers, such as one for CI.")
  var oidcConfig: String = environment("OIDC_CONFIG", "")

  /// Returns the issuer of the flags, if any, and then those of `--oidc-config`.
  func settings() throws -> [IssuerSetting] {
    let given: [String] = [oidcIssuerUrl, oidcClientId, oidcJwksFile, oidcCaFile, oidcGroupsClaim]
    let hasFlags: Bool = (given + oidcRequiredClaim).contains { !$0.isEmpty }
    var issuers: [IssuerSetting] = hasFlags ? [try settingOfFlags()] : []
    if !oidcConfig.isEmpty { issuers += try IssuerFileReader.read(oidcConfig) }
    try IssuerSetting.check(issuers)
    return issuers
  }

  private func settingOfFlags() throws -> IssuerSetting {
    func optional(_ value: String) -> String? { value.isEmpty ? nil : value }
    var issuer: IssuerSetting = IssuerSetting()
    issuer.url = oidcIssuerUrl
    issuer.clientID = oidcClientId
    issuer.cliClientID = optional(oidcCliClientId)
    issuer.usernameClaim = oidcUsernameClaim
    issuer.usernamePrefix = oidcUsernamePrefix
    issuer.groupsClaim = optional(oidcGroupsClaim)
    issuer.groupsPrefix = optional(oidcGroupsPrefix)
    issuer.caFile = optional(oidcCaFile)
    issuer.keyFile = optional(oidcJwksFile)
    issuer.keyRefresh = oidcJwksRefresh.duration
    issuer.clientSecretFile = optional(oidcClientSecretFile)
    issuer.clientAuthMethod = oidcClientAuthMethod
    issuer.scopes = oidcScopes.split { $0 == "," || $0 == " " }.map(String.init)
    for requirement in oidcRequiredClaim {
      let parts: [String] = requirement.split(separator: "=", maxSplits: 1).map(String.init)
      guard parts.count == 2 else {
        throw ValidationError("--oidc-required-claim must have the form CLAIM=VALUE")
      }
      issuer.requiredClaims[parts[0], default: []].append(parts[1])
    }
    return issuer
  }
}
