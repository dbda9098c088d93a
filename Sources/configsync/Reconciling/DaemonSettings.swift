import Compiler
import Daemon
import Foundation
import HostSystem

/// A reader of the daemon's file that prints each error with its place.
enum DaemonSettings {
  static func read(_ path: String) throws -> DaemonFile {
    guard let data = FileManager.default.contents(atPath: path) else {
      throw CommandFailure(.unknown, "\(SecretPath.display(path)) is missing, or can't be read")
    }
    let (file, diagnostics) = DaemonFileReader.read([UInt8](data), named: path)
    if !diagnostics.isEmpty {
      let style: HumanRenderer.Style = isatty(STDERR_FILENO) == 1 ? .colored : .plain
      // The lines are left out: they may hold a secret by mistake, and the output goes to a log.
      printError(HumanRenderer(style) { _ in nil }.render(diagnostics))
    }
    guard let file else { throw CommandFailure(.unknown, "'\(path)' is invalid") }
    return file
  }
}
