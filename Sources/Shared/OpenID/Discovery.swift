package import Foundation

/// The discovery document of an issuer (OpenID Connect Discovery 1.0, section 3). Issuers for
/// workloads publish little more than `jwks_uri`, so every other field is optional.
package struct Discovery: Decodable, Hashable, Sendable {
  package var issuer: String
  package var jwksURI: String?
  package var authorizationEndpoint: String?
  package var tokenEndpoint: String?
  package var deviceAuthorizationEndpoint: String?
  package var revocationEndpoint: String?
  package var userinfoEndpoint: String?
  package var tokenEndpointAuthMethods: [String]?
  package var scopesSupported: [String]?

  private enum CodingKeys: String, CodingKey {
    case issuer
    case jwksURI = "jwks_uri"
    case authorizationEndpoint = "authorization_endpoint"
    case tokenEndpoint = "token_endpoint"
    case deviceAuthorizationEndpoint = "device_authorization_endpoint"
    case revocationEndpoint = "revocation_endpoint"
    case userinfoEndpoint = "userinfo_endpoint"
    case tokenEndpointAuthMethods = "token_endpoint_auth_methods_supported"
    case scopesSupported = "scopes_supported"
  }

  static let path: String = "/.well-known/openid-configuration"

  /// Parses a document, and checks that it describes the issuer that was asked.
  package init(parsing body: Data, of url: String) throws(OpenIDError) {
    guard let found: Discovery = try? JSONDecoder().decode(Discovery.self, from: body) else {
      throw OpenIDError(
        "the response from \(Discovery.address(of: url)) is not a discovery document")
    }
    guard found.issuer.utf8.elementsEqual(url.utf8) else {
      let stated: String = String(found.issuer.unicodeScalars.prefix(200)).debugDescription
      throw OpenIDError(
        "the discovery document names the issuer \(stated), but \"\(url)\" is configured; "
          + "they must match exactly, including a trailing slash")
    }
    self = found
  }

  /// Returns the URL of an issuer's discovery document.
  package static func address(of issuer: String) -> String {
    (issuer.hasSuffix("/") ? String(issuer.dropLast()) : issuer) + path
  }

  /// Returns the URL if it has no credentials, and either uses TLS or stays on this machine.
  package static func secureURL(_ text: String) -> URL? {
    guard let url: URL = URL(string: text), let host: String = url.host, !host.isEmpty,
      url.user == nil, url.password == nil
    else { return nil }
    let isLoopback: Bool = ["localhost", "127.0.0.1", "::1"].contains(host)
    return url.scheme == "https" || (url.scheme == "http" && isLoopback) ? url : nil
  }

  /// Returns the URL in a field of this document.
  ///
  /// - Parameter field: the field's name, for errors.
  /// - Throws: if the field is missing, or less secure than the issuer's own URL.
  package func endpoint(_ value: String?, named field: String) throws(OpenIDError) -> URL {
    guard let value, !value.isEmpty else {
      throw OpenIDError("the discovery document of \(issuer) has no \(field)")
    }
    guard let url: URL = Discovery.secureURL(value),
      url.scheme == "https" || !issuer.hasPrefix("https:")
    else { throw OpenIDError("the \(field) of \(issuer) is not an https:// URL") }
    return url
  }
}
