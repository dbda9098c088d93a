import Foundation

extension ChildProcess {
  /// Waits as `wait` does. If the task is cancelled, SIGKILL follows SIGTERM after `patience`.
  package func wait(patience: Duration) async -> Int32 {
    await withTaskCancellationHandler {
      await wait()
    } onCancel: {
      // This sends nothing once the program has exited.
      Task { await self.kill(after: patience) }
    }
  }

  /// Runs a program in this process group. If the task is cancelled, the program and then all its
  /// descendants get SIGTERM, and SIGKILL after `patience`.
  ///
  /// A program that exits on its own may leave a daemon running. This process adopts and reaps it.
  ///
  /// - Returns: the same as `wait`.
  package static func runWithDescendants(
    _ words: [String], options: Options, patience: Duration
  ) async throws(ProgramError) -> Int32 {
    let orphans: Orphans = Orphans()
    OrphanReaper.start()
    let child: ChildProcess = try ChildProcess(words, options: options)
    let status: Int32 = await child.wait(patience: patience)
    if Task.isCancelled || child.wasKilled {
      // A task of its own does not inherit the cancellation.
      await Task { await orphans.end(within: patience) }.value
    }
    return status
  }
}
