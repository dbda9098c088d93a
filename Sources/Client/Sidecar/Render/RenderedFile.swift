package import ConfigSyncClient
import Foundation
import HostProcess
package import HostSystem

/// A file that follows keys: each new text is checked, replaces the file in one step, and is announced by a command.
package actor RenderedFile {
  package struct Settings: Sendable {
    package var path: String
    package var access = FileAccess()
    /// A command for the shell that judges the next text, whose file is `$CONFIGSYNC_FILE`.
    package var check: String?
    /// A command for the shell that lets a service read the file.
    package var command: String?
    /// Time after which either command is killed.
    package var timeout = Duration.seconds(30)

    package init(path: String) { self.path = path }
  }

  private let settings: Settings
  /// The text after which the command has succeeded last; nil if it is unknown what the service has.
  private var announced: [UInt8]?

  package init(_ settings: Settings) {
    self.settings = settings
  }

  /// Brings a text to the service, unless it has it. Calls must not overlap.
  ///
  /// - Throws: `ConfigRejection`. Unless it is about the command, the file is as it was.
  package func replace(by text: String, of keys: ConfigKeys) async throws {
    let (bytes, settings) = (Array(text.utf8), settings)
    if bytes == announced, FileManager.default.contents(atPath: settings.path) == Data(bytes) {
      return
    }
    do {
      let staged = try await onFileThread {
        try StagedFile(bytes, for: settings.path, settings.access)
      }
      if let command = settings.check { try await check(staged.path, by: command, keys) }
      announced = nil
      try await onFileThread { try staged.commit() }
      if let command = settings.command,
        let failure = try await run(command, on: settings.path, keys)
      {
        throw ConfigRejection("the command \(failure)")
      }
      announced = bytes
    } catch  where error is FileProblem || error is ProgramError {
      throw ConfigRejection("\(error)")
    }
  }

  private func check(_ file: String, by command: String, _ keys: ConfigKeys) async throws {
    let output = try MemoryFile()
    guard let failure = try await run(command, on: file, keys, output) else { return }
    // A checker quotes the line that it does not like.
    guard !keys.hasSecrets else {
      throw ConfigRejection(
        "the check \(failure); its output is left out because it may quote a secret")
    }
    let quoted = output.tail(bytes: SidecarLimits.quotedBytes).replacing(file, with: settings.path)
    throw ConfigRejection("the check \(failure)" + (quoted.isEmpty ? "" : ": \(quoted)"))
  }

  /// - Returns: the way in which the command has failed; nil if it has succeeded.
  private func run(
    _ command: String, on file: String, _ keys: ConfigKeys, _ output: MemoryFile? = nil
  ) async throws -> String? {
    let deadline = ContinuousClock.now + settings.timeout
    let variables = ["CONFIGSYNC_FILE": file, "CONFIGSYNC_REVISION": String(keys.revision)]
    var options: ChildProcess.Options = ChildProcess.Options()
    options.environment = ProgramEnvironment.withoutLogin(adding: variables)
    options.group = .own
    options.input = .null
    options.output = output.map { .file($0) } ?? .inherited
    options.error = options.output
    let child = try ChildProcess(["/bin/sh", "-c", command], options: options)
    let isFlooding = { @Sendable in output?.size ?? 0 > SidecarLimits.outputBytes }
    async let _ = child.kill(after: settings.timeout)
    async let _ = every(SidecarLimits.lookPause) { if isFlooding() { child.send(SIGKILL) } }
    let status = await child.wait()
    // A check that was told to end has judged nothing, whatever its exit code is.
    try Task.checkCancellation()
    guard status != 0 else { return nil }
    if isFlooding() { return "has printed more than \(SidecarLimits.outputBytes) bytes" }
    return .now < deadline
      ? "has failed with exit code \(status)" : "took longer than \(settings.timeout)"
  }
}
