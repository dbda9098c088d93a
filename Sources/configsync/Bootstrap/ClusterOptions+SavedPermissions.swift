import Bootstrap
import ConfigSyncClient
import Identity

extension ClusterOptions {
  /// Runs a command that changes permissions, and keeps a bootstrap directory's copy of them current.
  func changingPermissions<Result: Sendable>(
    _ body: @Sendable (ConfigClient) async throws -> Result
  ) async throws -> Result {
    try await withClient { client in
      guard let savedPermissions else { return try await body(client) }
      return try await savedPermissions.recording(client) { try await body(client) }
    }
  }

  /// Nil unless the command runs with the administrator's certificate of a bootstrap directory.
  var savedPermissions: SavedPermissions? {
    SavedPermissions(
      besideCertificate: tls.certificateFile, endpoints: endpoints.commaSeparated,
      terminal: .standard)
  }
}
