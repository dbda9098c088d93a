import ConfigModel
import Foundation
import OutboundHTTP

/// A token of a GitHub App's installation, with the times for its renewal and its expiry.
struct InstallationToken: Sendable {
  let value: String
  /// Seconds since 1970, by this machine's clock.
  let issued: Int64
  let renewal: Int64
  let expiry: Int64

  /// Schedules the renewal for half the lifetime, so that a long fetch or an outage doesn't outlast the token.
  init(_ value: String, lifetime: Int64, now: Int64) {
    self.value = value
    issued = now
    renewal = now + lifetime / 2
    expiry = now + lifetime
  }

  /// Reads GitHub's response. The lifetime is measured by GitHub's clock.
  init(from response: OutboundResponse, now: Int64) throws(OutgoingError) {
    guard let fields = try? JSONSerialization.jsonObject(with: response.body) as? [String: Any],
      let value = fields["token"] as? String, !value.isEmpty,
      value.utf8.allSatisfy({ (0x21...0x7e).contains($0) }),
      let expiry: Int64 = (fields["expires_at"] as? String).flatMap(secondsSince1970(ofTimestamp:))
    else { throw OutgoingError("GitHub's response has no valid token for the app") }
    let issued: Int64 = response.header("Date").flatMap(RetryDelay.date) ?? now
    self.init(value, lifetime: expiry - issued, now: now)
  }
}

/// The tokens of GitHub Apps. There is one for each repository and purpose in the process's settings.
actor InstallationTokens {
  struct Scope: Hashable, Sendable {
    let app: GitHubApp
    let repository: StatusAddress
  }

  static let shared: InstallationTokens = .init()
  /// GitHub may refuse a new token with 401 or 403 until it has replicated (octokit/auth-app.js, issues 65 and 589).
  private static let replicationSeconds: Int64 = 6
  private static let retryDelay: Duration = .seconds(1)

  private var tokens: [Scope: InstallationToken] = [:]

  /// Returns the scope's token, after renewing it if that is due. If the renewal fails, an unexpired token is still used.
  func token(
    for scope: Scope, now: Int64 = Int64(Date().timeIntervalSince1970),
    renew: @Sendable () async throws -> InstallationToken
  ) async throws -> String {
    let known: InstallationToken? = tokens[scope]
    if let known, now < known.renewal { return known.value }
    do {
      let renewed: InstallationToken = try await renew()
      tokens[scope] = renewed
      return renewed.value
    } catch {
      guard let known, now < known.expiry else { throw error }
      return known.value
    }
  }

  /// Returns true if GitHub may not know the token everywhere yet. A replacement would have the same problem.
  func isReplicating(_ value: String, now: Int64) -> Bool {
    tokens.values.contains {
      $0.value == value && (0..<Self.replicationSeconds).contains(now - $0.issued)
    }
  }

  /// Handles a refusal of a token. Returns true, after a pause, if the request should be repeated with that token.
  func waitToRetry(with value: String, isUnauthorized: Bool) async -> Bool {
    guard isReplicating(value, now: Int64(Date().timeIntervalSince1970)) else {
      if isUnauthorized { forget(value) }
      return false
    }
    return (try? await Task.sleep(for: Self.retryDelay)) != nil
  }

  /// Drops a token that GitHub has refused, so that the next use gets a new one, or the reason why there is none.
  func forget(_ value: String) { tokens = tokens.filter { $0.value.value != value } }
}
