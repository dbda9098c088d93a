import Foundation

/// A question that keeps a person from an accident. Scripts can't answer one, so they get a warning and continue.
struct Confirmation {
  let warning: String
  let question: String

  /// False in a script or a background job. CI systems allocate terminals at which nobody sits.
  static var canAsk: Bool {
    isatty(STDOUT_FILENO) == 1 && isatty(STDERR_FILENO) == 1
      && ProcessInfo.processInfo.environment["CI"] == nil
      && [-1, getpgrp()].contains(tcgetpgrp(STDERR_FILENO))
  }

  /// - Throws: `CommandFailure` unless the person at the terminal agrees.
  func ask() throws {
    printError("configsync: warning: " + printableLine(warning))
    // Standard input may be a pipe with a secret.
    guard Self.canAsk,
      let terminal: FileHandle = isatty(STDIN_FILENO) == 1
        ? .standardInput : FileHandle(forReadingAtPath: "/dev/tty")
    else { return }
    printError(question + "? [y/N]")
    let answer: String = String(decoding: terminal.availableData, as: UTF8.self).lowercased()
    guard ["y", "yes"].contains(answer.trimmingCharacters(in: .whitespacesAndNewlines)) else {
      throw CommandFailure(.no, "nothing was changed")
    }
  }
}
