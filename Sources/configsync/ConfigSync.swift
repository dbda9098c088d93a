import ArgumentParser
import CacheStorage
import Checkout
import Compiler
import ConfigSyncClient
import Foundation
import HostProcess
import HostSystem
import Jsonnet
import KeyServices
import RecordModel
import Server
import ServerSettings
import Sidecar

/// The `configsync` program. Each subcommand has its own file.
@main
struct ConfigSync: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "configsync",
    abstract: "Keep a replicated key-value store in sync with a Git repository.",
    version: ConfigSync.versionText,
    subcommands: [ChartCommand.self],
    groupedSubcommands: [
      CommandGroup(
        name: "Write configuration",
        subcommands: [
          InitCommand.self, ImportCommand.self, SetCommand.self, UnsetCommand.self,
          PromoteCommand.self, ValidateCommand.self,
          TestCommand.self,
          BuildCommand.self,
          DiffCommand.self, SchemaCommand.self, SecretCommand.self, CommentCommand.self,
          LSPCommand.self,
        ]),
      CommandGroup(
        name: "Apply commits",
        subcommands: [
          PlanCommand.self, ApplyCommand.self, RunCommand.self, SyncCommand.self,
          RolloutCommand.self,
          DevCommand.self,
        ]),
      CommandGroup(
        name: "Deliver to services",
        subcommands: [
          ExecCommand.self, RenderCommand.self, FlagsCommand.self, RelayCommand.self,
          SinkCommand.self,
          WaitCommand.self,
        ]),
      CommandGroup(
        name: "Troubleshoot",
        subcommands: [
          StatusCommand.self, RollbackCommand.self, SuspendCommand.self, ResumeCommand.self,
          RejectCommand.self, BugReportCommand.self,
        ]),
      CommandGroup(
        name: "Audit changes",
        subcommands: [
          LogCommand.self, ShowCommand.self, BlameCommand.self, HistoryCommand.self,
        ]),
      CommandGroup(name: "Read keys", subcommands: [GetCommand.self, WatchCommand.self]),
      CommandGroup(
        name: "Manage the cluster",
        subcommands: [
          BootstrapCommand.self, ServerCommand.self, CheckCommand.self, MemberCommand.self,
          SnapshotCommand.self, AuthCommand.self, CertCommand.self, SourceCommand.self,
        ]),
      CommandGroup(
        name: "Use the store directly, as with etcdctl",
        subcommands: [
          PutCommand.self, DelCommand.self, TxnCommand.self, LeaseCommand.self, LockCommand.self,
          EndpointCommand.self, MoveLeaderCommand.self, CompactCommand.self, DefragCommand.self,
          AlarmCommand.self,
        ]),
      CommandGroup(
        name: "Connect to a cluster",
        subcommands: [ContextCommand.self, LoginCommand.self, LogoutCommand.self]),
      CommandGroup(name: "Other", subcommands: [CompletionCommand.self, VersionCommand.self]),
    ])

  static let version = "0.16.0"

  /// The version, the build of the program, and the formats that it reads and writes.
  static var versionText: String {
    let build = ProgramIdentity.current().map { ", build \($0.prefix(9))" } ?? ""
    return "configsync \(version)\(build), log format \(FormatVersions.log), state format "
      + "\(FormatVersions.state), members' protocol \(FormatVersions.members)"
      + (ProgramIdentity.commit.map { ", commit \($0)" } ?? "")
  }

  /// Runs the command and sets the exit code: 0 for success or yes, 1 for no, 2 for unknown.
  static func main() async {
    // With this argument the process is a Jsonnet evaluator. The evaluator may crash or be killed
    // at its limits, so it starts before the process has any other state.
    if CommandLine.arguments.dropFirst() == [JsonnetWorker.argument] { return JsonnetWorker.run() }
    // Later, a descriptor of this process could be mistaken for an inherited one.
    _ = Inheritance.descriptors
    ProcessOne.prepareIfNeeded()
    var arguments = Array(CommandLine.arguments.dropFirst())
    CrashDumps.forbid()
    do {
      if arguments.first == ProgramGuard.argument {
        Foundation.exit(try ProgramGuard.run(Array(arguments.dropFirst())))
      }
      if arguments.first == SocketActivation.argument { try SocketActivation.becomeProgram() }
      if arguments.first == Completer.argument {
        return await Completer.run(Array(arguments.dropFirst()))
      }
      if let text: String = try Help.text(for: arguments) { return print(text) }
      arguments = CommandNames.movingLeadingFlags(arguments)
      try CommandNames.check(arguments)
      arguments = DeliveryOptions.completingProvider(in: SetCommand.shieldingNumbers(in: arguments))
      if arguments.first == ServerCommand.configuration.commandName {
        let written = try EtcdCommandLine(
          Array(arguments.dropFirst()), environment: ProcessInfo.processInfo.environment)
        arguments = arguments.prefix(1) + written.arguments
        EtcdNotices.keep(written.notices)
      }
      try await run(arguments: arguments)
      if let note: String = ClusterOptions.writeNote { printError(errorLine(printableLine(note))) }
      try checkStandardOutput()
    } catch var failure as CommandFailure {
      // Findings are output too: if they could not be written, the exit code is 2 instead of 1.
      if case .no = failure.kind {
        do { try checkStandardOutput() } catch let lost as CommandFailure { failure = lost } catch {
        }
      }
      fail(failure.description, status: failure.kind.rawValue)
    } catch let error as ProgramError {
      fail(printableLine(error.description), status: error.status)
    } catch let error as OperationError {
      let failure = CommandFailure(error)
      fail(failure.description, status: failure.kind.rawValue)
    } catch let error as ServerSettingsError {
      fail("\(error)")
    } catch  where error is EditableFile.Problem || error is ConfigRejection {
      fail(printableLine("\(error)"), status: CommandFailure.Kind.no.rawValue)
    } catch  where error is KeyServiceError || error is SecretFailure || error is FileProblem {
      fail(printableLine("\(error)"))
    } catch {
      let text: String = fullMessage(for: error)
      guard exitCode(for: error) == .success else {
        fail(UsageAdvice.error(for: text, arguments))
      }
      print(Help.arranged(text))
      Foundation.exit(0)
    }
  }

  /// Prints an error, unless it is empty, and exits.
  private static func fail(
    _ message: String, status: Int32 = CommandFailure.Kind.unknown.rawValue
  ) -> Never {
    if !message.isEmpty { printError(errorLine(message)) }
    if !message.isEmpty || status == CommandFailure.Kind.unknown.rawValue,
      let note: String = ClusterOptions.contextNote
    {
      printError(errorLine(printableLine(note)))
    }
    Foundation.exit(status)
  }

  /// Returns a message with exactly one prefix. The parser and the server add their own.
  static func errorLine(_ message: String) -> String {
    let prefix: String = "configsync: "
    let text: Substring = message.trimmingPrefix("Error: ").trimmingPrefix(prefix)
    return prefix + text.replacing(": " + prefix, with: ": ")
  }

  /// Returns the smallest command tree for a command line. The parser searches its tree many times.
  private static func root(for arguments: [String]) -> any AsyncParsableCommand.Type {
    func narrowed<Command: ParsableCommand>(to _: Command.Type) -> any AsyncParsableCommand.Type {
      NarrowedRoot<Command>.self
    }
    let (command, path) = CommandNames.resolve(arguments.prefix(1))
    return path.isEmpty ? ConfigSync.self : narrowed(to: command)
  }

  private static func run(arguments: [String]) async throws {
    // In a debug build, the synchronous variant first inspects the flags of every command.
    var command: any ParsableCommand = try await root(for: arguments).asyncParseAsRoot(arguments)
    // `help` must work even if a `CONFIGSYNC_…` variable is invalid.
    if type(of: command).configuration.commandName != "help" { try EnvironmentProblems.check() }
    try SecretArguments(arguments).checkWrittenPaths {
      EnvironmentNames.wasRead($0) ? environment($0) : nil
    }
    try RepeatedFlags.warn(about: arguments, of: type(of: command))
    if var asynchronous = command as? any AsyncParsableCommand {
      try await asynchronous.run()
    } else {
      try command.run()
    }
  }
}

