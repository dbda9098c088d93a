package import ConfigSyncClient
import Foundation
package import Logging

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
  private let logger: Logger
  /// The text after which the command has succeeded last; nil if it is unknown what the service has.
  private var announced: [UInt8]?

  package init(_ settings: Settings, logger: Logger) {
    (self.settings, self.logger) = (settings, logger)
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
      if let check = settings.check { try await run(check, as: "check", on: staged.path, keys) }
      announced = nil
      try await onFileThread { try staged.commit() }
      if let command = settings.command {
        try await run(command, as: "command", on: settings.path, keys)
      }
      announced = bytes
    } catch  where error is FileProblem || error is ProgramError {
      throw ConfigRejection("\(error)")
    }
  }

  private func run(_ command: String, as role: String, on file: String, _ keys: ConfigKeys)
    async throws
  {
    let (output, deadline) = (try MemoryFile(), ContinuousClock.now + settings.timeout)
    let child = try ChildProcess(
      ["/bin/sh", "-c", command],
      variables: ["CONFIGSYNC_FILE": file, "CONFIGSYNC_REVISION": String(keys.revision)],
      group: .own,
      input: try MemoryFile(), output: output)
    async let _ = child.kill(after: settings.timeout)
    let status = await child.wait()
    // A check that was told to end has judged nothing, whatever its exit code is.
    try Task.checkCancellation()
    guard status != 0 else { return }
    let end =
      .now < deadline
      ? "has failed with exit code \(status)" : "took longer than \(settings.timeout)"
    // A checker quotes the line that it does not like.
    guard !keys.hasSecrets else {
      throw ConfigRejection(
        "the \(role) \(end); its output is left out because it may quote a secret")
    }
    logger.debug(
      "a command has failed",
      metadata: ["output": "\(output.tail(bytes: SidecarLimits.outputBytes))"])
    let quoted = output.tail(bytes: SidecarLimits.quotedBytes).replacing(file, with: settings.path)
    throw ConfigRejection("the \(role) \(end)" + (quoted.isEmpty ? "" : ": \(quoted)"))
  }
}
