import Foundation
import OpenID

/// The user and the groups that an issuer's token names, with the issuer's prefixes.
struct IssuerIdentity: Hashable, Sendable {
  var user: String
  var groups: [String] = []
  /// The reason why there are no groups, for the refusal of an unknown user.
  var missingGroups: String?

  /// Reads the claims of a token whose signature is valid.
  init(of token: SignedToken, by setting: IssuerSetting) throws(TokenRefusal) {
    for (name, permitted) in setting.requiredClaims.sorted(by: { $0.key < $1.key }) {
      try IssuerIdentity.require(name, among: permitted, in: token.claims)
    }
    guard let name: String = token.claims[setting.usernameClaim]?.text, !name.isEmpty else {
      throw TokenRefusal(
        .claim, "the token has no claim \(TokenRefusal.quoted(setting.usernameClaim)) for the user",
        note: "its claims: \(token.claims.names)")
    }
    user = setting.usernamePrefix + name
    // Anyone can register an address that is not theirs. Some issuers send the flag as a string,
    // and those that manage the addresses themselves omit it.
    if setting.usernameClaim == "email",
      token.claims["email_verified"].map({ $0.text != "true" }) == true
    {
      throw TokenRefusal(
        .claim, "the issuer has not verified the email \(TokenRefusal.quoted(name))")
    }
    guard let claim: String = setting.groupsClaim else {
      missingGroups = "no groups claim is configured"
      return
    }
    if let listed: Claim = token.claims[claim] {
      groups = listed.texts.filter { !$0.isEmpty }.map { setting.effectiveGroupsPrefix + $0 }
    } else if token.claims["_claim_names"]?[claim] != nil {
      missingGroups = "the issuer left the groups out of the token because there are too many"
    } else {
      missingGroups = "the token has no claim \(TokenRefusal.quoted(claim))"
    }
  }

  private static func require(_ name: String, among permitted: [String], in claims: Claim)
    throws(TokenRefusal)
  {
    let shown: String = TokenRefusal.quoted(name)
    guard let values: [String] = claims[name]?.texts else {
      throw TokenRefusal(.claim, "the token lacks the required claim \(shown)")
    }
    guard values.contains(where: { value in permitted.contains { matches(value, $0) } }) else {
      throw TokenRefusal(
        .claim,
        "the token's claim \(shown) is \(TokenRefusal.quoted(values)), which is not permitted",
        note: "required: \(TokenRefusal.quoted(permitted))")
    }
  }

  /// Compares bytes, since equal `String`s may be different names to the issuer.
  private static func matches(_ value: String, _ pattern: String) -> Bool {
    pattern.utf8.last == UInt8(ascii: "*")
      ? value.utf8.starts(with: pattern.utf8.dropLast()) : value.utf8.elementsEqual(pattern.utf8)
  }
}

extension Claim {
  /// The names of an object's members, for a log line.
  fileprivate var names: String {
    guard case .object(let members) = self else { return "none" }
    return TokenRefusal.quoted(members.keys.sorted().joined(separator: " "))
  }
}
