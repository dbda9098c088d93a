import Foundation
import KeyServices
import TextCoding

/// The code flow of OpenID Connect with PKCE (RFC 7636). The browser keeps the verifier in a cookie, and state
/// and nonce are hashes of it, so an unfinished sign-in costs the server no memory. The store checks the token.
package struct Issuer: Sendable {
  private struct Endpoints: Decodable {
    var issuer: String
    var authorization: String
    var token: String

    enum CodingKeys: String, CodingKey {
      case issuer
      case authorization = "authorization_endpoint"
      case token = "token_endpoint"
    }
  }

  private struct Tokens: Decodable {
    var identity: String
    enum CodingKeys: String, CodingKey { case identity = "id_token" }
  }

  private struct Claims: Decodable { var nonce: String }

  private let url: String
  private let clientID: String
  private let secretFile: String?

  /// - Parameter secretFile: a file with the client's secret; nil for a public client.
  package init(url: String, clientID: String, secretFile: String?) {
    (self.url, self.clientID, self.secretFile) = (url, clientID, secretFile)
  }

  /// Returns the address at which the person signs in.
  func page(verifier: String, returningTo back: String) async throws -> String {
    let page = try await endpoints().authorization
    return page + (page.contains("?") ? "&" : "?")
      + Issuer.form([
        "response_type": "code", "client_id": clientID, "redirect_uri": back,
        "scope": "openid email profile",
        "state": ("state" + verifier).digest, "nonce": ("nonce" + verifier).digest,
        "code_challenge": verifier.digest, "code_challenge_method": "S256",
      ])
  }

  /// Exchanges the code with which the browser has come back for the person's token.
  func token(for answer: Query, verifier: String?, returningTo back: String) async throws -> String
  {
    guard let verifier, answer["state"] == ("state" + verifier).digest, let code = answer["code"]
    else {
      throw ConsoleError(.unknownUser, "The sign-in was refused, or did not begin in this browser.")
    }
    var fields = [
      "grant_type": "authorization_code", "code": code, "redirect_uri": back, "client_id": clientID,
      "code_verifier": verifier,
    ]
    fields["client_secret"] = try secretFile.map(PrivateFile.read)?.trimmingCharacters(
      in: .whitespacesAndNewlines)
    var request = try await ServiceRequest(to: "the issuer", at: endpoints().token)
    request.headers["content-type"] = "application/x-www-form-urlencoded"
    request.body = Data(Issuer.form(fields).utf8)
    let tokens: Tokens = try await request.answer { _, _ in "it does not take the code" }
    guard Issuer.nonce(in: tokens.identity) == ("nonce" + verifier).digest else {
      throw ConsoleError(.unknownUser, "The issuer's token is for another sign-in.")
    }
    return tokens.identity
  }

  private func endpoints() async throws -> Endpoints {
    let address = url + (url.hasSuffix("/") ? "" : "/") + ".well-known/openid-configuration"
    let found: Endpoints = try await ServiceRequest(to: "the issuer", at: address).answer { _, _ in
      "it has no configuration"
    }
    guard found.issuer == url else {
      throw ConsoleError(.unavailable, "The issuer has another name than --oidc-issuer-url.")
    }
    return found
  }

  private static func nonce(in token: String) -> String? {
    Base64.decodeLeniently(token.split(separator: ".").dropFirst().first ?? "")
      .flatMap { try? JSONDecoder().decode(Claims.self, from: $0).nonce }
  }

  private static func form(_ fields: [String: String]) -> String {
    fields.sorted(by: <).map { "\($0)=\(ServiceRequest.escaped($1))" }.joined(separator: "&")
  }
}
