import ConfigSyncClient
import Foundation
import HostProcess
import UnixSignals

/// Keeps a program running with the newest variables, as its only parent.
package actor Supervisor {
  /// The way in which the program learns of new variables.
  package enum Reload: Sendable {
    /// The program is stopped by this signal, and started again.
    case restart(stoppedBy: Int32)
    /// The program gets this signal, and reads the variables from a file.
    case signal(Int32)
  }

  private static let forwarded: [UnixSignal] = [
    .sigterm, .sigint, .sigquit, .sighup, .sigusr1, .sigusr2, .sigwinch,
  ]

  private let words: [String]
  private let reload: Reload
  private let patience: Duration
  private var variables: [String: String] = [:]
  private var child: ChildProcess?
  /// The caller of `update` that waits for the next start.
  private var restart: AsyncStream<Void>.Continuation?
  /// True once the program was told to end, or has ended by itself. It is not started again.
  private var isEnding = false

  /// - Parameter patience: time that the program has to stop before a restart. Then it is killed.
  package init(_ words: [String], reload: Reload, patience: Duration) {
    (self.words, self.reload, self.patience) = (words, reload, patience)
  }

  /// Sets the variables, and returns once a running program has been restarted or signalled.
  ///
  /// - Throws: `ConfigRejection` if the program runs on although it was told to end.
  package func update(_ variables: [String: String]) async throws {
    let isSame =
      variables.mapValues { Array($0.utf8) } == self.variables.mapValues { Array($0.utf8) }
    if isEnding, !isSame, case .restart = reload {
      try await Task.sleep(for: patience)
      throw ConfigRejection("the program was told to end, and is not started again")
    }
    self.variables = variables
    guard !isSame, let child else { return }
    switch reload {
    case .signal(let number): child.send(number)
    case .restart(let number):
      let (starts, start) = AsyncStream.makeStream(
        of: Void.self, bufferingPolicy: .bufferingNewest(1))
      restart = start
      await withDiscardingTaskGroup { [patience] group in
        child.send(number)
        group.addTask { await child.kill(after: patience) }
        for await _ in starts {}
        group.cancelAll()
      }
      try Task.checkCancellation()
    }
  }

  /// Runs the program until it ends for another reason than a restart, and forwards signals to it.
  ///
  /// - Returns: its exit code, or 128 plus the number of the signal that ended it.
  package func run() async throws -> Int32 {
    let forwarded = Supervisor.forwarded.filter { $0 != .sighup || !ChildProcess.ignoresHangUp }
    let (orphans, signals) = (Orphans(), await UnixSignalsSequence(trapping: forwarded))
    var terminal = termios()
    let hasTerminal =
      tcgetpgrp(STDIN_FILENO) == getpgrp() && tcgetattr(STDIN_FILENO, &terminal) == 0
    async let _ = forward(signals)
    while true {
      var options: ChildProcess.Options = ChildProcess.Options()
      options.environment = ProgramEnvironment.withoutLogin(adding: variables)
      let child = try ChildProcess(words, options: options)
      self.child = child
      restart.take()?.finish()
      let status = await child.wait(reaping: .everyChild)
      if restart == nil { isEnding = true }
      await orphans.end(within: patience)
      if isEnding || Task.isCancelled { return status }
      // A program that is stopped may leave the terminal without its echo.
      if hasTerminal, tcgetpgrp(STDIN_FILENO) == getpgrp() {
        tcsetattr(STDIN_FILENO, TCSANOW, &terminal)
      }
    }
  }

  private func forward(_ signals: UnixSignalsSequence) async {
    for await signal in signals {
      // A terminal sends these to the program itself, and many programs take a second one for "at once".
      let isTyped =
        [.sigint, .sigquit, .sigwinch].contains(signal)
        && (0...2).contains { tcgetpgrp($0) == getpgrp() }
      if signal == .sigterm || (signal == .sigint && !isTyped)
        || ([.sigint, .sigquit].contains(signal) && restart != nil)
      {
        isEnding = true
      }
      if !isTyped { child?.send(signal.rawValue) }
    }
  }
}
