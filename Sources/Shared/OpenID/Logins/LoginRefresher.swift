package import Foundation

/// Provides the current ID token of a stored login, and refreshes it.
///
/// Many issuers accept a refresh token once, and revoke the session if it is used again. So a
/// refresh holds the store's lock from reading the token until its successor is stored.
package struct LoginRefresher: Sendable {
  package enum Failure: Error, Hashable {
    /// Only a new sign-in helps.
    case expired(reason: String)
    /// A later attempt may succeed.
    case unavailable(reason: String)
  }

  /// Seconds before its expiry from which a token is refreshed, and between two attempts at that.
  private static let margin: TimeInterval = 30

  private let store: LoginStore
  private let original: StoredLogin
  private let now: @Sendable () -> Date
  private let makeClient: @Sendable (StoredLogin.Client) -> OAuthClient

  package init(
    store: LoginStore, login: StoredLogin, now: @escaping @Sendable () -> Date = { Date() },
    makeClient: @escaping @Sendable (StoredLogin.Client) -> OAuthClient
  ) {
    self.store = store
    self.original = login
    self.now = now
    self.makeClient = makeClient
  }

  /// Returns a token, and the time at which to ask again.
  ///
  /// If a refresh fails, the stored token is returned until the cluster has rejected it: this
  /// machine's clock may be wrong, and some requests need no token.
  ///
  /// - Parameter rejected: a token that the cluster has rejected.
  package func token(replacing rejected: String?) async throws(Failure) -> (
    text: String, renewAt: Date
  ) {
    // A file that has become unusable is the same as no login.
    guard let stored: StoredLogin = (try? store.read())?.first(where: isSameLogin) else {
      throw .expired(reason: "it was removed")
    }
    var text: String = stored.idToken
    if text == rejected || renewalTime(of: text) <= now() {
      // The task is unstructured so that cancelling a request can't lose a rotated refresh token.
      let outcome: Result<String, Failure> = await Task { await refresh(stale: stored) }.value
      switch outcome {
      case .success(let fresh): text = fresh
      case .failure(let failure): if text == rejected { throw failure }
      }
    }
    return (text, max(renewalTime(of: text), now() + LoginRefresher.margin))
  }

  /// A running command never continues as another user, or in another cluster.
  private func isSameLogin(_ login: StoredLogin) -> Bool {
    login.cluster == original.cluster && login.user == original.user
      && login.connection.overlaps(original.connection)
  }

  private func renewalTime(of token: String) -> Date {
    (IDToken(token)?.expiry ?? .distantPast) - LoginRefresher.margin
  }

  private func refresh(stale: StoredLogin) async -> Result<String, Failure> {
    do {
      return try await store.update { (logins: inout [StoredLogin]) in
        guard let index: Int = logins.firstIndex(where: isSameLogin) else {
          return .failure(.expired(reason: "it was removed"))
        }
        // Another command may have refreshed it while this one waited for the lock.
        guard logins[index].idToken == stale.idToken else { return .success(logins[index].idToken) }
        return await refresh(&logins[index])
      }
    } catch {
      return .failure(.unavailable(reason: "\(error)"))
    }
  }

  private func refresh(_ login: inout StoredLogin) async -> Result<String, Failure> {
    guard let refreshToken: String = login.refreshToken else {
      return .failure(.expired(reason: "there is no valid refresh token"))
    }
    let client: OAuthClient = makeClient(login.client)
    let tokens: IssuedTokens
    do {
      tokens = try await client.refresh(refreshToken, discovery: client.issuer.discover())
    } catch let refusal as OAuthRefusal where !refusal.isTemporary {
      if refusal.code == "invalid_grant" { login.refreshToken = nil }
      return .failure(.expired(reason: refusal.description))
    } catch {
      return .failure(.unavailable(reason: "\(error)"))
    }
    login.refreshToken = tokens.refreshToken ?? refreshToken
    guard let identity: IDToken = try? tokens.identity(from: login.client.issuer),
      identity.subject == IDToken(login.idToken)?.subject
    else { return .failure(.expired(reason: "the issuer did not renew the ID token")) }
    login.idToken = identity.text
    return .success(identity.text)
  }
}