/// The `configsync` command with only one of its subcommands.
private struct NarrowedRoot<Command: ParsableCommand>: AsyncParsableCommand {
  static var configuration: CommandConfiguration {
    CommandConfiguration(
      commandName: "configsync", version: ConfigSync.configuration.version,
      subcommands: [Command.self])
  }
}

/// The end of a help text: the variables that set its flags.
enum HelpVariables {
  static func text(for help: String) -> String {
    // The version has no flags, and compiling the pattern is a large part of printing it.
    guard help.utf8.contains(UInt8(ascii: "<")) else { return "" }
    let flags = Set(help.matches(of: /--([a-z][a-z-]+) </).map { String($0.output.1) })
    let names = flags.map { $0.uppercased().replacing("-", with: "_") }
      .filter(EnvironmentNames.wasRead).sorted()
    guard !names.isEmpty else { return "" }
    let list = names.map { "  CONFIGSYNC_\($0)" }.joined(separator: "\n")
    return "\nENVIRONMENT VARIABLES (each sets the default of the matching flag):\n\(list)"
  }
}

/// Improves the parser's usage errors for people who know similar tools.
enum UsageAdvice {
  static func error(for message: String, _ arguments: [String]) -> String {
    if message.contains("\nUsage: "), let advice: String = Habit.usageError(for: arguments) {
      return advice
    }
    if arguments.first == SetCommand.configuration.commandName,
      message.contains(/Unknown option '-[^-]|Missing value for '-/)
    {
      // The word may be a secret.
      return
        "a flag is unknown or lacks its value. If a key's value begins with '-', put '--' before the keys"
    }
    let isPlanFile: Bool =
      arguments.first == PlanCommand.configuration.commandName
      && message.contains("is invalid for '-o")
    return SecretArguments(arguments).usageError(message)
      + (isPlanFile ? "\nTo save the plan: --out FILE" : hint(for: message, arguments))
  }

  /// Names the flag for an argument that the command takes only with one.
  private static func hint(for message: String, _ arguments: [String]) -> String {
    let (command, path): (any ParsableCommand.Type, [String]) = CommandNames.resolve(arguments)
    if path == ["log"], message.contains("\nUsage: ") {
      return
        "\nLimit the list with -n COUNT, --since and --until, and see the values with --patch"
    }
    if path == ["secret", "rotate"], message.contains("nexpected argument") {
      return "\nTo give a secret a new value, use 'configsync secret seal KEY'"
    }
    guard message.contains("nexpected argument"),
      let definitions = try? RepeatedFlags.definitions(of: command)
    else { return "" }
    let options: [String] = definitions.filter { $0.kind == "option" && $0.shouldDisplay }.flatMap(
      \.flags)
    let subjects: KeyValuePairs<String, String> = [
      "--prefix": "a prefix", "--out": "a file", "--source": "a source",
    ]
    return subjects.first { options.contains($0.key) && !arguments.contains($0.key) }.map {
      "\nTo name \($0.value), use \($0.key)"
    } ?? ""
  }
}
