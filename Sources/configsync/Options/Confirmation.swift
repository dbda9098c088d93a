import Foundation

/// A question that keeps a person from an accident.
struct Confirmation {
  let warning: String
  let question: String

  /// False in a script or a background job. CI systems allocate terminals at which nobody sits.
  static var canAsk: Bool {
    isatty(STDOUT_FILENO) == 1 && isatty(STDERR_FILENO) == 1
      && ProcessInfo.processInfo.environment["CI"] == nil
      && [-1, getpgrp()].contains(tcgetpgrp(STDERR_FILENO))
  }

  /// Asks the person at the terminal. A script gets the warning, and continues.
  ///
  /// - Throws: `CommandFailure` unless the person agrees.
  func ask() throws {
    printError("configsync: warning: " + printableLine(warning))
    if let terminal: FileHandle = Self.terminal { try ask(at: terminal) }
  }

  /// Asks a question that a script has to answer with `--yes`.
  ///
  /// - Throws: `CommandFailure` unless the flag is given, or the person at the terminal agrees.
  func require(yes: Bool) throws {
    guard !yes else { return }
    guard let terminal: FileHandle = Self.terminal else {
      throw CommandFailure(
        .no, "nothing was changed: \(printableLine(warning)). To confirm, add --yes")
    }
    printError("configsync: warning: " + printableLine(warning))
    try ask(at: terminal)
  }

  /// Standard input may be a pipe with a secret.
  private static var terminal: FileHandle? {
    guard canAsk else { return nil }
    return isatty(STDIN_FILENO) == 1 ? .standardInput : FileHandle(forReadingAtPath: "/dev/tty")
  }

  private func ask(at terminal: FileHandle) throws {
    printError(question + "? [y/N]")
    let answer: String = String(decoding: terminal.availableData, as: UTF8.self).lowercased()
    guard ["y", "yes"].contains(answer.trimmingCharacters(in: .whitespacesAndNewlines)) else {
      throw CommandFailure(.no, "nothing was changed")
    }
  }
}
