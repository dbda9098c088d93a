import ArgumentParser
import ConfigSyncClient
import Foundation
import Sidecar

struct ExecCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exec",
    abstract: "Run a program with keys as its variables, and restart it when they change.",
    discussion: """
      The key pool/max-size below the prefix is the variable POOL_MAX_SIZE. Signals are forwarded, and the \
      exit code is the program's. Before it runs, 1: the keys are rejected; 2: there is no cluster; 126 or \
      127: the program can't be run.

      Example:
        configsync exec --prefix /production/api/ -- ./server --port 8080
      """)

  @OptionGroup var keys: ConsumerOptions

  @OptionGroup var names: VariableOptions

  @Flag(help: "Read the keys once, and do not watch them.")
  var once = false

  @Option(help: "Time without a further change before the program gets a change.")
  var quietPeriod = TimeSpan(.seconds(1))

  @Option(
    help: "Send this signal, such as HUP, instead of a restart. The program then reads --env-file.")
  var signal: SignalName?

  @Option(help: "A file that is overwritten with the variables, as assignments for a shell.")
  var envFile: String?

  @Option(help: "The signal that stops the program before a restart.")
  var stopSignal = SignalName.term

  @Option(help: "Time that the program has to stop before a restart. Then it is killed.")
  var stopTimeout = TimeSpan(.seconds(30))

  @OptionGroup var last: LastKeysOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var logging: LoggingOptions

  @Argument(parsing: .postTerminator, help: "The program and its arguments.")
  var program: [String] = []

  func validate() throws {
    guard !program.isEmpty else { throw ValidationError("the program follows after '--'") }
    guard signal == nil || envFile != nil else {
      throw ValidationError(
        "--signal needs --env-file: the variables of a running program can't change")
    }
  }

  func run() async throws {
    var settings = try keys.settings(cluster, logging.makeLogger("exec"))
    (settings.cache, settings.quietPeriod) = (last.cache, quietPeriod.duration)
    if envFile != nil { settings.retryPause = SidecarLimits.retryPause }
    let supervisor = Supervisor(
      program, reload: signal.map { .signal($0.number) } ?? .restart(stoppedBy: stopSignal.number),
      patience: stopTimeout.duration)
    let file = envFile.map { RenderedFile(.init(path: $0)) }
    let consumer = Consumer(settings) { [self] found, _ in
      try keys.checkPresence(of: found)
      let variables = try Variables(found.merged(), naming: names.naming)
      let environment = try variables.environment()
      try await file?.replace(by: variables.script, of: found)
      try await supervisor.update(environment)
    }
    try await settings.explaining { try await consumer.start() }
    let status = try await withThrowingTaskGroup(of: Int32?.self) { [settings] group in
      group.addTask { try await supervisor.run() }
      if !once {
        group.addTask {
          try await settings.explaining { try await consumer.run() }
          return nil
        }
      }
      defer { group.cancelAll() }
      for try await case let status? in group { return status }
      throw CancellationError()
    }
    Foundation.exit(status)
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
