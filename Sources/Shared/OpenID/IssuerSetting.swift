import Foundation

/// An OpenID Connect issuer whose tokens a member accepts. The names follow Kubernetes' flags.
package struct IssuerSetting: Hashable, Sendable {
  /// The way in which a confidential client sends its secret (RFC 6749, section 2.3.1).
  package enum ClientAuthMethod: String, CaseIterable, Sendable {
    /// The discovery document decides.
    case auto
    case basic = "client_secret_basic"
    case post = "client_secret_post"
  }

  /// The issuer's name in logs, metrics and `configsync login`.
  package var name: String = "default"
  /// The label of the console's sign-in button; nil for the default.
  package var displayName: String?
  /// The `iss` of the tokens, which is compared byte for byte.
  package var url: String = ""
  /// The client ID of the console, and an audience that tokens may have; empty for none.
  package var clientID: String = ""
  /// The ID of a separate, public client for `configsync login`. It is an audience, too.
  package var cliClientID: String?
  /// Further audiences that tokens may have.
  package var extraAudiences: [String] = []
  /// True if people sign in at this issuer; false for one of workloads, such as a CI system.
  package var signIn: Bool = true
  package var clientSecretFile: String?
  package var clientAuthMethod: ClientAuthMethod = .auto
  /// The scopes of a sign-in; empty to choose them from the discovery document.
  package var scopes: [String] = []
  /// A PEM file with the CAs of the issuer's certificate; nil for those of the system.
  package var caFile: String?

  /// A file with the issuer's public keys (RFC 7517); nil to fetch them at the start.
  package var keyFile: String?
  /// The URL of the keys; nil to take `jwks_uri` from the discovery document.
  package var keysURL: String?
  /// A file with the bearer token that `keysURL` requires, as Kubernetes does. It is sent nowhere else.
  package var keysTokenFile: String?
  /// The interval at which keys are fetched; zero to use only `keyFile`.
  package var keyRefresh: Duration = .seconds(300)

  package var usernameClaim: String = "sub"
  /// The prefix of user names, which keeps the issuer from naming users that it does not manage.
  package var usernamePrefix: String = "oidc:"
  /// The claim that lists the user's groups; nil to ignore groups.
  package var groupsClaim: String?
  /// The prefix of group names; nil for `usernamePrefix`.
  package var groupsPrefix: String?
  /// The claims that a token must have, each with its permitted values. A `*` at the end of a value
  /// matches any suffix.
  package var requiredClaims: [String: [String]] = [:]

  package init() {}

  /// The values of `aud`, of which a token must have one.
  package var audiences: [String] {
    ([clientID, cliClientID ?? ""] + extraAudiences).filter { !$0.isEmpty }
  }

  package var effectiveGroupsPrefix: String { groupsPrefix ?? usernamePrefix }

  /// True if a member may ask the issuer for its keys.
  package var fetchesKeys: Bool {
    keyRefresh > .zero && Discovery.secureURL(keysURL ?? url) != nil
  }
}

/// A wrong setting, or a failed request to an issuer. It never quotes a token or a response body.
package struct OpenIDError: Error, Hashable, CustomStringConvertible {
  package var description: String

  package init(_ description: String) { self.description = description }
}

extension IssuerSetting {
  /// Issuers that sign tokens with any audience for anyone who has an account.
  private static let sharedIssuers: [String] = [
    "https://gitlab.com", "https://token.actions.githubusercontent.com",
  ]

  /// Checks each issuer, and that none can name the users or groups of another.
  package static func check(_ issuers: [IssuerSetting]) throws(OpenIDError) {
    guard issuers.count <= OpenIDLimits.issuers else {
      throw OpenIDError("at most \(OpenIDLimits.issuers) OIDC issuers are supported")
    }
    for (index, issuer) in issuers.enumerated() {
      if let problem: String = issuer.problem {
        throw OpenIDError("OIDC issuer '\(issuer.name)': \(problem)")
      }
      for earlier in issuers[..<index] {
        guard let conflict: String = issuer.conflict(with: earlier) else { continue }
        throw OpenIDError("OIDC issuers '\(earlier.name)' and '\(issuer.name)' \(conflict)")
      }
    }
  }

  private var problem: String? {
    if url.isEmpty { return "--oidc-issuer-url is missing" }
    // The URL appears in logs, so this check comes before any message that could quote it.
    if url.contains(/^[A-Za-z]+:\/\/.*@/) { return "the URL must not contain credentials" }
    if audiences.isEmpty { return "--oidc-client-id is missing" }
    if usernameClaim.isEmpty { return "--oidc-username-claim is empty" }
    if url.hasSuffix(Discovery.path) { return "remove '\(Discovery.path)' from the URL" }
    if let keysURL, Discovery.secureURL(keysURL) == nil {
      return "the JWKS URL must be https://, or http:// on a loopback address, without credentials"
    }
    if keysTokenFile != nil, keysURL == nil { return "tokenFile requires jwksUrl" }
    if keyFile == nil, keyRefresh == .zero {
      return "a refresh interval of 0 requires a JWKS file"
    }
    if keyFile == nil, !fetchesKeys {
      return "to fetch keys, the URL must be https://, or http:// on a loopback address; "
        + "otherwise provide a JWKS file"
    }
    if groupsClaim != nil, requiredClaims.isEmpty, IssuerSetting.sharedIssuers.contains(url) {
      return "anyone can get a token from \(url), so a groups claim needs required claims that "
        + "identify your organization"
    }
    return nil
  }

  private func conflict(with other: IssuerSetting) -> String? {
    if name == other.name { return "have the same name" }
    if url == other.url, audiences.contains(where: other.audiences.contains) {
      return "have the same URL and audience"
    }
    if IssuerSetting.overlap(usernamePrefix, other.usernamePrefix) {
      return "could have colliding user names: neither username prefix may begin with the other"
    }
    if groupsClaim != nil, other.groupsClaim != nil,
      IssuerSetting.overlap(effectiveGroupsPrefix, other.effectiveGroupsPrefix)
    {
      return "could have colliding group names: neither groups prefix may begin with the other"
    }
    return nil
  }

  private static func overlap(_ first: String, _ second: String) -> Bool {
    first.utf8.starts(with: second.utf8) || second.utf8.starts(with: first.utf8)
  }
}

package enum OpenIDLimits {
  /// Issuers of one member. With more, it does not start.
  package static let issuers: Int = 32
  /// Size of an issuer's response. A larger one fails the request.
  package static let responseBytes: Int = 1 << 20
  /// Time for one request to an issuer, after which it fails.
  package static let timeout: Duration = .seconds(10)
  /// Redirects that the request for a public document follows. A further one fails it.
  package static let redirects: Int = 3
}
