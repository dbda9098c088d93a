import Foundation
import TextCoding

/// A client of Vault or OpenBao. Equal clients share one token.
package struct Vault: Hashable, Sendable {
  package var address: String
  package var namespace: String?
  package var authoritiesFile: String?
  var login: VaultLogin
  var clientCertificate: ServiceRequest.ClientCertificate?
  var retries: Int = KeyServiceLimits.retries
  /// The TLS variables of Vault's CLI that are set but have no effect here. Connection errors name them.
  var unsupportedVariables: [String] = []

  /// The file with the token; nil with any other auth method.
  package var tokenFile: String? {
    if case .tokenFile(let path) = login { path } else { nil }
  }

  var session: VaultSession {
    KeyServiceRuntime.current.vaultSessions.session(for: self) { VaultSession(of: self) }
  }

  /// The meaning of a 403 to a request.
  enum Denial {
    /// The token may have been revoked, or may predate a change of the role's policies.
    case unexpected
    /// A valid token may get it, too.
    case expected
  }

  /// Sends a request with the current token. After a 403 it logs in again, if the session allows that.
  ///
  /// - Parameter fields: the JSON body of a POST; nil for a GET.
  func request(
    _ path: String, query: String = "", fields: [String: String]? = nil,
    denial: Denial = .unexpected
  ) async throws(KeyServiceError) -> ServiceResponse {
    let session: VaultSession = session
    let token: String = try await session.token()
    let response: ServiceResponse = try await send(path, query: query, fields: fields, token: token)
    let isInvalid: Bool = response.status == 403 && response.mentions("invalid token")
    guard isInvalid || response.status == 403 && denial == .unexpected,
      let next: String = try await session.token(
        replacing: token, after: isInvalid ? .invalidToken : .permissionDenied)
    else { return response }
    let second: ServiceResponse = try await send(path, query: query, fields: fields, token: next)
    if second.status != 403 { await session.noteLoginHelped() }
    return second
  }

  /// Sends a request with retries.
  ///
  /// - Parameter token: empty for a login, or for a Vault Proxy that adds its own token.
  func send(
    _ path: String, query: String = "", fields: [String: String]?, token: String
  ) async throws(KeyServiceError) -> ServiceResponse {
    let escaped: String = path.split(separator: "/").map(\.asURLComponent)
      .joined(separator: "/")
    var request: ServiceRequest = try ServiceRequest(
      to: "Vault", at: address + (address.hasSuffix("/") ? "v1/" : "/v1/") + escaped + query)
    request.authoritiesFile = authoritiesFile
    request.clientCertificate = clientCertificate
    request.headers["X-Vault-Request"] = "true"
    request.headers["X-Vault-Namespace"] = namespace
    request.headers["X-Vault-Token"] = token.isEmpty ? nil : token
    if let fields {
      request.headers["Content-Type"] = "application/json"
      try request.setBody(fields)
    }
    do {
      return try await KeyServiceRuntime.current.retrying(times: retries) {
        () throws(KeyServiceError) in try await Vault.sendFollowingRedirect(request)
      }
    } catch {
      guard !unsupportedVariables.isEmpty else { throw error }
      throw KeyServiceError(
        "\(error) (configsync doesn't support \(unsupportedVariables.joined(separator: ", ")))",
        isTransient: error.isTransient)
    }
  }

  /// Follows one redirect, with which a standby node points to the active one.
  private static func sendFollowingRedirect(_ request: ServiceRequest)
    async throws(KeyServiceError) -> ServiceResponse
  {
    let redirects: Set<Int> = [301, 302, 307, 308]
    let first: ServiceResponse = try await KeyServiceRuntime.current.send(request)
    guard redirects.contains(first.status) else { return first }
    guard let target: URL = first.location.flatMap({ URL(string: $0, relativeTo: request.url) }),
      target.scheme == "https" || request.url.scheme == "http",
      var next: ServiceRequest = try? ServiceRequest(to: "Vault", at: target.absoluteString)
    else {
      throw first.failure("the redirect doesn't lead to an https URL; check the node's api_addr")
    }
    next.headers = request.headers
    next.body = request.body
    next.authoritiesFile = request.authoritiesFile
    next.clientCertificate = request.clientCertificate
    let second: ServiceResponse = try await KeyServiceRuntime.current.send(next)
    guard redirects.contains(second.status) else { return second }
    throw KeyServiceError(
      second.failure("a second redirect; the cluster may be electing a leader").description,
      isTransient: true)
  }

  /// Returns the error for a response other than 200.
  func failure(_ response: ServiceResponse, at path: String) -> KeyServiceError {
    let place: String = "'\(path)'" + (namespace.map { " in the namespace '\($0)'" } ?? "")
    let reason: String =
      switch response.status {
      case 403 where response.mentions("invalid token"): "the token has expired or was revoked"
      case 403: "the token has expired, or has no permission for \(place)"
      case 404: "there is no \(place)"
      case 412: "the node has not caught up with the active one"
      case 429: "a rate limit was exceeded"
      case 501: "it is not initialized"
      case 503: "it is sealed, or not ready"
      default: "the request for \(place) failed"
      }
    return response.failure(reason)
  }
}

/// The limits of a Vault session.
enum VaultLimits {
  /// Interval at which a long-running process checks whether a token is due for renewal.
  static let renewalPoll: Duration = .milliseconds(500)
  /// Shortest time between two renewals, and the first delay after a failed login or renewal.
  static let shortestDelay: Duration = .seconds(1)
  /// Longest delay after a failed login or renewal. Until it has passed, requests get the last error.
  static let longestDelay: Duration = .seconds(30)
  /// Delay before a token from a file is renewed again, after Vault denied its renewal.
  static let deniedRenewalDelay: Duration = .seconds(600)
  /// First and longest time between two logins that a 403 has caused and that didn't fix it.
  static let deniedLoginDelays: ClosedRange<Duration> = .seconds(10) ... .seconds(900)
  /// Logins that a request waits for while other requests use up the tokens. Then it fails.
  static let loginsPerRequest: Int = 16
  /// A longer TTL counts as this one.
  static let longestTTLSeconds: Int = 365 * 86_400
}
