import Foundation

extension ChildProcess {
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
    // Both tasks must not inherit the cancellation. The first sends nothing once the program has exited.
    let status: Int32 = await withTaskCancellationHandler {
      await child.wait()
    } onCancel: {
      Task { await child.kill(after: patience) }
    }
    if Task.isCancelled || child.wasKilled {
      await Task { await orphans.end(within: patience) }.value
    }
    return status
  }
}
