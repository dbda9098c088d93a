import Foundation

/// Prints a line to standard error, after everything that was printed to standard output, so that a
/// log of both has the right order. A command that the line suggests gets the cluster that this one has used.
func printError(_ line: String) {
  fflush(nil)
  writeToStandardError(ClusterOptions.addressing(line) + "\n")
}

/// Writes text to standard error, in one write if the system allows that.
///
/// If writing fails (the reader is gone, the disk is full), the text is lost without an error: a
/// member must not stop because its log can't be written.
func writeToStandardError(_ text: String) {
  var rest = Array(text.utf8)[...]
  while !rest.isEmpty {
    let count = rest.withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
    if count < 0, errno == EINTR { continue }
    guard count > 0 else { return }
    rest = rest.dropFirst(count)
  }
}

/// Flushes standard output.
///
/// - Throws: `CommandFailure` if output was lost, so that a script does not trust a cut answer.
func checkStandardOutput() throws {
  guard fflush(nil) != 0 else { return }
  let code = errno
  // A reader that closes the pipe early, such as `head`, does not need a message.
  throw CommandFailure(
    .unknown, code == EPIPE ? "" : "can't write the output: \(String(cString: strerror(code)))")
}
