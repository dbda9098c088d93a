import Foundation
import OutboundHTTP
import Synchronization
import TextCoding

/// An OAuth 2.0 client of one issuer (RFC 6749), for the console and for `configsync login`.
///
/// A discovery document lists the authentication methods of the issuer, not the one that this client
/// is registered for. With `auto`, a refusal is therefore followed by one request with the other
/// method, and the method that worked is remembered.
package final class OAuthClient: Sendable {
  package typealias AuthMethod = IssuerSetting.ClientAuthMethod

  package let issuer: IssuerClient
  package let clientID: String
  private let configuredMethod: AuthMethod
  private let secret: @Sendable () throws -> String?
  private let learnedMethod: Mutex<AuthMethod?> = Mutex(nil)

  /// - Parameter secret: returns the client secret for each request; nil for a public client.
  package init(
    issuer: IssuerClient, clientID: String, authMethod: AuthMethod,
    secret: @escaping @Sendable () throws -> String?
  ) {
    self.issuer = issuer
    self.clientID = clientID
    self.configuredMethod = authMethod
    self.secret = secret
  }

  /// The method that the issuer has accepted, or else the configured one.
  package var authMethod: AuthMethod { learnedMethod.withLock { $0 } ?? configuredMethod }

  /// Exchanges a refresh token. The response may lack an ID token, and may rotate the refresh token.
  package func refresh(_ token: String, discovery: Discovery) async throws -> IssuedTokens {
    try await requestTokens(
      ["grant_type": "refresh_token", "refresh_token": token], discovery: discovery)
  }

  /// Revokes a refresh token (RFC 7009).
  package func revoke(refreshToken: String, discovery: Discovery) async throws {
    _ = try await post(
      ["token": refreshToken, "token_type_hint": "refresh_token"],
      to: discovery.endpoint(discovery.revocationEndpoint, named: "revocation_endpoint"),
      discovery: discovery)
  }

  func requestTokens(_ fields: [String: String], discovery: Discovery) async throws -> IssuedTokens
  {
    let url: URL = try discovery.endpoint(discovery.tokenEndpoint, named: "token_endpoint")
    return try IssuedTokens(parsing: await post(fields, to: url, discovery: discovery))
  }

  /// Posts a form as this client, and returns the body of the response.
  ///
  /// - Throws: `OAuthRefusal` for an error response; `OpenIDError`; the errors of `secret`.
  func post(_ fields: [String: String], to url: URL, discovery: Discovery) async throws -> Data {
    guard let secret: String = try secret() else {
      return try await send(fields.merging(["client_id": clientID]) { $1 }, to: url)
    }
    let first: AuthMethod = preferredMethod(discovery)
    do {
      return try await send(fields, to: url, secret: secret, method: first)
    } catch let refusal as OAuthRefusal where configuredMethod == .auto && refusal.mayConcernClient
    {
      let second: AuthMethod = first == .post ? .basic : .post
      do {
        let body: Data = try await send(fields, to: url, secret: secret, method: second)
        learnedMethod.withLock { $0 = second }
        return body
      } catch var later as OAuthRefusal {
        if !later.mayConcernClient, !later.isTemporary {
          learnedMethod.withLock { $0 = second }
          later.isWorthRestarting = true
        }
        later.reason =
          "\(refusal.reason) with \(first.rawValue), and \(later.reason) with \(second.rawValue)"
        throw later
      }
    }
  }

  /// The form comes first unless the issuer rules it out, because it needs no escaping of the secret, on which issuers disagree.
  private func preferredMethod(_ discovery: Discovery) -> AuthMethod {
    guard authMethod == .auto else { return authMethod }
    let offered: [String] = discovery.tokenEndpointAuthMethods ?? []
    return offered.contains(AuthMethod.basic.rawValue)
      && !offered.contains(AuthMethod.post.rawValue)
      ? .basic : .post
  }

  private func send(
    _ fields: [String: String], to url: URL, secret: String, method: AuthMethod
  ) async throws -> Data {
    guard method == .basic else {
      let own: [String: String] = ["client_id": clientID, "client_secret": secret]
      return try await send(fields.merging(own) { $1 }, to: url)
    }
    // RFC 6749, section 2.3.1: both parts are form-encoded before they are joined.
    let pair: String = "\(clientID.asURLComponent):\(secret.asURLComponent)"
    let encoded: String = Data(pair.utf8).base64EncodedString()
    return try await send(
      fields, to: url, headers: [("Authorization", "Basic \(encoded)")], hiding: [encoded, secret])
  }

  private func send(
    _ fields: [String: String], to url: URL, headers: [(String, String)] = [],
    hiding secrets: [String] = []
  ) async throws -> Data {
    let standard: [(String, String)] = [
      ("Content-Type", "application/x-www-form-urlencoded"), ("Accept", "application/json"),
    ]
    let response: OutboundResponse = try await issuer.send(
      OutboundRequest(
        method: "POST", url: url, headers: standard + headers,
        body: Data(OAuthClient.form(fields).utf8)))
    let sent: [String] = secrets + OAuthClient.secretFields.compactMap { fields[$0] }
    if let refusal: OAuthRefusal = OAuthRefusal(
      status: response.status, body: response.body, hiding: sent + sent.map(\.asURLComponent))
    {
      throw refusal
    }
    return response.body
  }

  private static let secretFields: [String] = [
    "client_secret", "code", "code_verifier", "device_code", "refresh_token", "token",
  ]

  static func form(_ fields: [String: String]) -> String {
    QueryParameters.text(of: fields.sorted(by: <).map { ($0, $1) })
  }
}
