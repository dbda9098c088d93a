import ArgumentParser
import Foundation
import LanguageServer

struct LSPCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = .init(
    commandName: "lsp",
    abstract: "Run the language server, which checks files as you type.",
    discussion: """
      An editor starts this command, and speaks the Language Server Protocol on its standard input and \
      output. It serves each file that has a configsync.yaml above it in a Git working tree. It opens no \
      secret, contacts nothing and writes no file.

      Examples:
        configsync lsp
      """)

  /// The protocol recommends these flags, and some clients always pass them.
  @Flag(help: .hidden) var stdio: Bool = false
  /// Ignored, since the server exits when its input is closed.
  @Option(name: .customLong("clientProcessId"), help: .hidden) var clientProcessID: String?

  func run() async throws {
    // A partial clone must not fetch. Older versions of Git know only the second variable.
    setenv("GIT_NO_LAZY_FETCH", "1", 1)
    setenv("GIT_ALLOW_PROTOCOL", "", 1)
    let connection = Connection(input: .standardInput, output: .standardOutput)
    guard await connection.serve(version: ConfigSync.version) else {
      throw CommandFailure(.no, "")
    }
  }
}
