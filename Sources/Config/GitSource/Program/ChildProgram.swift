import Foundation
import HostProcess

/// A child process with a deadline: Git, or a program that verifies signatures.
struct ChildProgram: Sendable {
  struct Outcome: Sendable {
    /// The exit code; 128 plus the signal's number if a signal ended the program.
    var code: Int32
    var output: [UInt8]
    /// The standard error output.
    var errorText: String

    /// - Throws: `GitError` with the first and last lines of `errorText`, unless the exit code is 0.
    func check(_ operation: String) throws(GitError) {
      guard code != 0 else { return }
      // Warnings may come before the cause, and advice after it.
      let all: [Substring] = errorText.split(whereSeparator: \.isNewline).filter {
        !$0.hasPrefix("hint:")
      }
      let lines: [Substring] = Array(all.prefix(3) + all.dropFirst(3).suffix(5))
      throw .failed(
        operation: operation,
        reason: lines.isEmpty
          ? "git exited with \(code)" : lines.joined(separator: "; "))
    }
  }

  /// The exit code of GNU's timeout(1) after the deadline.
  private static let overdueCode: Int32 = 124
  /// The exit codes after SIGKILL and SIGTERM. BusyBox's timeout(1) reports nothing else.
  private static let killedCodes: [Int32] = [137, 143]

  private static let hasTimeout: Bool = (try? ChildProcess.checkExecutable("timeout")) != nil

  /// The purpose of the program for error messages, as it goes on after "can't".
  var purpose: String
  /// The name of the program, which is looked up in `PATH`.
  var name: String
  var arguments: [String]
  /// The environment of the program, to which only `PATH` is added. With nil, the program inherits
  /// the environment of this process, so that Git finds the user's configuration and credentials.
  var environment: [String: String]? = [:]
  /// Path of a file for the standard input; nil for an empty input. It is never a pipe: if the
  /// program ended before it has read everything, writing to the pipe could end this process
  /// (SIGPIPE).
  var input: String?
  var deadline: Duration
  /// Largest standard output, and largest error output, in bytes. A program that writes more is
  /// ended, and `run` throws.
  var outputLimit: Int = 1 << 20
  /// A lock that the program keeps, even if this process ends first.
  var lock: FolderLock?
  /// The largest file that the program may write. With a limit, it dumps no core either.
  var fileBytes: Int?

  /// Runs the program in a session of its own. At the deadline, or if the task is cancelled, the
  /// program and the processes that it has started are ended.
  ///
  /// - Throws: `GitError` if the program can't be started, exceeds its deadline or writes more than
  ///   `outputLimit`; `CancellationError`. An exit code other than 0 is no error here.
  func run() async throws -> Outcome {
    let start = ContinuousClock.now
    let descriptor: Int32 = try openInput()
    defer { close(descriptor) }
    let result: ProgramOutput
    do {
      result = try await ChildProcess.output(
        of: words, options: options(input: descriptor), limit: outputLimit)
    } catch {
      try Task.checkCancellation()
      throw GitError.failed(operation: "run \(name)", reason: "\(error)")
    }
    return try outcome(of: result, startedAt: start)
  }

  /// Does the same as `run` on this thread, for a command that only works on local files.
  func runBlocking() throws(GitError) -> Outcome {
    let start = ContinuousClock.now
    let descriptor: Int32 = try openInput()
    defer { close(descriptor) }
    let result: ProgramOutput
    do {
      result = try ChildProcess.blockingOutput(
        of: words, options: options(input: descriptor), limit: outputLimit)
    } catch {
      throw .failed(operation: "run \(name)", reason: "\(error)")
    }
    return try outcome(of: result, startedAt: start)
  }

  private var isInForeground: Bool { environment == nil && ForegroundGit.isEnabled }

  /// Where there is timeout(1), it enforces the deadline, which then holds even if this process is killed.
  /// BusyBox's has no long options, and some of its builds parse only whole seconds.
  private var words: [String] {
    if isInForeground {
      // Some prompts, such as the request to touch a security key, go to the error output.
      return (isatty(STDERR_FILENO) == 1 ? ["sh", "-c", #"exec "$@" 2>/dev/tty"#, "sh"] : []) + [
        name
      ] + arguments
    }
    let timeout: [String] =
      Self.hasTimeout
      ? ["timeout", "-k", "2", "\(Int((deadline / .seconds(1)).rounded(.up)))"] : []
    // POSIX counts blocks of 512 bytes. If a lower limit is in force, it stays.
    let limits: [String] =
      fileBytes.map {
        ["/bin/sh", "-c", #"ulimit -c 0; ulimit -f \#($0 / 512) 2>/dev/null; exec "$@""#, "sh"]
      } ?? []
    return limits + timeout + [name] + arguments
  }

  private func openInput() throws(GitError) -> Int32 {
    let descriptor: Int32 = open(input ?? "/dev/null", O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else {
      let reason = String(cString: strerror(errno))
      throw .failed(operation: "run \(name)", reason: "its input can't be read: \(reason)")
    }
    return descriptor
  }

  private func options(input descriptor: Int32) -> ChildProcess.Options {
    var options = ChildProcess.Options()
    let path: [String: String] = ["PATH": options.environment["PATH"] ?? "/usr/bin:/bin"]
    options.environment = path.merging(environment ?? options.environment) { $1 }
    options.group = isInForeground ? .shared : .session
    options.input = isInForeground && input == nil ? .inherited : .descriptor(descriptor)
    options.control = lock.map { ($0.descriptor, STDERR_FILENO + 1) }
    if !Self.hasTimeout, !isInForeground { options.deadline = .now + deadline }
    return options
  }

  private func outcome(of result: ProgramOutput, startedAt start: ContinuousClock.Instant)
    throws(GitError) -> Outcome
  {
    let isOverdue: Bool =
      result.status == ChildProgram.overdueCode
      || (ChildProgram.killedCodes.contains(result.status) && start.duration(to: .now) >= deadline)
    if isOverdue { throw .failed(operation: purpose, reason: "timed out after \(deadline)") }
    let errorText = String(decoding: result.standardError, as: UTF8.self)
    if result.status == 127, errorText.hasPrefix("timeout: ") {
      throw .failed(operation: "run \(name)", reason: "'\(name)' was not found in PATH")
    }
    return Outcome(code: result.status, output: result.standardOutput, errorText: errorText)
  }
}
