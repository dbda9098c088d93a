import CProcess
import Foundation
import Synchronization

/// The failure to start a program.
package struct ProgramError: Error, CustomStringConvertible {
  package var description: String
  /// The exit code of a shell for it: 127 if the program is not found, and 126 if it can't be run.
  package var status: Int32

  init(_ code: Int32, program: String) {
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
    /// A new one in a new session, which has no terminal to prompt on.
    case session
  }

  /// The source or destination of a standard stream.
  package enum Stream: Sendable {
    case inherited
    /// `/dev/null`.
    case null
    case file(MemoryFile)
    /// An open file descriptor. The caller still has to close it.
    case descriptor(Int32)
  }

  /// The environment and the open files that a program starts with.
  package struct Options: Sendable {
    /// The file to execute; nil to look up the first word in `PATH`.
    package var executable: String?
    package var environment: [String: String] = ProcessInfo.processInfo.environment
    package var group: Group = .shared
    package var input: Stream = .inherited
    package var output: Stream = .inherited
    package var error: Stream = .inherited
    /// A descriptor that the program gets as `controlDescriptor`. It inherits no other.
    package var control: Int32?

    package init() {}
  }

  /// The children of this process that `wait` reaps.
  package enum Reaping: Sendable { case itself, everyChild }

  /// True if this process was started by `nohup`. Its children then ignore SIGHUP, too.
  package static let ignoresHangUp = cprocess_ignores(SIGHUP)
  static let controlDescriptor: Int32 = 3

  let id: pid_t
  private let group: Group
  /// The status from waitpid(2); nil until the program has been reaped.
  private let waitStatus = Mutex<Int32?>(nil)

  /// Starts a program. `words` are its name and its arguments.
  package init(_ words: [String], options: Options = Options()) throws(ProgramError) {
    let assignments = options.environment.sorted(by: <).map { strdup("\($0)=\($1)") }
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
    let grouping: Int32 =
      switch options.group {
      case .shared: 0
      case .own: POSIX_SPAWN_SETPGROUP
      case .session: cprocess_spawn_session
      }
    posix_spawnattr_setflags(
      &attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | grouping))
    ChildProcess.addDescriptors(of: options, to: &actions)
    var id = pid_t()
    let program: String = options.executable ?? words[0]
    let code: Int32 = ownChildren.withLock { children in
      defer { withExtendedLifetime(options) {} }
      let code: Int32 = posix_spawnp(
        &id, program, &actions, &attributes, arguments + [nil], assignments + [nil])
      if code == 0 { children.insert(id) }
      return code
    }
    guard code == 0 else { throw ProgramError(code, program: program) }
    self.id = id
    self.group = options.group
  }

  /// True if a signal has killed the program, as opposed to an exit with a code above 128.
  var wasKilled: Bool { waitStatus.withLock { ($0 ?? 0) & 0x7f != 0 } }

  /// Sends a signal, unless the program has ended.
  package func send(_ signal: Int32) {
    waitStatus.withLock { if $0 == nil { Foundation.kill(group == .shared ? id : -id, signal) } }
  }

  /// Kills the program after a time, unless the task is cancelled before.
  package func kill(after time: Duration) async {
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
    while case let ended = waitpid(reaping == .itself ? id : -1, &status, 0), ended != id {
      precondition(ended >= 0 || errno == EINTR, "a child is reaped once")
    }
    return noteExit(status)
  }

  /// Reaps every child of this process that has exited, without blocking.
  ///
  /// - Returns: the same as `wait` if the program was among them; otherwise nil.
  func reapExitedChildren() -> Int32? {
    var code: Int32?
    var status: Int32 = 0
    while case let ended = waitpid(-1, &status, WNOHANG), ended > 0 {
      if ended == id { code = noteExit(status) }
    }
    return code
  }

  private func noteExit(_ status: Int32) -> Int32 {
    waitStatus.withLock { $0 = status }
    ownChildren.withLock { _ = $0.remove(id) }
    return status & 0x7f == 0 ? (status >> 8) & 0xff : 128 + status & 0x7f
  }

  private static func addDescriptors(
    of options: Options, to actions: inout posix_spawn_file_actions_t
  ) {
    var streams: [Stream] = [options.input, options.output, options.error]
    if let control = options.control { streams.append(.descriptor(control)) }
    for (number, stream) in zip(Int32(0)..., streams) {
      switch stream {
      case .inherited: break
      case .null: posix_spawn_file_actions_addopen(&actions, number, "/dev/null", O_RDWR, 0)
      case .file(let file): posix_spawn_file_actions_adddup2(&actions, file.descriptor, number)
      case .descriptor(let source): posix_spawn_file_actions_adddup2(&actions, source, number)
      }
    }
    cprocess_close_from(&actions, Int32(streams.count))
  }
}
