import Foundation

/// Runs long work on a thread of its own. All asynchronous tests share a few threads, and tests of
/// other suites need them to receive their answers.
public func onThread<Result: Sendable>(
  _ work: @escaping @Sendable () -> Result
) async -> Result {
  await withCheckedContinuation { continuation in
    let thread = Thread { continuation.resume(returning: work()) }
    thread.stackSize = 8 << 20
    thread.start()
  }
}

/// Runs a program on a thread of its own. The program may send requests to this process, which
/// needs its other threads to answer them.
public func executeOnThread(
  _ program: String, _ arguments: [String], input: String = ""
) async throws -> (status: Int32, output: String) {
  try await onThread { Result { try execute(program, arguments, input: input) } }.get()
}

extension Duration {
  /// Longest time that a test waits for an answer. The tests of a process share two threads, so an
  /// answer that has arrived may wait behind the work of all other tests.
  public static let patience = Duration.seconds(300)
}
