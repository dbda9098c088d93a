import Foundation

/// An error response of an issuer (RFC 6749, sections 4.1.2.1 and 5.2).
package struct OAuthRefusal: Error, CustomStringConvertible {
  private struct Body: Decodable {
    var error: String?
    var detail: String?

    enum CodingKeys: String, CodingKey {
      case error
      case detail = "error_description"
    }
  }

  /// Characters of an issuer's text that are shown. The rest is dropped.
  private static let maxTextLength: Int = 200
  /// Codes that an issuer sends only after it has authenticated the client.
  private static let grantCodes: Set<String> = [
    "access_denied", "authorization_pending", "expired_token", "invalid_code", "invalid_grant",
    "invalid_scope", "slow_down",
  ]

  /// The `error` field; nil if the response has none.
  package let code: String?
  /// The HTTP status; nil for an error that came with a redirect.
  let status: Int?
  var reason: String
  /// True if a request with the wrong authentication method may have used up the authorization
  /// code. The client now knows the right method.
  package internal(set) var isWorthRestarting: Bool = false

  /// Returns nil for a successful response.
  ///
  /// - Parameter secrets: the secrets of the request, which some issuers quote.
  init?(status: Int, body: Data, hiding secrets: [String]) {
    let parsed: Body? = try? JSONDecoder().decode(Body.self, from: body)
    guard !(200..<300).contains(status) || parsed?.error != nil else { return nil }
    // A short value, such as a test's code, also occurs in ordinary words.
    let hidden: [String] = secrets.filter { $0.count > 3 }
    func hiding(_ text: String) -> String { hidden.reduce(text) { $0.replacing($1, with: "***") } }
    self.init(code: parsed?.error.map(hiding), detail: parsed?.detail.map(hiding), status: status)
  }

  init(code: String?, detail: String?, status: Int? = nil) {
    self.code = code
    self.status = status
    reason = code.map(OAuthRefusal.printable) ?? "HTTP \(status ?? 0)"
    if let detail, !detail.isEmpty { reason += " (\(OAuthRefusal.printable(detail)))" }
  }

  package var description: String { "the issuer responded \(reason)" }

  /// True if the same request may succeed later.
  package var isTemporary: Bool { status.map { $0 >= 500 || $0 == 429 } ?? false }

  /// True if the issuer may have refused the client's credentials, rather than the grant.
  package var mayConcernClient: Bool {
    status != nil && !isTemporary && !OAuthRefusal.grantCodes.contains(code ?? "")
  }

  /// Returns the start of an issuer's text, in the printable ASCII to which RFC 6749 restricts it.
  static func printable(_ text: String) -> String {
    String(
      text.unicodeScalars.prefix(maxTextLength).map {
        (" "..."~").contains($0) ? Character($0) : " "
      })
  }
}
