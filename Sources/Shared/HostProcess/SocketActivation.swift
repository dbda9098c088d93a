import CProcess
import Foundation

/// Passes systemd's socket activation on to a program, as sd_listen_fds(3) describes it.
///
/// `LISTEN_PID` must be the program's own process id, which is unknown before it starts. So a second
/// process of this executable sets the variable, and then replaces itself with the program.
package enum SocketActivation {
  /// The first command line argument of that process. The program and its arguments follow.
  package static let argument: String = "program-with-sockets"
  private static let variable: String = "LISTEN_PID"

  /// Starts a program. If this process was socket-activated, the program takes over the sockets.
  package static func start(
    _ words: [String], options: ChildProcess.Options
  ) throws(ProgramError) -> ChildProcess {
    guard options.environment[variable] == String(getpid()) else {
      return try ChildProcess(words, options: options)
    }
    try ChildProcess.checkExecutable(words[0])
    var options: ChildProcess.Options = options
    options.executable = "/proc/self/exe"
    // This optional variable identifies the process, too.
    options.environment["LISTEN_PIDFDID"] = nil
    return try ChildProcess(["configsync", argument] + words, options: options)
  }

  /// Replaces this process with the program that follows `argument`.
  package static func becomeProgram() throws(ProgramError) -> Never {
    guard let program: UnsafeMutablePointer<CChar> = CommandLine.unsafeArgv[2] else {
      throw ProgramError(EINVAL, program: argument)
    }
    var none: sigset_t = sigset_t()
    sigemptyset(&none)
    pthread_sigmask(SIG_SETMASK, &none, nil)
    setenv(variable, String(getpid()), 1)
    execvp(program, CommandLine.unsafeArgv + 2)
    throw ProgramError(errno, program: String(cString: program))
  }
}
