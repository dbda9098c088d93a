import ArgumentParser
import Console

/// Flags for tokens of an OpenID Connect issuer, named like those of Kubernetes.
struct IssuerOptions: ParsableArguments {
  @Option(help: "The issuer ('iss') whose tokens name users.")
  var oidcIssuerUrl = environment("OIDC_ISSUER_URL", "")

  @Option(help: "The audience ('aud') that its tokens must have.")
  var oidcClientId = environment("OIDC_CLIENT_ID", "")

  @Option(help: "The claim that names the user.")
  var oidcUsernameClaim = environment("OIDC_USERNAME_CLAIM", "sub")

  @Option(help: "A text before that name, so that the issuer can't name other users.")
  var oidcUsernamePrefix = environment("OIDC_USERNAME_PREFIX", "oidc:")

  @Option(help: "A file with the issuer's keys (JWKS). It is read again when it changes.")
  var oidcJwksFile = environment("OIDC_JWKS_FILE", "")

  @Option(help: "For the console: a file with the client's secret, if the issuer asks for one.")
  var oidcClientSecretFile = environment("OIDC_CLIENT_SECRET_FILE", "")

  /// The issuer at which people sign in to the console; nil without one.
  var forConsole: Issuer? {
    guard !oidcIssuerUrl.isEmpty else { return nil }
    return Issuer(
      url: oidcIssuerUrl, clientID: oidcClientId,
      secretFile: oidcClientSecretFile.isEmpty ? nil : oidcClientSecretFile)
  }
}
