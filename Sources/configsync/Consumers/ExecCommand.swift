import ArgumentParser
import ConfigModel
import ConfigSyncClient
import Foundation
import HostProcess
import Sidecar

struct ExecCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exec",
    abstract: "Run a command with keys as environment variables; restart it on changes.",
    discussion: """
      The key pool/max-size under the prefix becomes the environment variable POOL_MAX_SIZE. \
      Signals are forwarded to the process, and its exit code is returned. If the process never \
      starts, exits with 1 if the keys are rejected, 2 if the cluster is unreachable, and 126 or \
      127 if the command can't be executed.

      Keys are accepted and cached once the process has stayed up for --settle-time or passed \
      --ready-check. If it fails before then, the keys are reported as rejected.

      Examples:
        configsync exec --prefix /production/api/ -- ./server --port 8080
        configsync exec --repo . --prefix /staging/api/ -- pytest
      """)

  @OptionGroup var keys: ConsumerOptions

  @OptionGroup var names: VariableOptions

  @Flag(help: "Declare the command a job: read the keys once, and never restart it.")
  var once = false

  @Option(
    help:
      "How long to wait for further changes before updating the process. Default: 1s, or 0 with --repo."
  )
  var quietPeriod: TimeSpan?

  @Option(
    help: """
      Send this signal, such as HUP, instead of restarting. The process should then reread \
      --env-file.
      """)
  var signal: SignalName?

  @Option(help: "A file to overwrite with the environment variables, as shell assignments.")
  var envFile: String?

  @Option(help: "The signal that stops the process before a restart.")
  var stopSignal = SignalName.term

  @Option(help: "How long to wait for the process to stop before killing it on a restart.")
  var stopTimeout = TimeSpan(.seconds(30))

  @OptionGroup(title: "Rollout") var rollout: RolloutOptions
  @OptionGroup var last: LastKeysOptions
  @OptionGroup(title: "Without a cluster") var local: WorkingTreeOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var logging: LoggingOptions

  @Argument(parsing: .postTerminator, help: "The command to run and its arguments.")
  var program: [String] = []

  func validate() throws {
    guard !program.isEmpty else { throw ValidationError("specify a program after '--'") }
    guard signal == nil || envFile != nil else {
      throw ValidationError(
        "--signal needs --env-file: the environment of a running program can't change")
    }
    guard !once || rollout.stagger == nil else {
      throw ValidationError("--stagger can't be combined with --once, which never restarts")
    }
    guard !once || !rollout.fallback || last.cacheFile != nil else {
      throw ValidationError("with --once, --fallback needs --cache-file")
    }
    guard local.repo == nil || rollout.stagger == nil && last.cacheFile == nil else {
      throw ValidationError(
        "--stagger and --cache-file can't be combined with --repo, which uses no cluster")
    }
  }

  func run() async throws {
    var settings = try keys.settings(
      cluster, logging.makeLogger("exec"), feed: local.feed(advice: standIns))
    settings.cache = last.preparedCache()
    settings.quietPeriod = quietPeriod?.duration ?? (local.repo == nil ? .seconds(1) : .zero)
    // Only a file that could not be written is worth another try. A program is never restarted for one.
    if envFile == nil { settings.retryPause = nil }
    // A program that can't be run has exit codes of its own.
    let result: Result<Int32, ProgramError> = try await settings.explaining {
      do {
        let status: Int32 = try await ProgramConsumer.run(
          programSettings(prefix: settings.prefix), following: settings,
          validate: { [keys] in try keys.checkPresence(of: $0) }, exited: ExecCommand.exitSoon)
        return .success(status)
      } catch let error as ProgramError {
        return .failure(error)
      }
    }
    Foundation.exit(try result.get())
  }

  /// Names the variables that the process inherits in place of omitted keys.
  @Sendable private func standIns(for omitted: [ConfigPath]) -> String {
    let variables: [String] = omitted.map { key in
      let folder: String? = keys.prefix.map(ConfigKeys.folder).filter(key.text.hasPrefix).max {
        $0.count < $1.count
      }
      return names.naming.name(of: key.text, below: folder ?? key.parent?.inside ?? "")
    }
    return ". To supply a value, set its variable: " + shortList(of: variables, limit: 20)
  }

  private func programSettings(prefix: String) -> ProgramSettings {
    // After a signal, a check can't tell whether the program has read its new file yet.
    let needsSettling: Bool = rollout.readyCheck == nil || signal != nil
    let readiness: Readiness = Readiness(
      settleTime: rollout.settleTime?.duration ?? (needsSettling ? ExecLimits.settleTime : .zero),
      check: rollout.readyCheck, timeout: rollout.readyTimeout?.duration ?? ExecLimits.readyTimeout)
    var settings: ProgramSettings = ProgramSettings(
      words: program,
      reload: signal.map { .signal($0.number) } ?? .restart(stoppedBy: stopSignal.number),
      stopTimeout: stopTimeout.duration, readiness: readiness)
    settings.naming = names.naming
    settings.envFile = envFile
    envFile.map(PrivateData.ignore(file:))
    settings.followsChanges = !once
    settings.isDeclared = keys.instance.isFromFlag || keys.programName.isFromFlag
    settings.fallsBack = rollout.fallback
    settings.stagger = rollout.stagger.map { slots in
      ProgramSettings.Stagger(
        group: rollout.staggerGroup ?? ConfigKeys.folder(prefix), slots: slots)
    }
    return settings
  }

  /// Exits after a short time, so that a cluster that does not respond can't delay the exit.
  @Sendable private static func exitSoon(status: Int32) {
    Thread.detachNewThread {
      Thread.sleep(forTimeInterval: ExecLimits.farewell / .seconds(1))
      _exit(status)
    }
  }
}

