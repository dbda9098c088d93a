/// The scopes of a sign-in. Many issuers refuse a scope that they don't know, so `groups` and
/// `offline_access` are added only if the discovery document lists them.
extension Discovery {
  /// - Parameter configured: the operator's scopes, which replace the default; empty for none.
  package func scopes(configured: [String], usesGroups: Bool) -> [String] {
    guard configured.isEmpty else {
      return configured.contains("openid") ? configured : ["openid"] + configured
    }
    return ["openid", "email", "profile"] + (usesGroups && supports("groups") ? ["groups"] : [])
  }

  /// Returns the scopes of `configsync login`, which also asks for a refresh token.
  ///
  /// - Parameter requested: the scopes of the command's flag, which are final; empty for none.
  package func loginScopes(requested: [String], ofCluster: [String], usesGroups: Bool) -> [String] {
    guard requested.isEmpty else { return scopes(configured: requested, usesGroups: usesGroups) }
    let shared: [String] = scopes(configured: ofCluster, usesGroups: usesGroups)
    let offline: String = "offline_access"
    return supports(offline) && !shared.contains(offline) ? shared + [offline] : shared
  }

  private func supports(_ scope: String) -> Bool { scopesSupported?.contains(scope) == true }
}
