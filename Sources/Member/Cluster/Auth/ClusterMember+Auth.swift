package import Store
import Synchronization

/// Clients that identify themselves by a token.
extension ClusterMember {
  /// Returns the client that owns a token; nil if the token is unknown or has expired.
  package func caller(with token: TokenDigest) -> Caller? {
    let now = waiters.withLock { $0.tick }
    return tokens.withLock { $0.caller(with: token, at: now) }
  }

  func admit(_ admitted: [AdmittedToken]) {
    let now = waiters.withLock { $0.tick }
    let time = environment.wallClock()
    let lifetime = Int64(configuration.tokenLifetime / .seconds(1))
    tokens.withLock { tokens in
      // If this member applies the entry long after the token was issued, the token has expired.
      for token in admitted where abs(time - token.issuedAt) <= lifetime {
        tokens.admit(token, at: now)
      }
    }
  }
}
