import Foundation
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
  /// - Parameter options: the environment of the check.
  /// - Returns: nil if the program is ready; otherwise the reason.
  /// - Throws: only `CancellationError`.
  func wait(_ attempts: Attempts, options: ChildProcess.Options) async throws -> String? {
    if attempts == .untilTimeout { try await Task.sleep(for: settleTime) }
    guard let check else { return nil }
    let deadline: ContinuousClock.Instant = .now + timeout
    do {
      repeat {
        if try await passes(check, options: options, by: deadline) { return nil }
        try await Task.sleep(for: ExecLimits.checkPause)
      } while attempts == .untilTimeout && .now < deadline
    } catch let error as ProgramError {
      return "the readiness check could not be started: \(error)"
    }
    return "the program did not pass its readiness check within \(timeout)"
  }

  private func passes(
    _ check: String, options: ChildProcess.Options, by deadline: ContinuousClock.Instant
  ) async throws -> Bool {
    var options: ChildProcess.Options = options
    options.group = .own
    options.endsGroup = true
    options.input = .null
    // Failures are expected while the program starts, and their output may quote a secret.
    options.output = .null
    options.error = .null
    let child: ChildProcess = try ChildProcess(["/bin/sh", "-c", check], options: options)
    async let _ = child.kill(after: deadline - .now)
    return await withTaskCancellationHandler {
      await child.wait() == 0
    } onCancel: {
      child.send(SIGKILL)
    }
  }
}
