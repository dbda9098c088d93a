import Cluster
import Crypto
import Foundation
import Store
import TextCoding

/// A way to issue tokens at a login and to identify callers by them (`--auth-token`).
protocol TokenScheme: Sendable {
  /// True if users need a password to get a token.
  var needsPassword: Bool { get }

  /// Returns a token for a user whose password was just checked.
  ///
  /// - Parameter revision: the revision of the permissions at that check.
  /// - Throws: `ClusterError`, `StoreError`; `GRPCStatus` if this cluster issues no tokens.
  func issue(to user: AuthName, provenAt revision: UInt64) async throws -> String

  /// Returns the user of a token.
  func caller(with token: String) async throws(TokenRefusal) -> Caller

  /// Returns the user of a valid token, if that takes only a lookup; otherwise nil.
  func immediateCaller(with token: String) -> Caller?
}

extension TokenScheme {
  func immediateCaller(with token: String) -> Caller? { nil }
}

/// Random tokens, which every member knows for as long as they are in use.
///
/// The log and the database hold only hashes of tokens, so that a stolen data directory contains
/// none that works.
struct SimpleTokens: TokenScheme {
  let member: ClusterMember
  var needsPassword: Bool { true }

  func issue(to user: AuthName, provenAt revision: UInt64) async throws -> String {
    let token = SymmetricKey(size: .bits256).withUnsafeBytes { Base64.url.encode($0) }
    let admission = AuthChange.admit(
      user, provenAt: revision, token: SimpleTokens.digest(of: token),
      issuedAt: Int64(Date().timeIntervalSince1970))
    _ = try await member.propose(.auth(admission)).result.get()
    return token
  }

  func immediateCaller(with token: String) -> Caller? {
    member.caller(with: SimpleTokens.digest(of: token))
  }

  func caller(with token: String) async throws(TokenRefusal) -> Caller {
    if let caller = immediateCaller(with: token) { return caller }
    if token.contains(".") {
      throw TokenRefusal(.malformed, "the token is neither a login token nor an OIDC token")
    }
    throw TokenRefusal(
      .unknownToken, "the token is unknown, has expired, or predates a restart of the member")
  }

  private static func digest(of token: String) -> TokenDigest {
    TokenDigest(Array(SHA256.hash(data: Array(token.utf8))))
  }
}
