import Foundation
import HostProcess

public struct CommandError: Error {
  public var arguments: [String]
  public var output: String

  public init(arguments: [String], output: String) {
    self.arguments = arguments
    self.output = output
  }
}

/// Limits of the programs that tests run.
public enum ExecutionLimits {
  /// Time after which a program's process group gets SIGTERM, and its test fails.
  public static let time: Duration = .seconds(960)
  /// Time between SIGTERM and SIGKILL, in which a script can stop its servers.
  static let grace: Duration = .seconds(5)
}

/// Runs a program, given by its path or its name in `PATH`. The output includes standard error.
///
/// The program starts with no signal blocked or ignored, as it would from a shell. Whatever it
/// leaves running in its process group is killed.
///
/// - Throws: `CommandError` with the output so far, if the program exceeds `timeLimit`.
public func execute(
  _ program: String, _ arguments: [String], input: String = "",
  environment: [String: String] = [:], timeLimit: Duration = ExecutionLimits.time
) throws -> (status: Int32, output: String) {
  let deadline: ContinuousClock.Instant = .now + timeLimit
  let pipe = Pipe()
  var options = ChildProcess.Options()
  options.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
  options.group = .own
  options.endsGroup = true
  options.input = .file(try MemoryFile(Array(input.utf8)))
  options.output = .descriptor(pipe.fileHandleForWriting.fileDescriptor)
  options.error = options.output
  let child = try ChildProcess(["/usr/bin/env", program] + arguments, options: options)
  try pipe.fileHandleForWriting.close()
  let (status, output): (Int32, String) = child.collect(
    from: pipe.fileHandleForReading, until: deadline)
  guard ContinuousClock.now < deadline else {
    throw CommandError(
      arguments: [program] + arguments,
      output: "timed out after \(timeLimit):\n\(output.suffix(4000))")
  }
  return (status, output)
}

extension ChildProcess {
  /// Reads until the program has exited. A daemon that it started may keep the pipe open for longer.
  fileprivate func collect(from pipe: FileHandle, until deadline: ContinuousClock.Instant) -> (
    status: Int32, output: String
  ) {
    let exit = Pipe()
    Thread.detachNewThread { exit.fileHandleForWriting.write(Data([UInt8(self.block())])) }
    // The exit is polled first, so that everything written before it is seen.
    var sources: [pollfd] = [exit.fileHandleForReading, pipe].map {
      pollfd(fd: $0.fileDescriptor, events: Int16(POLLIN), revents: 0)
    }
    var output = Data()
    var signal: (number: Int32, due: ContinuousClock.Instant) = (SIGTERM, deadline)
    repeat {
      if signal.due <= .now {
        send(signal.number)
        signal = (SIGKILL, .now + ExecutionLimits.grace)
      }
      poll(&sources, nfds_t(sources.count), max(1, Int32((signal.due - .now) / .milliseconds(1))))
      guard sources[1].revents != 0 else { continue }
      let chunk: Data = pipe.availableData
      output += chunk
      if chunk.isEmpty { sources[1].fd = -1 }
    } while sources[0].revents == 0 || sources[1].revents != 0
    let status: UInt8 = exit.fileHandleForReading.readData(ofLength: 1)[0]
    return (Int32(status), String(decoding: output, as: UTF8.self))
  }
}
