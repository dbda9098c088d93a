import ArgumentParser
import Daemon
import Reconciler

/// Flags for the rollout settings that a repository can't define.
struct RolloutArguments: ParsableArguments {
  @Option(
    help: """
      A config file, as for 'run --config', from which only this source's rollout, checks and \
      selectionTTL are used.
      """)
  var rolloutConfig: String?

  @Option(help: "How long canaries keep a candidate without a running reconciler. Default: 5m.")
  var selectionTtl: TimeSpan?

  var isEmpty: Bool { rolloutConfig == nil && selectionTtl == nil }

  func validate() throws {
    if let selectionTtl, !RolloutConfig.selectionTTLs.contains(selectionTtl.duration) {
      throw ValidationError("--selection-ttl must be between 2s and 24h")
    }
  }

  /// Returns the settings without opening the files that the checks name, which a plan doesn't need.
  ///
  /// - Parameter source: the value of `--source`.
  func config(of source: String?) throws -> RolloutConfig {
    var config: RolloutConfig = RolloutConfig()
    if let rolloutConfig {
      let entries: [DaemonFile.Source] = try DaemonSettings.read(rolloutConfig).sources
        .filter { source == nil || $0.name == source }
      guard entries.count == 1 else {
        throw CommandFailure(
          .unknown,
          source.map { "'\(rolloutConfig)' has no source '\($0)'" }
            ?? "'\(rolloutConfig)' has several sources; choose one with --source")
      }
      config = entries[0].rollout
    }
    config.selectionTTL = selectionTtl?.duration ?? config.selectionTTL
    return config
  }

  /// Returns the options of a reconciler that runs rollouts.
  func options(of source: String?) throws -> Reconciler.RolloutOptions {
    let config: RolloutConfig = try config(of: source)
    do {
      try config.checkFiles()
    } catch {
      throw CommandFailure(.unknown, error.description)
    }
    return config.options
  }
}
