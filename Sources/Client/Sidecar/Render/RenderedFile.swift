package import ConfigSyncClient
import HostSystem

/// A file without a check or a reload command, which is replaced atomically and keeps its permissions.
package struct RenderedFile: Sendable {
  package struct Settings: Sendable {
    package var path: String

    package init(path: String) { self.path = path }
  }

  private let settings: Settings
  private let installer: OutputInstaller = OutputInstaller()

  package init(_ settings: Settings) { self.settings = settings }

  /// Replaces the file, unless it has this content. Calls must not overlap.
  ///
  /// - Throws: `ConfigRejection`. The file is then as it was.
  package func replace(by bytes: [UInt8], of keys: ConfigKeys) async throws {
    let target: FileTarget = FileTarget(path: settings.path, bytes: bytes, access: FileAccess())
    let output: OutputSet.Output = OutputSet.Output(name: "1", path: settings.path, target: target)
    try await installer.install(
      OutputSet(outputs: [output], commands: RenderCommands(), revision: keys.revision),
      hasSecrets: keys.hasSecrets)
  }
}
