import CProcess
import Foundation
import HostSystem
import Synchronization

/// The exit code and the output of a program that has run to completion.
package struct ProgramOutput: Sendable {
  /// The exit code, or 128 plus the number of the signal that killed the program.
  package var status: Int32
  package var standardOutput: [UInt8]
  package var standardError: [UInt8]
}

/// A program wrote more than its caller accepts, and was killed.
package struct OutputLimitError: Error, CustomStringConvertible {
  let limit: Int
  package var description: String { "the output exceeds \(limit) bytes" }
}

extension ChildProcess {
  /// Runs a program and collects its output. If the task is cancelled, the program gets SIGTERM and,
  /// shortly after, SIGKILL.
  ///
  /// This returns when the program exits, even if a descendant still holds its output open. A program
  /// in a session of its own counts as progress for the task's `Watchdog` while it does any I/O.
  ///
  /// - Parameters:
  ///   - options: `output` and `error` are ignored.
  ///   - limit: the maximum size of each of the two output streams, in bytes.
  /// - Throws: `ProgramError`, `OutputLimitError` or `CancellationError`. A nonzero exit code is not an
  ///   error.
  package static func output(
    of words: [String], options: Options = Options(), limit: Int
  ) async throws -> ProgramOutput {
    try Task.checkCancellation()
    let collector: OutputCollector = try OutputCollector(words, options: options, limit: limit)
    async let _: Void = options.group == .session ? reportActivity(of: collector.child.id) : ()
    defer { Watchdog.noteProgress() }
    return try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try collector.collect() }) }
      }
    } onCancel: {
      collector.cancel()
    }
  }

  /// Does the same as `output(of:options:limit:)` on this thread. It can't be cancelled.
  package static func blockingOutput(of words: [String], options: Options, limit: Int) throws
    -> ProgramOutput
  {
    try OutputCollector(words, options: options, limit: limit).collect()
  }

  /// Interval at which a running program is checked for I/O.
  private static let activityInterval: Duration = .milliseconds(500)

  /// Notes progress whenever a process of the session has done I/O, until the task is cancelled.
  private static func reportActivity(of session: pid_t) async {
    var activity: SessionActivity = SessionActivity(session: session)
    while (try? await Task.sleep(for: activityInterval)) != nil {
      if activity.hasChanged() { Watchdog.noteProgress() }
    }
  }
}

/// Reads both output pipes of a program until the program exits.
private final class OutputCollector: Sendable {
  /// Time between SIGTERM and SIGKILL after a cancellation.
  private static let gracePeriod: Duration = .milliseconds(500)
  /// Interval at which a silent program is checked for having exited.
  private static let pollMilliseconds: Int32 = 50
  private static let chunkBytes: Int = 64 << 10

  let child: ChildProcess
  private let readEnds: [Int32]
  private let limit: Int
  private let deadline: ContinuousClock.Instant?
  private let killTime = Mutex<ContinuousClock.Instant?>(nil)

  init(_ words: [String], options: ChildProcess.Options, limit: Int) throws(ProgramError) {
    var output: [Int32] = [-1, -1]
    var errors: [Int32] = [-1, -1]
    defer { for end in [output[1], errors[1]] { close(end) } }
    do throws(ProgramError) {
      guard cprocess_pipe(&output, O_CLOEXEC) == 0, cprocess_pipe(&errors, O_CLOEXEC) == 0 else {
        throw ProgramError(errno, program: words[0])
      }
      var options: ChildProcess.Options = options
      options.output = .descriptor(output[1])
      options.error = .descriptor(errors[1])
      self.child = try ChildProcess(words, options: options)
    } catch {
      for end in [output[0], errors[0]] { close(end) }
      throw error
    }
    self.readEnds = [output[0], errors[0]]
    self.limit = limit
    self.deadline = options.deadline
  }

  func cancel() {
    killTime.withLock { $0 = .now + OutputCollector.gracePeriod }
    child.send(SIGTERM)
  }

  /// Blocks until the program has exited. It may be called once.
  func collect() throws -> ProgramOutput {
    defer { for end in readEnds { close(end) } }
    var pipes: [pollfd] = readEnds.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    var streams: [[UInt8]] = [[], []]
    var chunk: [UInt8] = Array(repeating: 0, count: OutputCollector.chunkBytes)
    var isOverLimit: Bool { streams.contains { $0.count > limit } }
    while !isOverLimit, killTime.withLock({ $0.map { .now < $0 } ?? true }) {
      if let deadline, .now >= deadline { child.send(SIGKILL) }
      // The check precedes the poll, so that the poll sees everything that the program wrote.
      let isLastRound: Bool = hasExited
      let isOpen: Bool = pipes.contains { $0.fd >= 0 }
      // A program closes its pipes just before it exits.
      let timeout: Int32 = isLastRound ? 0 : isOpen ? OutputCollector.pollMilliseconds : 1
      let ready: Int32 = poll(&pipes, nfds_t(pipes.count), timeout)
      if ready == 0, isLastRound { break }
      for index in pipes.indices where ready > 0 && pipes[index].revents != 0 {
        let count: Int = read(pipes[index].fd, &chunk, OutputCollector.chunkBytes)
        if count > 0 {
          streams[index] += chunk[..<count]
        } else if count == 0 || errno != EINTR {
          pipes[index].fd = -1
        }
      }
    }
    let isCancelled: Bool = killTime.withLock { $0 != nil }
    if isCancelled || isOverLimit { child.send(SIGKILL) }
    let status: Int32 = child.block()
    if isCancelled { throw CancellationError() }
    if isOverLimit { throw OutputLimitError(limit: limit) }
    return ProgramOutput(status: status, standardOutput: streams[0], standardError: streams[1])
  }

  /// True if the program has exited. It is not reaped, so its process group can still be signaled.
  private var hasExited: Bool {
    var status: siginfo_t = siginfo_t()
    waitid(P_PID, id_t(child.id), &status, WEXITED | WNOHANG | WNOWAIT)
    return status.si_signo != 0
  }
}
