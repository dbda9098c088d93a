import Foundation

/// The parent process of a `GuardedProgram`.
///
/// It kills the program and all its descendants when the deadline passes or the socket closes. It exits
/// with the program's exit code.
package struct ProgramGuard {
  /// The first command line argument of a guard. The number of the control socket, the program and its
  /// arguments follow.
  package static let argument: String = "program-guard"
  /// Interval at which descendants are listed while they are being stopped.
  private static let stoppingPollMilliseconds: Int64 = 20
  /// Time to wait for a stop request when a program leaves descendants behind. Ctrl-C reaches the program
  /// before the message about it reaches the guard.
  private static let settleMilliseconds: Int64 = 200

  private let child: ChildProcess
  private let orphans: Orphans
  private let trap: SignalTrap
  /// The control socket; negative once it has closed.
  private var socket: Int32
  private var deadline: Int64
  /// The program's exit code; nil while it runs.
  private var status: Int32?
  private var isStopping: Bool = false
  private var terminated: Set<pid_t> = []

  /// Runs a program to completion and returns the exit code for this process.
  package static func run(_ arguments: [String]) throws -> Int32 {
    guard arguments.count > 1, let socket: Int32 = Int32(arguments[0]),
      case .deadline(let deadline)? = GuardMessage.receive(on: socket)
    else { throw ProgramError(EBADF, program: argument) }
    let orphans: Orphans = Orphans()
    var options: ChildProcess.Options = ChildProcess.Options()
    options.descriptors = Inheritance.descriptors.filter { $0 != socket }
    // The trap comes first: until `setpgid`, a Ctrl-C that is meant for the program reaches the guard, too.
    let trap: SignalTrap = try SignalTrap(SignalTrap.forwarded + [SIGCHLD])
    let child: ChildProcess = try ChildProcess(Array(arguments.dropFirst()), options: options)
    // Outside the program's process group, the guard is not suspended or killed along with it.
    setpgid(0, 0)
    trap.unblockOnThisThread()
    var state = ProgramGuard(
      child: child, orphans: orphans, trap: trap, socket: socket, deadline: deadline)
    return state.supervise()
  }

  private mutating func supervise() -> Int32 {
    var settleTime: Int64 = .max
    while true {
      let now: Int64 = GuardMessage.uptime
      if let code = child.reapExitedChildren() {
        status = code
        isStopping = isStopping || child.wasKilled
        settleTime = now + ProgramGuard.settleMilliseconds
      }
      let isOverdue: Bool = now >= deadline
      let children: Set<pid_t> = isOverdue || status != nil ? orphans.current : []
      // A program that exits on its own may leave a daemon running on purpose.
      if let status, children.isEmpty || (!isStopping && now >= settleTime) { return status }
      if isOverdue {
        isStopping = true
        child.send(SIGKILL)
        for id in children { kill(id, SIGKILL) }
      } else if isStopping {
        for id in children.subtracting(terminated) { kill(id, SIGTERM) }
        terminated = children
      }
      receive(within: children.isEmpty ? deadline - now : ProgramGuard.stoppingPollMilliseconds)
    }
  }

  /// Handles the next message and the next signal, if they arrive in time.
  private mutating func receive(within milliseconds: Int64) {
    var sources: [pollfd] = [socket, trap.descriptor].map {
      pollfd(fd: $0, events: Int16(POLLIN), revents: 0)
    }
    let timeout: Int32 = Int32(clamping: max(1, milliseconds))
    guard poll(&sources, nfds_t(sources.count), timeout) > 0 else { return }
    if sources[0].revents != 0 {
      switch GuardMessage.receive(on: socket) {
      case .deadline(let milliseconds): deadline = milliseconds
      case .signal(let signal): forward(signal)
      case nil:
        socket = -1
        deadline = 0
      }
    }
    if sources[1].revents != 0, case let signal = trap.next(), signal.number != SIGCHLD {
      forward(signal)
    }
  }

  private mutating func forward(_ signal: TrappedSignal) {
    isStopping = isStopping || signal.requestsStop
    guard !signal.isTyped else { return }
    child.send(signal.number)
    for id in terminated.intersection(orphans.current) { kill(id, signal.number) }
  }
}
