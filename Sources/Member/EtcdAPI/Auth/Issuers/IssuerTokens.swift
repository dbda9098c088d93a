import Cluster
import Foundation
import GRPCServer
import OpenID
import Store

/// Accepts the tokens of OpenID Connect issuers, and else those of the member's own scheme.
struct IssuerTokens: TokenScheme {
  let issuers: TrustedIssuers
  let others: any TokenScheme
  let member: ClusterMember
  let signIns: SignInRecord
  var needsPassword: Bool { others.needsPassword }

  func issue(to user: AuthName, provenAt revision: UInt64) async throws -> String {
    try await others.issue(to: user, provenAt: revision)
  }

  func immediateCaller(with text: String) -> Caller? {
    let token: String = IssuerTokens.withoutScheme(text)
    return token.utf8.contains(UInt8(ascii: ".")) ? nil : others.immediateCaller(with: token)
  }

  func caller(with text: String) async throws(TokenRefusal) -> Caller {
    let token: String = IssuerTokens.withoutScheme(text)
    guard token.utf8.contains(UInt8(ascii: ".")) else {
      return try await others.caller(with: token)
    }
    // The unverified claims decide only who checks the token.
    let parsed: SignedToken? = await offEventLoop { SignedToken(token) }
    guard let parsed else { return try await others.caller(with: token) }
    if issuers.knows(parsed.issuer) { return try await caller(with: parsed) }
    do {
      return try await others.caller(with: token)
    } catch {
      guard parsed.issuer != nil, error.cause != .expired else { throw error }
      throw issuers.refusal(ofUnknown: parsed.issuer)
    }
  }

  /// Returns the caller of an issuer's token; nil for any other token, which is not checked.
  func issuedCaller(with text: String) async throws(TokenRefusal) -> Caller? {
    guard let token: SignedToken = await Self.parse(text), token.issuer != nil else { return nil }
    return try await caller(with: token)
  }

  /// Returns true if a trusted issuer's keys decide on a token. That says nothing about its validity.
  func isOfIssuer(_ text: String) async -> Bool { await issuers.knows(Self.parse(text)?.issuer) }

  static func parse(_ text: String) async -> SignedToken? {
    await offEventLoop { SignedToken(withoutScheme(text)) }
  }

  /// Returns the caller of a token that only an issuer can have signed.
  func caller(with token: SignedToken) async throws(TokenRefusal) -> Caller {
    let verdict: Result<IssuerIdentity, TokenRefusal> = await offEventLoop {
      do throws(TokenRefusal) {
        return .success(try await issuers.identity(of: token, at: Date()))
      } catch {
        return .failure(error)
      }
    }
    return try caller(named: verdict.get())
  }

  private func caller(named identity: IssuerIdentity) throws(TokenRefusal) -> Caller {
    let name: AuthName = AuthName(identity.user)
    if let caller = member.store.auth.caller(named: name, groups: identity.groups) {
      if member.store.auth.users[name] == nil { signIns.note(name) }
      return caller
    }
    throw TokenRefusal(
      .unknownUser,
      "the user \(TokenRefusal.quoted(identity.user)) does not exist, and has no group with a role",
      note: identity.missingGroups ?? "groups: \(TokenRefusal.quoted(identity.groups))")
  }

  /// Removes `Bearer`, whose letter case does not matter (RFC 9110, section 11.1).
  static func withoutScheme(_ text: String) -> String {
    let scheme: String.UTF8View = "bearer ".utf8
    guard text.utf8.lazy.map({ $0 | 0x20 }).starts(with: scheme) else { return text }
    return String(Substring(text.utf8.dropFirst(scheme.count).drop { $0 == UInt8(ascii: " ") }))
  }
}
