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
    package var environment: [String: String] = Inheritance.environment
    /// Variables whose values need not be UTF-8. They replace those of `environment`.
    package var binaryEnvironment: [String: [UInt8]] = [:]
    package var group: Group = .shared
    package var input: Stream = .inherited
    package var output: Stream = .inherited
    package var error: Stream = .inherited
    /// Descriptors beyond the standard streams that stay open in the program. It inherits no others.
    package var descriptors: [Int32] = []
    /// A further descriptor, and the number that it has in the program.
    package var control: (source: Int32, number: Int32)?
    /// True to kill what remains of the program's own process group when the program exits.
    package var endsGroup: Bool = false
    /// The time at which `output(of:options:limit:)` kills the program.
    package var deadline: ContinuousClock.Instant?

    package init() {}
  }

  /// True if this process was started by `nohup`. Its children then ignore SIGHUP, too.
  package static let ignoresHangUp = cprocess_ignores(SIGHUP)

  let id: pid_t
  private let group: Group
  private let endsGroup: Bool
  /// The status from waitpid(2); nil until the program has been reaped.
  private let waitStatus = Mutex<Int32?>(nil)

  /// Starts a program. `words` are its name and its arguments.
  package init(_ words: [String], options: Options = Options()) throws(ProgramError) {
    let assignments = ChildProcess.assignments(of: options).map(ChildProcess.copy)
    let arguments = Inheritance.bytes(ofWords: words).map(ChildProcess.copy)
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
    // Unlike sigfillset, this includes glibc's internal signals, which posix_spawn would set to be ignored.
    memset(&all, 0xff, MemoryLayout<sigset_t>.size)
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
    self.endsGroup = options.endsGroup && options.group != .shared
  }

  /// Checks that a program exists and may be executed, without running it.
  package static func checkExecutable(_ program: String) throws(ProgramError) {
    // The original bytes of such a name are unknown here.
    guard !program.unicodeScalars.contains("\u{fffd}") else { return }
    let directories: [Substring] = (Inheritance.environment["PATH"] ?? "/bin:/usr/bin")
      .split(separator: ":", omittingEmptySubsequences: false)
    let paths: [String] =
      program.contains("/") || program.isEmpty
      ? [program] : directories.map { "\($0.isEmpty ? "." : $0)/\(program)" }
    let existing: [String] = paths.filter { access($0, F_OK) == 0 }
    // Only a directory has the entry ".".
    guard existing.contains(where: { access($0, X_OK) == 0 && access($0 + "/.", F_OK) != 0 }) else {
      throw ProgramError(existing.isEmpty ? ENOENT : EACCES, program: program)
    }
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
  package func wait() async -> Int32 {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        Thread.detachNewThread { continuation.resume(returning: self.block()) }
      }
    } onCancel: {
      send(SIGTERM)
    }
  }

  /// Waits for the program's end on this thread, and returns what `wait` does.
  package func block() -> Int32 {
    if endsGroup {
      // Until the program is reaped, no other group can get its id.
      var exit: siginfo_t = siginfo_t()
      while waitid(P_PID, id_t(id), &exit, WEXITED | WNOWAIT) != 0, errno == EINTR {}
      send(SIGKILL)
    }
    var status: Int32 = 0
    while waitpid(id, &status, 0) != id {
      precondition(errno == EINTR, "a child is reaped once")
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

  private static func assignments(of options: Options) -> [[UInt8]] {
    let texts: [String: String] = options.environment.filter {
      options.binaryEnvironment[$0.key] == nil
    }
    return Inheritance.bytes(ofEnvironment: texts)
      + options.binaryEnvironment.sorted { $0.key < $1.key }.map { Array("\($0)=".utf8) + $1 }
  }

  /// Returns a C string that the caller must free.
  private static func copy(_ bytes: [UInt8]) -> UnsafeMutablePointer<CChar>? {
    strdup(bytes.map { CChar(truncatingIfNeeded: $0) } + [0])
  }

  private static func addDescriptors(
    of options: Options, to actions: inout posix_spawn_file_actions_t
  ) {
    let streams: [Stream] = [options.input, options.output, options.error]
    for (number, stream) in zip(Int32(0)..., streams) {
      switch stream {
      case .inherited: break
      case .null: posix_spawn_file_actions_addopen(&actions, number, "/dev/null", O_RDWR, 0)
      case .file(let file): posix_spawn_file_actions_adddup2(&actions, file.descriptor, number)
      case .descriptor(let source): posix_spawn_file_actions_adddup2(&actions, source, number)
      }
    }
    var kept: Set<Int32> = Set(options.descriptors)
    if let control = options.control {
      posix_spawn_file_actions_adddup2(&actions, control.source, control.number)
      kept.insert(control.number)
    }
    let end: Int32 = (kept.max() ?? STDERR_FILENO) + 1
    for number in Int32(streams.count)..<end where !kept.contains(number) {
      posix_spawn_file_actions_addclose(&actions, number)
    }
    cprocess_close_from(&actions, end)
  }
}
