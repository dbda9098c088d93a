import CProcess
import Foundation
import Synchronization

/// The failure to start a program.
package struct ProgramError: Error, CustomStringConvertible {
  package var description: String
  /// The exit code of a shell for it: 127 if the program is not found, and 126 if it can't be run.
  package var status: Int32

  fileprivate init(_ code: Int32, program: String) {
    let isThere = code == ENOENT && program.contains("/") && access(program, F_OK) == 0
    let reason =
      isThere
      ? "its interpreter is missing, or its first line ends with CRLF"
      : String(cString: strerror(code))
    (description, status) = ("can't run '\(program)': \(reason)", code == ENOENT ? 127 : 126)
  }
}

/// A running program.
///
/// Foundation and Subprocess wait for their children themselves, which does not go with reaping orphans.
package final class ChildProcess: Sendable {
  /// The process group of the program.
  package enum Group: Sendable {
    /// That of this process, which may have the terminal.
    case shared
    /// A new one. Signals then reach the program's own children, too.
    case own
  }

  /// The children of this process that `wait` reaps.
  package enum Reaping: Sendable { case itself, everyChild }

  /// The changes of an environment that keep the cluster's password from a program.
  static let withoutLogin: [String: String?] = ["CONFIGSYNC_USER": nil, "CONFIGSYNC_PASSWORD": nil]
  /// True if this process was started by `nohup`. Its children then ignore SIGHUP, too.
  package static let ignoresHangUp = cprocess_ignores(SIGHUP)

  private let id: pid_t
  private let group: Group
  private let hasEnded = Mutex(false)

  /// Starts a program that is found by `PATH`.
  ///
  /// - Parameters:
  ///   - variables: changes of this process's environment; nil removes a variable.
  ///   - input: the standard input; nil for that of this process.
  ///   - output: the standard output and error; nil for those of this process.
  package init(
    _ words: [String], variables: [String: String?] = [:], group: Group = .shared,
    input: MemoryFile? = nil, output: MemoryFile? = nil
  ) throws(ProgramError) {
    var environment = ProcessInfo.processInfo.environment
    for (name, value) in variables { environment[name] = value }
    let assignments = environment.sorted(by: <).map { strdup("\($0)=\($1)") }
    let arguments = words.map { strdup($0) }
    var (attributes, actions) = (posix_spawnattr_t(), posix_spawn_file_actions_t())
    posix_spawnattr_init(&attributes)
    posix_spawn_file_actions_init(&actions)
    defer {
      posix_spawnattr_destroy(&attributes)
      posix_spawn_file_actions_destroy(&actions)
      for pointer in arguments + assignments { free(pointer) }
    }
    // Swift's runtime blocks signals and NIO ignores SIGPIPE. A child would inherit both.
    var (none, all) = (sigset_t(), sigset_t())
    sigemptyset(&none)
    sigfillset(&all)
    if ChildProcess.ignoresHangUp { sigdelset(&all, SIGHUP) }
    // While SIGCHLD is ignored, the system drops the exit codes of children.
    if cprocess_ignores(SIGCHLD) { signal(SIGCHLD, SIG_DFL) }
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    let grouping = group == .own ? POSIX_SPAWN_SETPGROUP : 0
    posix_spawnattr_setflags(
      &attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | grouping))
    for case (let file?, let number) in [
      (input, STDIN_FILENO), (output, STDOUT_FILENO), (output, STDERR_FILENO),
    ] {
      posix_spawn_file_actions_adddup2(&actions, file.descriptor, number)
    }
    cprocess_close_others(&actions)
    var id = pid_t()
    let code = withExtendedLifetime((input, output)) {
      posix_spawnp(&id, words[0], &actions, &attributes, arguments + [nil], assignments + [nil])
    }
    guard code == 0 else { throw ProgramError(code, program: words[0]) }
    (self.id, self.group) = (id, group)
  }

  /// Sends a signal, unless the program has ended.
  package func send(_ signal: Int32) {
    hasEnded.withLock { if !$0 { Foundation.kill(group == .own ? -id : id, signal) } }
  }

  /// Kills the program after a time, unless the task is cancelled before.
  func kill(after time: Duration) async {
    if (try? await Task.sleep(for: time)) != nil { send(SIGKILL) }
  }

  /// Waits for the program's end. If the task is cancelled, the program gets SIGTERM.
  ///
  /// - Returns: its exit code, or 128 plus the number of the signal that ended it.
  package func wait(reaping: Reaping = .itself) async -> Int32 {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        Thread.detachNewThread { continuation.resume(returning: self.block(reaping: reaping)) }
      }
    } onCancel: {
      send(SIGTERM)
    }
  }

  /// Waits for the program's end on this thread, and returns what `wait` does.
  package func block(reaping: Reaping = .itself) -> Int32 {
    var status: Int32 = 0
    defer { hasEnded.withLock { $0 = true } }
    while case let ended = waitpid(reaping == .itself ? id : -1, &status, 0), ended != id {
      precondition(ended >= 0 || errno == EINTR, "a child is reaped once")
    }
    return status & 0x7f == 0 ? (status >> 8) & 0xff : 128 + status & 0x7f
  }
}
