import Bootstrap
import ConfigSyncClient
import Identity

extension ClusterOptions {
  /// Runs a command that changes permissions, and keeps a bootstrap directory's copy of them current.
  func changingPermissions<Result: Sendable>(
    _ body: @Sendable (ConfigClient) async throws -> Result
  ) async throws -> Result {
    try await withClient { client in
      await syncSavedPermissions(with: client)
      let result: Result = try await body(client)
      await syncSavedPermissions(with: client)
      return result
    }
  }

  /// A failure is only a warning, since a read-only directory must not prevent a lockout.
  func syncSavedPermissions(with client: ConfigClient) async {
    do {
      try await SavedPermissions(
        besideCertificate: tls.certificateFile, endpoints: endpoints.commaSeparated,
        terminal: .standard)?.sync(with: client)
    } catch {
      PrivateData.warn(
        "the bootstrap directory's permissions are out of sync: \(error). Run 'configsync bootstrap finish'"
      )
    }
  }
}
