import Bootstrap
import ConfigSyncClient
import Identity
import Records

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

  /// Runs a request that sets a user's password, and records that in a bootstrap directory.
  func settingPassword(
    of user: String, to password: String, request: @Sendable (ConfigClient) async throws -> Void
  ) async throws {
    try await withClient { client in
      guard let savedPermissions else { return try await request(client) }
      try await savedPermissions.recording(password: password, of: user, with: client) {
        try await request(client)
      }
    }
  }

  /// Returns the report of `status` and `check`, which also compares the permissions with the saved ones.
  func healthReport(of health: ClusterHealth, from client: ConfigClient) async throws
    -> HealthReport
  {
    var report: HealthReport = try await client.healthReport(of: health, user: operatorName)
    if health.hasLeader, report.hasRecords {
      if let savedPermissions {
        await savedPermissions.check(client, in: &report)
      } else if try await SavedPermissions.areTheSnapshots(beside: report.sources, in: client) {
        report.add(.restoredPermissions)
      }
    }
    savedPermissions?.checkCertificates(in: &report)
    report.completeCommands { ClusterOptions.addressing($0) }
    return report
  }

  /// Nil unless the command runs with the administrator's certificate of a bootstrap directory.
  var savedPermissions: SavedPermissions? {
    SavedPermissions(
      besideCertificate: tls.certificateFile, endpoints: endpoints.commaSeparated,
      terminal: .standard)
  }
}
