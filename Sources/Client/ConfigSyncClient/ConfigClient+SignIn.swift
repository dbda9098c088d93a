import EtcdProtos
import GRPCCore

/// The ways in which people sign in to a cluster, and the caller as a member sees it.
package struct ClientSignIn: Sendable {
  package struct Issuer: Hashable, Sendable {
    package var name: String
    package var url: String
    package var clientID: String
    /// The scopes to request; empty to choose them from the discovery document.
    package var scopes: [String]
    package var usesGroups: Bool
  }

  package var issuers: [Issuer]
  package var isAuthEnabled: Bool
  /// The caller's user; nil for an anonymous caller.
  package var user: String?
  /// The reason why the member refuses the caller's token; nil if it does not.
  package var refusal: String?
}

extension ConfigClient {
  /// Returns nil if the server is etcd.
  package func signIn() async throws -> ClientSignIn? {
    try await send(policy: .localRead) { [self] connection in
      let response: Configsync_V1_LoginResponse
      do {
        response = try await Configsync_V1_Configuration.Client(wrapping: connection.client)
          .login(Configsync_V1_LoginRequest(), options: options)
      } catch let error as RPCError where error.code == .unimplemented {
        return nil
      }
      return ClientSignIn(
        issuers: response.issuers.map {
          ClientSignIn.Issuer(
            name: $0.name, url: $0.url, clientID: $0.clientID, scopes: $0.scopes,
            usesGroups: $0.usesGroups)
        }, isAuthEnabled: response.authEnabled, user: response.user.isEmpty ? nil : response.user,
        refusal: response.refusal.isEmpty ? nil : response.refusal)
    }
  }

  /// Returns the cluster's ID.
  ///
  /// - Throws: `ClientError`, also if a token would reach the member in plaintext over a network.
  package func clusterIDForLogin() async throws -> UInt64 {
    try await send(policy: .localRead) { [self] connection in
      guard connection.recipient.isConfidential else {
        throw TokenSource.plaintextRefusal(of: connection.endpoint)
      }
      return try await Etcdserverpb_Maintenance.Client(wrapping: connection.client)
        .status(Etcdserverpb_StatusRequest(), options: options).header.clusterID
    }
  }
}
