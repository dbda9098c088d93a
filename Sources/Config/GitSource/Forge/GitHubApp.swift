import Foundation
import HostSystem
import JWTKit

/// A GitHub App, which gets short-lived tokens for the repositories on which it is installed.
///
/// Source: docs.github.com/apps/creating-github-apps/authenticating-with-a-github-app.
public struct GitHubApp: Hashable, Sendable {
  /// The work for which a token is requested. The token has only the permissions for that work.
  package enum Purpose: Hashable, Sendable {
    case fetching
    case statuses
    case statusesOfPullRequests
    case reviews
    case teams
    case pushing
    case openingPullRequests

    var permissions: [String: String] {
      switch self {
      case .fetching: ["contents": "read"]
      case .statuses: ["statuses": "write"]
      case .statusesOfPullRequests:
        ["statuses": "write", "contents": "read", "pull_requests": "read"]
      case .reviews: ["contents": "read", "pull_requests": "read"]
      case .teams: ["members": "read"]
      case .pushing: ["contents": "write"]
      case .openingPullRequests: ["contents": "read", "pull_requests": "write"]
      }
    }

    /// The permissions that the token also gets if the installation has them. Only with this one can
    /// it ask a team for a review (github/docs#35057).
    var optionalPermissions: [String: String] {
      self == .openingPullRequests ? Purpose.teams.permissions : [:]
    }
  }

  /// The claims are whole seconds, since GitHub refuses fractions.
  private struct Claims: JWTPayload {
    let iss: String
    let iat: Int64
    let exp: Int64

    /// Only GitHub verifies these tokens.
    func verify(using algorithm: some JWTAlgorithm) {}
  }

  /// A JWT may last ten minutes. It is valid from a minute ago, for a clock that is ahead of GitHub's.
  private static let validSeconds: ClosedRange<Int64> = -60...480

  /// The app's client ID or its numeric ID.
  package let id: String
  /// A PEM file with the app's private key. It is read for each renewal.
  package let keyFile: String
  package private(set) var purpose: Purpose = .fetching

  package init(id: String, keyFile: String) {
    self.id = id
    self.keyFile = keyFile
  }

  package func scoped(to purpose: Purpose) -> GitHubApp {
    var app: GitHubApp = self
    app.purpose = purpose
    return app
  }

  /// Returns a current token for a repository, which is requested only if the last one is due for renewal.
  ///
  /// - Parameter caFile: the CAs that verify the API; nil for the system's.
  package func token(for repository: StatusAddress, caFile: String?, proxy: FetchProxy?)
    async throws -> String
  {
    try await InstallationTokens.shared.token(for: .init(app: self, repository: repository)) {
      try await requestToken(
        for: repository, by: RequestSender(authorities: caFile, proxy: await proxy?.settingForAPI())
      )
    }
  }

  /// Returns the repository for which to request tokens.
  ///
  /// - Throws: `OutgoingError` if the app can't be used there. Another provider must not get its JWT.
  package static func repository(at url: String) throws(OutgoingError) -> StatusAddress {
    guard let remote = try? GitRemote(url), remote.kind == .https,
      ProviderHost(remote.host)?.kind ?? .github == .github
    else { throw OutgoingError("a GitHub App needs the https URL of a repository on GitHub") }
    return try StatusAddress(.github, api: nil, repository: nil, ofRepositoryAt: url)
  }

  /// - Throws: `OutgoingError` unless the file has an RSA private key. It quotes no content.
  package func checkKey() throws { _ = try key() }

  private func key() throws(OutgoingError) -> Insecure.RSA.PrivateKey {
    guard let text = try? String(contentsOfFile: keyFile, encoding: .utf8),
      let key = try? Insecure.RSA.PrivateKey(pem: text.replacing("\r\n", with: "\n"))
    else {
      throw OutgoingError(
        "\(SecretPath.display(keyFile)) is unreadable, or is not the private key of a GitHub App (an RSA key in PEM format)"
      )
    }
    return key
  }

  private func requestToken(for repository: StatusAddress, by sender: RequestSender) async throws
    -> InstallationToken
  {
    struct Installation: Decodable { let id: Int64 }
    struct Scope: Encodable {
      let repositories: [String]
      let permissions: [String: String]
    }
    let now = Int64(Date().timeIntervalSince1970)
    let jwt: String = try await JWTKeyCollection().add(rsa: key(), digestAlgorithm: .sha256).sign(
      Claims(
        iss: id, iat: now + Self.validSeconds.lowerBound, exp: now + Self.validSeconds.upperBound))
    let client = ForgeClient(repository, token: jwt, by: sender)
    do {
      let installation: Installation = try await client.call("GET", "installation")
      var request: OutgoingRequest = repository.request(
        url: "\(repository.api)/app/installations/\(installation.id)/access_tokens", nil, token: jwt
      )
      let name: [String] = repository.repository.split(separator: "/").suffix(1).map(String.init)
      func issue(with permissions: [String: String]) async throws -> InstallationToken {
        request.body = Array(
          try JSONEncoder().encode(Scope(repositories: name, permissions: permissions)))
        return try InstallationToken(from: await client.exchange("POST", request), now: now)
      }
      do {
        return try await issue(
          with: purpose.permissions.merging(purpose.optionalPermissions) { $1 })
      } catch let refusal as ForgeRefusal
        where refusal.status == 422 && !purpose.optionalPermissions.isEmpty
      {
        return try await issue(with: purpose.permissions)
      }
    } catch let refusal as ForgeRefusal {
      throw OutgoingError(
        "can't get a token for the GitHub App: \(cause(of: refusal, for: repository.repository))",
        isDenial: refusal.isDenial, lacksPermission: refusal.status == 422)
    }
  }

  private func cause(of refusal: ForgeRefusal, for repository: String) -> String {
    let needed: String = purpose.permissions.sorted { $0.key < $1.key }.map { "\($0): \($1)" }
      .joined(separator: ", ")
    let advice: String? =
      switch refusal.isHTML || refusal.isRateLimit ? 0 : refusal.status {
      case 401: "check its ID, its private key and this machine's clock"
      case 403: "its installation may be suspended"
      case 404: "it is not installed on \(repository), or its ID is wrong"
      case 422:
        "its installation must include \(repository), and grant \(needed). If the repository was renamed, update its URL"
      default: nil
      }
    return advice.map { "\($0) (HTTP \(refusal.status))" } ?? refusal.description
  }
}
