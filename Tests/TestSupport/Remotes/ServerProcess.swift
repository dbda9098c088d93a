import Foundation
import Synchronization

/// A server process that a test has started. It ends with this value, or with the test's process.
///
/// A Python script runs the server. If a direct child closes all its descriptors, as servers do,
/// Foundation believes that it has ended. Foundation then waits for it, and notices the end of no
/// other process meanwhile.
public final class ServerProcess: Sendable {
  private static let script = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appendingPathComponent("server_process.py").path

  private let process: Mutex<Process>
  /// Standard input of the script. It closes when this process ends for any reason. The script then
  /// ends the server.
  private let life: Pipe
  private let log: String

  /// Starts a program, and waits until it accepts connections on `port` and has created `socket`.
  ///
  /// - Throws: `CommandError` with the program's output, if the program ends before that.
  public init(
    _ program: String, _ arguments: [String], environment: [String: String] = [:], port: Int? = nil,
    socket: String? = nil, log: String
  ) throws {
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    process.arguments = ["python3", ServerProcess.script, program] + arguments
    // PATH may lack the folders with programs for administrators, such as sshd.
    let path = (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin") + ":/usr/sbin:/sbin"
    process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
      .merging(["PATH": path]) { $1 }
    try Data().write(to: URL(fileURLWithPath: log))
    process.standardOutput = FileHandle(forWritingAtPath: log)
    process.standardError = process.standardOutput
    life = Pipe()
    // If another child process inherited this descriptor, the pipe would stay open.
    _ = fcntl(life.fileHandleForWriting.fileDescriptor, F_SETFD, FD_CLOEXEC)
    process.standardInput = life
    try process.run()
    self.process = Mutex(process)
    self.log = log
    while !isReady(port, socket) {
      guard process.isRunning else {
        throw CommandError(arguments: [program] + arguments, output: output)
      }
      usleep(10_000)
    }
  }

  deinit {
    try? life.fileHandleForWriting.close()
    process.withLock { $0.waitUntilExit() }
  }

  /// Output of the server until now.
  public var output: String { (try? String(contentsOfFile: log, encoding: .utf8)) ?? "" }

  private func isReady(_ port: Int?, _ socket: String?) -> Bool {
    (port.map(isListening) ?? true) && (socket.map(FileManager.default.fileExists) ?? true)
  }

  private func isListening(_ port: Int) -> Bool {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    defer { close(descriptor) }
    return withLoopbackAddress(port: port) { connect(descriptor, $0, $1) } == 0
  }
}
