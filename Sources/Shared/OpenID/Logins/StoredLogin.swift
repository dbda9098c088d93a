import Foundation

/// The result of `configsync login` for one cluster.
package struct StoredLogin: Codable, Hashable, Sendable {
  /// The way in which a command connects. A login is used only if its own connection covers it.
  package struct Connection: Codable, Hashable, Sendable {
    /// Sorted URLs, each with a scheme.
    package let endpoints: [String]
    /// The absolute path of the client certificate; nil without one.
    package let certificateFile: String?
    package let skipsVerification: Bool

    package init(endpoints: [String], certificateFile: String?, skipsVerification: Bool) {
      let urls: [String] = endpoints.map { endpoint in
        let url: String = (endpoint.contains("://") ? "" : "http://") + endpoint.lowercased()
        return url.hasSuffix("/") ? String(url.dropLast()) : url
      }
      self.endpoints = Set(urls).sorted()
      self.certificateFile = certificateFile
      self.skipsVerification = skipsVerification
    }

    /// Returns true if a command with `other` may send the token. Another certificate is an
    /// explicit credential, and takes precedence.
    func covers(_ other: Connection) -> Bool {
      !other.endpoints.isEmpty && other.endpoints.allSatisfy(endpoints.contains)
        && (other.certificateFile == nil || other.certificateFile == certificateFile)
        && (skipsVerification || !other.skipsVerification)
    }

    package func overlaps(_ other: Connection) -> Bool {
      other.endpoints.contains(where: endpoints.contains)
    }
  }

  /// The OAuth client that got the tokens, and that refreshes them.
  package struct Client: Codable, Hashable, Sendable {
    package var issuer: String
    package var id: String
    /// Absolute paths, because later commands run in other directories.
    package var secretFile: String?
    package var caFile: String?
    /// A raw value of `IssuerSetting.ClientAuthMethod`.
    package var authMethod: String

    package init(
      issuer: String, id: String, secretFile: String?, caFile: String?, authMethod: String
    ) {
      self.issuer = issuer
      self.id = id
      self.secretFile = secretFile
      self.caFile = caFile
      self.authMethod = authMethod
    }
  }

  package var connection: Connection
  /// The cluster's ID in hex. An address may lead to another cluster later, as a tunnel does.
  package var cluster: String
  /// The user's name in the cluster.
  package var user: String
  package var client: Client
  package var idToken: String
  package var refreshToken: String?

  package init(
    connection: Connection, cluster: String, user: String, client: Client, idToken: String,
    refreshToken: String?
  ) {
    self.connection = connection
    self.cluster = cluster
    self.user = user
    self.client = client
    self.idToken = idToken
    self.refreshToken = refreshToken
  }
}