/// Flags that decide when new keys count as working, and how instances take turns.
struct RolloutOptions: ParsableArguments {
  @Option(
    help:
      """
      How long the process must stay up before its keys are accepted. Default: 2s, or 0 for a \
      restart with --ready-check.
      """
  )
  var settleTime: TimeSpan?

  @Option(
    help: "A shell command that must succeed before the keys are accepted. Retried on failure.")
  var readyCheck: String?

  @Option(help: "How long to wait for --ready-check to succeed. Default: 60s.")
  var readyTimeout: TimeSpan?

  @Flag(help: "If the process fails with new keys, restart it with the last accepted ones.")
  var fallback: Bool = false

  @Option(
    help: ArgumentHelp(
      "Restart at most this many instances at a time, and pause if one fails.", valueName: "count"))
  var stagger: Int?

  @Option(
    help: "The name of the group of instances that restart in turn. Default: the first --prefix.")
  var staggerGroup: String?

  func validate() throws {
    guard (1...ExecLimits.slots).contains(stagger ?? 1) else {
      throw ValidationError("--stagger must be between 1 and \(ExecLimits.slots)")
    }
    guard staggerGroup == nil || stagger != nil else {
      throw ValidationError("--stagger-group needs --stagger")
    }
    guard readyTimeout == nil || readyCheck != nil else {
      throw ValidationError("--ready-timeout needs --ready-check")
    }
    // An unset variable in a script must not make every check pass.
    guard readyCheck?.isEmpty != true, readyTimeout?.duration != .zero else {
      throw ValidationError("--ready-check must not be empty, and --ready-timeout must not be 0")
    }
  }
}

/// A signal on the command line, with `SIG` or without.
enum SignalName: String, CaseIterable, ExpressibleByArgument {
  case hup = "HUP"
  case int = "INT"
  case quit = "QUIT"
  case term = "TERM"
  case usr1 = "USR1"
  case usr2 = "USR2"
  case winch = "WINCH"

  init?(argument: String) {
    self.init(rawValue: String(argument.uppercased().trimmingPrefix("SIG")))
  }

  var number: Int32 {
    switch self {
    case .hup: SIGHUP
    case .int: SIGINT
    case .quit: SIGQUIT
    case .term: SIGTERM
    case .usr1: SIGUSR1
    case .usr2: SIGUSR2
    case .winch: SIGWINCH
    }
  }
}
