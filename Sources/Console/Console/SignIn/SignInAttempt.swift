import Foundation
import OpenID
import TextCoding

/// An unfinished single sign-on. The browser keeps it in a cookie, so it costs the server no memory.
struct SignInAttempt: Codable, Equatable {
  /// The issuer's name.
  var issuer: String
  private var verifier: String = SignInSecret().verifier
  /// The query and fragment of the page that the person had opened; nil for the home page.
  private var page: String?
  /// True if the console has started this attempt itself, which it does once per sign-in.
  private(set) var isRestart: Bool = false

  init(issuer: String, page: String?) {
    self.issuer = issuer
    self.page = page.flatMap(SignInAttempt.checked)
  }

  init?(cookie: String) {
    guard let bytes: [UInt8] = Base64.url.decode(cookie),
      let decoded: SignInAttempt = try? JSONDecoder().decode(SignInAttempt.self, from: Data(bytes))
    else { return nil }
    self = decoded
    page = decoded.page.flatMap(SignInAttempt.checked)
  }

  var secret: SignInSecret { SignInSecret(verifier: verifier) }

  var restarted: SignInAttempt {
    var next: SignInAttempt = SignInAttempt(issuer: issuer, page: page)
    next.isRestart = true
    return next
  }

  func cookie() throws -> String {
    let encoder: JSONEncoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return Base64.url.encode(try encoder.encode(self))
  }

  /// Returns the console's page, relative to `oidc/callback`, so that it also holds behind a proxy
  /// that adds a path.
  static func location(of attempt: SignInAttempt?, otherwise fallback: String = "") -> String {
    "../../../" + (attempt?.page ?? fallback)
  }

  /// Characters that a `Location` header may have as they are.
  private static let plain: CharacterSet = CharacterSet(charactersIn: "!"..."~")
    .subtracting(CharacterSet(charactersIn: "\"\\"))

  /// A page is only a query and a fragment, so it can't lead to another path or site.
  private static func checked(_ page: String) -> String? {
    guard ["#", "?"].contains(page.unicodeScalars.first),
      let escaped: String = page.addingPercentEncoding(withAllowedCharacters: plain),
      escaped.utf8.count <= ConsoleLimits.returnPageBytes
    else { return nil }
    return escaped
  }
}
