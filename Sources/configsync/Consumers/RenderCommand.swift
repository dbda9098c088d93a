import ArgumentParser
import ConfigSyncClient
import Foundation
import HostProcess
import HostSystem
import Logging
import ServiceLifecycle
import Sidecar
import UnixSignals

extension FileFormat: ExpressibleByArgument {}

struct RenderCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "render", abstract: "Keep a file in step with keys, and let a service reload it.",
    discussion: """
      The file has the keys of one revision, and is replaced in one step. If --check fails, the file stays, \
      and 'status' shows why. Runs until it is interrupted.

      With --once, exit code 1: the keys are rejected, or a command has failed; 2: there is no cluster.

      Example:
        configsync render --prefix /production/web/ --template nginx.conf.mustache --out nginx.conf \\
          --check 'nginx -t -c "$CONFIGSYNC_FILE"' --command 'nginx -s reload'
      """)

  @OptionGroup var keys: ConsumerOptions

  @Option(help: "The file. Without it the text is printed once.")
  var out: String?

  @Option(help: "The format. Default: the extension of --out.")
  var format: FileFormat?

  @Option(help: "A Mustache template, instead of --format.")
  var template: String?

  @Option(
    help:
      "A key or folder, such as image/tag, whose values are strings even if they look like numbers. It can be repeated."
  )
  var string: [String] = []

  @Option(help: "For the format env: a text before the name of each variable.")
  var variablePrefix = ""

  @Option(help: "The file's mode, such as 0640. Default: as it is, or 0600 for a new file.")
  var mode: String?

  @Option(help: "USER, USER:GROUP or :GROUP of the file. Default: as it is.")
  var owner: String?

  @Option(help: "A shell command that must accept $CONFIGSYNC_FILE before that replaces the file.")
  var check: String?

  @Option(help: "A shell command that runs at the start, and after each change of the file.")
  var command: String?

  @Option(help: "Time after which --check or --command is killed.")
  var commandTimeout = TimeSpan(.seconds(30))

  @Flag(help: "Write the file once, and end.")
  var once = false

  @Option(help: "Time without a further change before the file gets a change.")
  var quietPeriod = TimeSpan(.zero)

  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var logging: LoggingOptions

  func validate() throws {
    guard format == nil || template == nil else {
      throw ValidationError("give --format or --template, not both")
    }
    let files = [out, template].compactMap {
      $0.map { URL(fileURLWithPath: $0).resolvingSymlinksInPath() }
    }
    guard Set(files).count == files.count else {
      throw ValidationError("--out would replace the template")
    }
    guard out != "-" else { throw ValidationError("to print the text, leave out --out") }
    guard out != nil || [mode, owner, check, command].allSatisfy({ $0 == nil }) else {
      throw ValidationError("--mode, --owner, --check and --command need --out")
    }
  }

  func run() async throws {
    var settings = try keys.settings(cluster, logging.makeLogger("render"))
    (settings.quietPeriod, settings.retryPause) = (quietPeriod.duration, SidecarLimits.retryPause)
    // A person who tries a template is no consumer, and gets the error from the command itself.
    if out == nil { (settings.instance, settings.logger.logLevel) = (nil, .critical) }
    let (text, file) = (try writer(), try file())
    let consumer = Consumer(settings) {
      [keys, string, logger = logging.makeLogger("render")] found, _ in
      if let mistake = found.mistake(in: string) {
        logger.warning("--string has no effect", metadata: ["reason": "\(mistake)"])
      }
      try keys.checkPresence(of: found)
      guard let file else { return print(try text(found), terminator: "") }
      try await file.replace(by: text(found), of: found)
    }
    try await runService(settings.logger, more: ChildProcess.ignoresHangUp ? [] : [.sighup]) {
      [settings, once] in
      try await settings.explaining {
        guard once || file == nil else { return try await consumer.run() }
        try await cancelWhenGracefulShutdown { try await consumer.start() }
      }
    }
  }

  private func writer() throws -> @Sendable (ConfigKeys) throws -> String {
    if let template = try template.map(Template.init(file:)) {
      return { [string] in try template.text(of: $0, strings: string) }
    }
    guard let format = format ?? out.flatMap(FileFormat.init(file:)) else {
      throw CommandFailure(
        .unknown, "give --template, or --format env, json, yaml, toml or properties")
    }
    return { [self] in
      try format.text(of: $0, strings: string, naming: .init(start: variablePrefix))
    }
  }

  private func file() throws -> RenderedFile? {
    guard let out else { return nil }
    var file = RenderedFile.Settings(path: out)
    (file.check, file.command, file.timeout) = (check, command, commandTimeout.duration)
    let names =
      owner?.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
      ?? []
    file.access = try FileAccess(
      mode: number(mode, "mode such as 0640") {
        UInt32($0, radix: 8).flatMap { $0 <= 0o777 ? $0 : nil }
      },
      user: number(names.first, "user of this machine") {
        getpwnam($0)?.pointee.pw_uid ?? UInt32($0)
      },
      group: number(names.dropFirst().first, "group of this machine") {
        getgrnam($0)?.pointee.gr_gid ?? UInt32($0)
      })
    // A file that can't be written is a mistake of the command line, not of a revision.
    _ = try StagedFile([], for: out, file.access)
    return RenderedFile(file)
  }

  private func number(_ text: String?, _ kind: String, read: (String) -> UInt32?) throws -> UInt32?
  {
    guard let text, !text.isEmpty else { return nil }
    guard let number = read(text) else {
      throw CommandFailure(.unknown, "'\(printableLine(text))' is no \(kind)")
    }
    return number
  }
}
