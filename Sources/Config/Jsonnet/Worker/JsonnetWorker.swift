import CJsonnet
import Glibc

/// The evaluator's side of the socket: a process that only evaluates programs, within limits that
/// the kernel enforces.
public final class JsonnetWorker {
  /// The command line argument that starts the program as an evaluator.
  public static let argument = "jsonnet-worker"

  private let channel = WorkerChannel(descriptor: STDIN_FILENO)
  private var machine: OpaquePointer?
  /// True once the other end has closed the socket or sent a malformed message.
  private var isBroken = false

  /// Evaluates the programs that arrive on the standard input, a socket, until it is closed.
  public static func run() {
    // Without its parent, the evaluator could run on for minutes in vain.
    guard configsync_die_with_parent() == 0, !isAbandoned() else { return }
    limit(RLIMIT_AS, UInt(JsonnetLimits.memoryBytes))
    limit(RLIMIT_CPU, UInt(JsonnetLimits.totalSeconds))
    limit(RLIMIT_CORE, 0)
    limit(RLIMIT_FSIZE, 0)
    limit(RLIMIT_NOFILE, 3)
    JsonnetWorker().serve()
  }

  /// Returns true if the parent has ended before the kernel was asked to report its end. The socket
  /// shows it; the parent's id does not, since the program may run as process 1 of a container.
  private static func isAbandoned() -> Bool {
    var socket = pollfd(fd: STDIN_FILENO, events: 0, revents: 0)
    return poll(&socket, 1, 0) != 0
  }

  private static func limit(_ resource: __rlimit_resource, _ value: UInt) {
    var limit = rlimit()
    guard getrlimit(__rlimit_resource_t(resource.rawValue), &limit) == 0 else { exit(3) }
    // A limit that is already lower stays, because only root may raise it.
    limit.rlim_max = min(limit.rlim_max, rlim_t(value))
    limit.rlim_cur = limit.rlim_max
    guard setrlimit(__rlimit_resource_t(resource.rawValue), &limit) == 0 else { exit(3) }
  }

  private func serve() {
    do {
      while !isBroken {
        let message = try channel.receive(by: nil)
        guard message.kind == .evaluate, message.fields.count >= 2 else { return }
        try channel.send(evaluate(message.fields), by: nil)
      }
    } catch {
      // The socket is closed or out of step, so the error can't be reported.
    }
  }

  private func evaluate(_ fields: [[UInt8]]) -> WorkerMessage {
    guard let machine = jsonnet_make() else {
      return WorkerMessage(kind: .failure, fields: [Array("out of memory".utf8)])
    }
    self.machine = machine
    defer { jsonnet_destroy(machine) }
    jsonnet_max_stack(machine, UInt32(JsonnetLimits.stack))
    defineHostFunction(in: machine)
    for place in stride(from: 2, to: fields.count - 1, by: 2) {
      JsonnetWorker.withText(fields[place]) { name in
        JsonnetWorker.withText(fields[place + 1]) { jsonnet_ext_var(machine, name, $0) }
      }
    }
    var failed: Int32 = 0
    let output = JsonnetWorker.withText(fields[0]) { name in
      JsonnetWorker.withText(fields[1]) { program in
        configsync_evaluate(
          machine, name, program, &failed,
          { owner, folder, path, found, succeeded in
            guard let owner, let folder, let path else { return nil }
            let worker = Unmanaged<JsonnetWorker>.fromOpaque(owner).takeUnretainedValue()
            let (text, isFound) = worker.load(
              JsonnetWorker.bytes(folder), JsonnetWorker.bytes(path), found)
            succeeded?.pointee = isFound ? 1 : 0
            return text
          }, Unmanaged.passUnretained(self).toOpaque())
      }
    }
    guard let output else { return WorkerMessage(kind: .failure, fields: [[]]) }
    defer { jsonnet_realloc(machine, output, 0) }
    let bytes = UnsafeRawBufferPointer(start: output, count: strlen(output))
    return WorkerMessage(kind: failed == 0 ? .value : .failure, fields: [Array(bytes)])
  }

  /// - Precondition: the bytes contain no NUL.
  private static func withText<Result>(
    _ bytes: [UInt8], _ body: (UnsafePointer<CChar>) -> Result
  ) -> Result {
    (bytes + [0]).withUnsafeBytes { buffer in
      body(buffer.assumingMemoryBound(to: CChar.self).baseAddress!)
    }
  }

  /// Sends a request to the other end, and returns its response.
  private func ask(_ request: WorkerMessage) -> WorkerMessage {
    do {
      try channel.send(request, by: nil)
      return try channel.receive(by: nil)
    } catch {
      isBroken = true
      return WorkerMessage(kind: .missing, fields: [Array("the compiler process has exited".utf8)])
    }
  }

  // MARK: - The host function

  private func defineHostFunction(in machine: OpaquePointer) {
    configsync_define_function(
      machine, "configsync",
      { owner, arguments, succeeded in
        guard let owner, let arguments else { return nil }
        let (value, isValue) = Unmanaged<JsonnetWorker>.fromOpaque(owner).takeUnretainedValue()
          .callHost(with: arguments[0])
        succeeded?.pointee = isValue ? 1 : 0
        return value
      }, Unmanaged.passUnretained(self).toOpaque())
  }

  /// Returns a Jsonnet string: the function's value, or the reason why it has none.
  private func callHost(with argument: OpaquePointer?) -> (text: OpaquePointer?, isValue: Bool) {
    let text: [UInt8] =
      jsonnet_json_extract_string(machine, argument).map(JsonnetWorker.bytes) ?? []
    let response: WorkerMessage = ask(WorkerMessage(kind: .call, fields: [text]))
    return (
      JsonnetWorker.withText(response.fields.first ?? []) { jsonnet_json_make_string(machine, $0) },
      response.kind == .found
    )
  }

  // MARK: - Imports

  /// Asks the other end for an import. Returns its text, or the reason why it was not found, and
  /// sets `found` to the path that identifies the file.
  private func load(
    _ folder: [UInt8], _ path: [UInt8], _ found: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?
  ) -> (text: UnsafeMutablePointer<CChar>?, isFound: Bool) {
    let answer: WorkerMessage = ask(WorkerMessage(kind: .imports, fields: [folder, path]))
    guard answer.kind == .found, answer.fields.count == 2 else {
      return (copy(answer.fields.first ?? []), false)
    }
    found?.pointee = copy(answer.fields[0])
    return (copy(answer.fields[1]), true)
  }

  private static func bytes(_ text: UnsafePointer<CChar>) -> [UInt8] {
    Array(UnsafeRawBufferPointer(start: text, count: strlen(text)))
  }

  /// Copies the bytes to memory that the library frees.
  private func copy(_ bytes: [UInt8]) -> UnsafeMutablePointer<CChar>? {
    let copy = jsonnet_realloc(machine, nil, bytes.count + 1)
    guard let copy else { return nil }
    let terminated: [UInt8] = bytes + [0]
    UnsafeMutableRawPointer(copy).copyMemory(from: terminated, byteCount: terminated.count)
    return copy
  }
}
