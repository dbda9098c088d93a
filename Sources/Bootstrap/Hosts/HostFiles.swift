import Checkout
import Compiler
import Daemon
import Encryption
import Foundation
import GitSource
import HostSystem
import Identity
import KeyServices
import RecordModel
import ServerSettings

/// The files that one host gets in its settings directory.
struct HostFiles {
  /// The path on this machine of each file, by its name on the host.
  let paths: [String: String]

  /// Validates the settings with the code that will read them on the host.
  ///
  /// - Returns: the files that the settings name but that aren't shipped, which the host must have.
  /// - Throws: `OperationError`, which names the invalid file.
  func validate(with terminal: BootstrapTerminal) throws -> [String] {
    var named: [String] = []
    for (name, path) in paths.sorted(by: { $0.key < $1.key }) {
      do {
        if let unit = UnitSettings.Unit(rawValue: name) {
          let settings = try UnitSettings(of: unit, parsing: PrivateFile.read(path))
          named += settings.fileVariables.compactMap { settings.variables[$0] }
          try check(settings, with: terminal)
        } else if name == "run.yaml" {
          named += try filesOfReconciler(at: path)
        } else if name == "encryption.yaml" {
          named += try masterKeyFiles(at: path)
        }
      } catch {
        throw OperationError(
          .refused, "'\(path)' is invalid, so the install scripts were not updated: \(error)")
      }
    }
    return Set(named.filter { localPath(of: $0) == nil }).sorted()
  }

  /// Returns the local copy of a file on the host; nil if it isn't shipped.
  private func localPath(of path: String) -> String? {
    paths[String(path.trimmingPrefix(BootstrapState.settingsDirectory + "/"))]
  }

  private func check(_ settings: UnitSettings, with terminal: BootstrapTerminal) throws {
    var local: UnitSettings = settings
    for name in settings.fileVariables {
      if let path: String = settings.variables[name].flatMap(localPath) {
        local.variables[name] = path
      } else {
        local.hasAllFiles = false
        if name.hasSuffix("_CONFIG") { local.variables[name] = "" }
      }
    }
    // Flags and token settings have paths inside their values.
    for name in ["CONFIGSYNC_FLAGS", "CONFIGSYNC_AUTH_TOKEN"] {
      local.variables[name] = settings.variables[name]?.replacing(/\/etc\/configsync\/[\w.-]+/) {
        localPath(of: String($0.output)) ?? String($0.output)
      }
    }
    guard settings.variables["KEEP"].map({ $0.wholeMatch(of: /[1-9][0-9]*/) != nil }) ?? true else {
      throw OperationError(.refused, "KEEP must be a positive number of snapshots")
    }
    try terminal.check(local)
  }

  private func filesOfReconciler(at path: String) throws -> [String] {
    let (read, diagnostics) = DaemonFileReader.read(
      Array(try PrivateFile.read(path).utf8), named: path)
    guard let file: DaemonFile = read else {
      // The lines are left out, since they may hold a secret by mistake.
      throw OperationError(.refused, "\n" + HumanRenderer(.plain) { _ in nil }.render(diagnostics))
    }
    var named: [String] =
      file.hooks.map(\.secretFile) + [file.tls.certificateFile, file.tls.keyFile]
    named += file.statuses.flatMap { [$0.secretFile, $0.authoritiesFile ?? ""] }
    for source in file.sources {
      named += source.secrets.keyFiles + BootstrapCredentials.paths(in: source.credentials)
    }
    return named.filter { !$0.isEmpty }
  }

  private func masterKeyFiles(at path: String) throws -> [String] {
    let directory: String = URL(fileURLWithPath: path).deletingLastPathComponent().path + "/"
    return try EncryptionFileReader.read(path).masterKeys.compactMap { key in
      guard case .local(let file) = key else { return nil }
      return String(file.trimmingPrefix(directory))
    }
  }
}
