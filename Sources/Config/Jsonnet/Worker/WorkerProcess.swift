import Glibc
import HostProcess

/// An evaluator in a process of its own, so that a program can harm nothing else.
final class WorkerProcess {
  private let channel: WorkerChannel
  private let process: ChildProcess

  /// Starts an evaluator: the running program, or `configsync` in the same folder.
  ///
  /// - Throws: `JsonnetFailure` if it can't be started.
  init() throws(JsonnetFailure) {
    guard let program = WorkerProcess.program() else {
      throw WorkerProcess.unavailable(
        "the 'configsync' binary is not in the same directory as this executable")
    }
    var ends: [Int32] = [-1, -1]
    let type = Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, type, 0, &ends) == 0 else {
      throw WorkerProcess.unavailable("can't create a socket: \(String(cString: strerror(errno)))")
    }
    defer { close(ends[1]) }
    do {
      process = try WorkerProcess.spawn(program, socket: ends[1])
    } catch {
      close(ends[0])
      throw WorkerProcess.unavailable("\(error)")
    }
    channel = WorkerChannel(descriptor: ends[0])
  }

  deinit {
    close(channel.descriptor)
    process.send(SIGKILL)
    _ = process.block()
  }

  private static func unavailable(_ reason: String) -> JsonnetFailure {
    JsonnetFailure(
      kind: .unavailable, message: "Jsonnet can't be evaluated: \(reason)", places: [])
  }

  /// Programs of this project that can't evaluate.
  private static let others: Set<String> = ["simulate", "fuzz"]

  /// Returns the program to start as an evaluator; nil if there is none.
  static func program() -> String? {
    var buffer = [CChar](repeating: 0, count: Int(PATH_MAX) + 1)
    let count = readlink("/proc/self/exe", &buffer, buffer.count - 1)
    guard count > 0 else { return nil }
    let own = String(decoding: buffer[..<count].map { UInt8(bitPattern: $0) }, as: UTF8.self)
    guard let slash = own.lastIndex(of: "/") else { return nil }
    // The running program may have any name, and its file may be deleted by now. Only tests and
    // `others` can't evaluate.
    let name = own[own.index(after: slash)...]
    guard name.hasSuffix(".xctest") || others.contains(String(name)) else {
      return "/proc/self/exe"
    }
    let sibling = own[...slash] + (name.hasSuffix(".xctest") ? "jsonnet-worker" : "configsync")
    return access(String(sibling), X_OK) == 0 ? String(sibling) : nil
  }

  /// Starts the program. Its environment has only `LD_LIBRARY_PATH`, and so no secret.
  private static func spawn(_ program: String, socket: Int32) throws(ProgramError) -> ChildProcess {
    var options: ChildProcess.Options = ChildProcess.Options()
    options.executable = program
    options.environment = options.environment.filter { $0.key == "LD_LIBRARY_PATH" }
    options.input = .descriptor(socket)
    options.output = .null
    options.error = .null
    return try ChildProcess(["configsync", JsonnetWorker.argument], options: options)
  }

  /// Evaluates a program and returns the answer. `load` finds the imports.
  ///
  /// - Throws: `WorkerChannel.Failure` if there is no answer.
  func evaluate(
    _ program: JsonnetProgram, by deadline: ContinuousClock.Instant,
    load: (_ folder: String, _ path: String) -> JsonnetImport
  ) throws -> WorkerMessage {
    let variables = program.variables.flatMap { [Array($0.name.utf8), Array($0.value.utf8)] }
    try channel.send(
      WorkerMessage(
        kind: .evaluate, fields: [Array(program.name.utf8), program.source] + variables),
      by: deadline)
    while true {
      let message = try channel.receive(by: deadline)
      if message.kind == .call, let argument: [UInt8] = message.fields.first {
        try channel.send(WorkerProcess.response(of: program.host, to: argument), by: deadline)
        continue
      }
      guard message.kind == .imports, message.fields.count == 2 else { return message }
      let (folder, path) = (message.fields[0], message.fields[1])
      switch load(String(decoding: folder, as: UTF8.self), String(decoding: path, as: UTF8.self)) {
      case .found(let path, let bytes):
        // libjsonnet takes a text that ends at the first NUL.
        let answer =
          bytes.contains(0)
          ? WorkerMessage(kind: .missing, fields: [Array("it contains a NUL character".utf8)])
          : WorkerMessage(kind: .found, fields: [Array(path.utf8), bytes])
        try channel.send(answer, by: deadline)
      case .missing(let reason):
        try channel.send(
          WorkerMessage(kind: .missing, fields: [Array(reason.utf8)]), by: deadline)
      }
    }
  }

  private static func response(of host: JsonnetHostFunction?, to argument: [UInt8]) -> WorkerMessage
  {
    guard let host else {
      return WorkerMessage(
        kind: .missing, fields: [Array("only policies can call this function".utf8)])
    }
    do {
      return WorkerMessage(kind: .found, fields: [Array(try host(argument).utf8)])
    } catch {
      return WorkerMessage(kind: .missing, fields: [Array(error.message.utf8)])
    }
  }
}
