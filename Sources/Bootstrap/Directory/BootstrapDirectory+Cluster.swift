import Checkout
import ConfigSyncClient

extension BootstrapDirectory {
  /// Opens the directory of a cluster whose permissions are enabled.
  static func running(at root: String, terminal: BootstrapTerminal) throws -> (
    directory: BootstrapDirectory, state: BootstrapState
  ) {
    let (directory, state) = try completed(at: root, terminal: terminal)
    guard state.phase == .running else {
      throw OperationError(
        .refused, "permissions are not enabled yet: run 'configsync bootstrap finish' first")
    }
    try directory.checkKeys(of: state)
    return (directory, state)
  }

  /// Only the directory decides which cluster is changed: no context or environment variable.
  func withAdministrator<Value: Sendable>(
    of state: BootstrapState, _ body: @Sendable (ConfigClient) async throws -> Value
  ) async throws -> Value {
    try await withConfigClient(endpoints: state.adminEndpoints, tls: tls(of: "admin"), body)
  }
}
