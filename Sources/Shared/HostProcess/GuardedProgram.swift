import Foundation

/// A program that can't outlive this process or a deadline, and neither can its descendants.
///
/// A process that is killed or suspended can't stop its children. So the program runs below a
/// `ProgramGuard`: a second process of this executable, which follows the messages on a socket.
package final class GuardedProgram: Sendable {
  private let guardProcess: ChildProcess
  private let socket: Int32
  /// If the guard itself is killed, this process adopts the program.
  private let orphans: Orphans = Orphans()

  /// Starts a program on this terminal and in this process group.
  ///
  /// - Parameter deadline: the time at which the program and its descendants are killed.
  package init(
    _ words: [String], environment: [String: String], deadline: ContinuousClock.Instant
  ) throws(ProgramError) {
    var ends: [Int32] = [-1, -1]
    let type: Int32 = Int32(SOCK_SEQPACKET.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, type, 0, &ends) == 0 else {
      throw ProgramError(errno, program: words[0])
    }
    defer { close(ends[1]) }
    var options: ChildProcess.Options = ChildProcess.Options()
    options.executable = "/proc/self/exe"
    options.environment = environment
    options.descriptors = Inheritance.programDescriptors
    var control: Int32 = STDERR_FILENO + 1
    while options.descriptors.contains(control) { control += 1 }
    options.control = (ends[1], control)
    GuardMessage(deadline: deadline).send(on: ends[0])
    do {
      guardProcess = try ChildProcess(
        ["configsync", ProgramGuard.argument, String(control)] + words, options: options)
    } catch {
      close(ends[0])
      throw error
    }
    socket = ends[0]
  }

  deinit { close(socket) }

  /// Moves the deadline.
  package func extend(to deadline: ContinuousClock.Instant) {
    GuardMessage(deadline: deadline).send(on: socket)
  }

  /// Forwards a signal, unless the terminal has already sent it to the program.
  package func forward(_ signal: TrappedSignal) {
    GuardMessage.signal(signal).send(on: socket)
  }

  /// Waits for the program to exit. If it was asked to stop or was killed, this also waits for its
  /// descendants, which get SIGTERM.
  ///
  /// - Returns: its exit code, or 128 plus the number of the signal that killed it.
  package func wait() async -> Int32 {
    let status: Int32 = await guardProcess.wait()
    if guardProcess.wasKilled { await orphans.end(within: .zero) }
    return status
  }
}

/// A message to a `ProgramGuard`: one packet of two native `Int64`, the kind and the value.
enum GuardMessage: Equatable {
  /// The new deadline, on the clock of `uptime`.
  case deadline(milliseconds: Int64)
  case signal(TrappedSignal)

  private enum Kind: Int64 { case deadline, signal, typedSignal }
  private static let bytes: Int = 2 * MemoryLayout<Int64>.size

  /// Milliseconds since boot, including system sleep. All processes share this clock.
  static var uptime: Int64 {
    var time: timespec = timespec()
    clock_gettime(CLOCK_BOOTTIME, &time)
    return Int64(time.tv_sec) * 1000 + Int64(time.tv_nsec) / 1_000_000
  }

  init(deadline: ContinuousClock.Instant) {
    // Reading the clocks in this order can only make the deadline earlier.
    let uptime: Int64 = GuardMessage.uptime
    self = .deadline(milliseconds: uptime + Int64((deadline - .now) / .milliseconds(1)))
  }

  /// Blocks until a message arrives. Returns nil once the sender has closed the socket.
  static func receive(on socket: Int32) -> GuardMessage? {
    var fields: [Int64] = [0, 0]
    var count: Int
    repeat { count = recv(socket, &fields, bytes, 0) } while count < 0 && errno == EINTR
    guard count == bytes, let kind = Kind(rawValue: fields[0]) else { return nil }
    return kind == .deadline
      ? .deadline(milliseconds: fields[1])
      : .signal(TrappedSignal(Int32(clamping: fields[1]), isTyped: kind == .typedSignal))
  }

  func send(on socket: Int32) {
    let fields: [Int64] =
      switch self {
      case .deadline(let milliseconds): [Kind.deadline.rawValue, milliseconds]
      case .signal(let signal):
        [(signal.isTyped ? Kind.typedSignal : Kind.signal).rawValue, Int64(signal.number)]
      }
    // If this fails, the guard has exited or keeps its previous deadline. Both are safe.
    _ = Foundation.send(socket, fields, GuardMessage.bytes, Int32(MSG_NOSIGNAL | MSG_DONTWAIT))
  }
}
