import HostProcess

/// The conditions under which a program counts as ready after a start or a reload.
package struct Readiness: Sendable {
  enum Attempts: Sendable { case one, untilTimeout }

  /// Time that the program must stay up.
  private let settleTime: Duration
  /// A shell command that must then succeed.
  let check: String?
  /// Time after the settle time within which the check must succeed.
  private let timeout: Duration

  package init(settleTime: Duration, check: String?, timeout: Duration) {
    self.settleTime = settleTime
    self.check = check
    self.timeout = timeout
  }

  /// Waits until the conditions hold. The caller notices an exit of the program.
  ///
  /// - Parameter variables: the variables of the program, which the check gets too.
  /// - Returns: nil if the program is ready; otherwise the reason.
  /// - Throws: only `CancellationError`.
  func wait(_ attempts: Attempts, variables: ProgramVariables) async throws -> String? {
    if attempts == .untilTimeout { try await Task.sleep(for: settleTime) }
    guard let check else { return nil }
    let deadline: ContinuousClock.Instant = .now + timeout
    do {
      repeat {
        let command: ShellCommand = ShellCommand(
          text: check, timeout: deadline - .now, variables: [:], endsGroup: true,
          binaryVariables: variables, stopTimeout: .zero)
        // The output is dropped: failures are expected while the program starts, and may quote a secret.
        if try await command.run(output: MemoryFile()) == nil { return nil }
        try await Task.sleep(for: ExecLimits.checkPause)
      } while attempts == .untilTimeout && .now < deadline
    } catch  where !(error is CancellationError) {
      return "the readiness check could not be started: \(error)"
    }
    return "the program did not pass its readiness check within \(timeout)"
  }
}
