import Foundation
import OutboundHTTP
import Synchronization
import TextCoding

@testable import OpenID

/// An issuer that answers each POST with the next of its responses, and records the requests.
final class ScriptedIssuer: Sendable {
  static let url: String = "https://issuer.example"

  private let responses: Mutex<[(status: Int, body: String)]>
  private let posts: Mutex<[OutboundRequest]> = Mutex([])
  private let document: Data

  init(_ responses: [(status: Int, body: String)], more: String = "") {
    self.responses = Mutex(responses)
    document = Data(
      """
      {\(more) "issuer": "\(Self.url)", "token_endpoint": "\(Self.url)/token",
       "authorization_endpoint": "\(Self.url)/page?tenant=a",
       "device_authorization_endpoint": "\(Self.url)/device"}
      """.utf8)
  }

  var discovery: Discovery { get throws { try Discovery(parsing: document, of: Self.url) } }
  var bodies: [String] {
    posts.withLock { $0 }.map { String(decoding: $0.body ?? Data(), as: UTF8.self) }
  }
  var authorizations: [String?] {
    posts.withLock { $0 }.map { $0.headers.first { $0.0 == "Authorization" }?.1 }
  }

  func client(secret: String? = nil, method: OAuthClient.AuthMethod = .auto) -> OAuthClient {
    let issuer: IssuerClient = IssuerClient(url: Self.url) { [self] request in
      guard request.method == "POST" else { return OutboundResponse(status: 200, body: document) }
      posts.withLock { $0.append(request) }
      let next: (status: Int, body: String) = responses.withLock {
        $0.isEmpty ? (status: 500, body: "") : $0.removeFirst()
      }
      return OutboundResponse(status: next.status, body: Data(next.body.utf8))
    }
    return OAuthClient(issuer: issuer, clientID: "a:b", authMethod: method) { secret }
  }

  static func token(
    expiry: Int = 5_000, subject: String = "ines", nonce: String = "", issuer: String = url
  ) -> String {
    let claims: String =
      #"{"iss": "\#(issuer)", "sub": "\#(subject)", "exp": \#(expiry), "nonce": "\#(nonce)"}"#
    return "e30.\(Base64.url.encode(claims.utf8)).c2ln"
  }

  static func success(_ token: String, refresh: String = "") -> (status: Int, body: String) {
    (200, #"{"id_token": "\#(token)", "refresh_token": "\#(refresh)"}"#)
  }

  static func error(_ code: String, status: Int = 400) -> (status: Int, body: String) {
    (status, #"{"error": "\#(code)"}"#)
  }
}
