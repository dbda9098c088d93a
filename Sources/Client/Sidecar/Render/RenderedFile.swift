package import ConfigSyncClient
import HostSystem
package import Logging

/// A file without a check or a reload command, which is replaced atomically and keeps its permissions.
package struct RenderedFile: Sendable {
  package struct Settings: Sendable {
    package var path: String

    package init(path: String) { self.path = path }
  }

  private let settings: Settings
  private let installer: OutputInstaller = OutputInstaller()
  private let logger: Logger?

  package init(_ settings: Settings, logger: Logger? = nil) {
    self.settings = settings
    self.logger = logger
  }

  /// Replaces the file, unless it has this content. Calls must not overlap.
  ///
  /// - Throws: `ConfigRejection`. The file is then as it was.
  package func replace(by bytes: [UInt8], of keys: ConfigKeys) async throws {
    let target: FileTarget = FileTarget(path: settings.path, bytes: bytes, access: FileAccess())
    if keys.hasSecrets, SecretFiles.isPublic(target.path) {
      do {
        try SecretFiles.hideFromOthers(target.path)
      } catch {
        throw ConfigRejection("\(error)")
      }
      logger?.warning(
        "a file gets a secret, so other users may no longer read it",
        metadata: ["path": "\(settings.path)"])
    }
    let output: OutputSet.Output = OutputSet.Output(name: "1", path: settings.path, target: target)
    try await installer.install(
      OutputSet(outputs: [output], commands: RenderCommands(), revision: keys.revision),
      hasSecrets: keys.hasSecrets)
  }
}
