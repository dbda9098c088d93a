import ArgumentParser
import Bootstrap
import Console
import Daemon
import RecordModel
import Server
import ServerSettings

extension BootstrapTerminal {
  static var standard: BootstrapTerminal {
    var terminal = BootstrapTerminal()
    terminal.say = { print($0) }
    terminal.warn = { printError("configsync: warning: " + $0) }
    terminal.check = { try $0.check() }
    return terminal
  }
}

extension UnitSettings {
  /// The environment variables that are read after the flags have been parsed, or by the unit itself.
  private static let readLater: [String] = [
    "AWS_INSTANCE_ROLE", "CONTEXTS_FILE", "CRASH_DUMPS", "FLAGS", "FORGE_TOKEN",
  ]

  /// Parses the unit's command line in the unit's environment, without running it.
  fileprivate func check() throws {
    do {
      try HostEnvironment.$variables.withValue(variables) { try parse() }
      try EnvironmentProblems.check()
    } catch {
      throw CommandFailure(.no, ConfigSync.message(for: error))
    }
    let known: [String] =
      (EnvironmentNames.all + Self.readLater).map { "CONFIGSYNC_" + $0 } + ["KEEP"]
    for name in variables.keys.sorted() where !known.contains(name) {
      let near: String? = Spelling.nearest(to: name, among: known)
      guard name.hasPrefix("CONFIGSYNC_") || near != nil else { continue }
      throw CommandFailure(
        .no,
        "\(name) is not a setting: "
          + (near.map { "did you mean \($0)?" } ?? "put other flags in CONFIGSYNC_FLAGS"))
    }
  }

  private func parse() throws {
    switch unit {
    case .member:
      let server: ServerCommand = try .parse(
        EtcdCommandLine(flags, environment: variables).arguments)
      let options: ServerOptions = try server.options()
      try options.checkValues()
      if hasAllFiles { try options.checkTLSFiles() }
      var console: ConsoleOptions = server.console
      console.consoleSources = ""
      _ = try console.settings(in: "") { DaemonFile() }
    case .reconciler: _ = try RunCommand.parse(["--config", "run.yaml"] + flags)
    case .backup: _ = try SnapshotCommand.Save.parse(["backup.snapshot"])
    case .relay:
      guard try RelayCommand.parse(["--data-dir", "relay"] + flags).prefix.isEmpty else { return }
      throw CommandFailure(.no, "CONFIGSYNC_FLAGS needs a --prefix")
    }
  }
}
