import Foundation
import GRPCServer
import Store

/// The moment from which members refuse an issuer's token. Only its expiry lets an issuer take a group or an account
/// away, so no stream outlasts it.
package struct TokenDeadline: Sendable {
  /// The longest sleep, after which a clock that has jumped is noticed.
  private static let longestSleep: Duration = .seconds(10)

  private let expiry: Double

  /// - Parameter token: one that a trusted issuer has signed.
  package init?(of token: String) async {
    guard let expiry: Double = await IssuerTokens.parse(token)?.claims["exp"]?.number else {
      return nil
    }
    self.expiry = expiry
  }

  /// Zero once the token is refused.
  package var remaining: Duration {
    let seconds: Double = expiry + TrustedIssuers.leeway - Date().timeIntervalSince1970
    return .seconds(min(max(0, seconds), Double(Int32.max)))
  }

  private var refusal: GRPCStatus {
    GRPCStatus(AuthError.tokenInvalid).with(detail: TokenRefusal.expired(at: expiry).clientMessage)
  }

  /// Runs a stream, and cancels it at the deadline.
  ///
  /// - Throws: the status of a new request with the token, upon which clients read theirs again.
  package func limit(_ stream: @escaping @Sendable () async throws -> Void) async throws {
    guard remaining > .zero else { throw refusal }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await stream() }
      group.addTask {
        while remaining > .zero { try await Task.sleep(for: min(remaining, Self.longestSleep)) }
        throw refusal
      }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}
