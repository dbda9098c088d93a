import Glibc

/// A message between the compiler and an evaluator, sent over a socket.
///
/// Its bytes are the kind (1 byte), the number of fields, and for each field its length and its
/// content. Numbers have 32 bits, little-endian.
struct WorkerMessage: Sendable {
  enum Kind: UInt8, Sendable {
    /// To the evaluator: name and source of a program, then the name and value of each variable.
    case evaluate = 1
    /// To the evaluator: path and content of an import, or the value of a call.
    case found = 2
    /// To the evaluator: the reason why an import was not found, or why a call failed.
    case missing = 3
    /// From the evaluator: the value as JSON.
    case value = 4
    /// From the evaluator: the text of the error.
    case failure = 5
    /// From the evaluator: folder and path of an import that it needs.
    case imports = 6
    /// From the evaluator: the argument for the host function.
    case call = 7
  }

  var kind: Kind
  var fields: [[UInt8]]

  static let maximumFields = 64
}

/// An end of the socket.
struct WorkerChannel {
  enum Failure: Error { case closed, late, malformed, tooLarge }

  let descriptor: Int32

  /// - Throws: `Failure.closed` if the other end has closed the socket, `.late` at the deadline,
  ///   `.tooLarge` if a field exceeds `JsonnetLimits.frameBytes`.
  func send(_ message: WorkerMessage, by deadline: ContinuousClock.Instant?) throws {
    var bytes: [UInt8] = [message.kind.rawValue]
    WorkerChannel.append(message.fields.count, to: &bytes)
    for field in message.fields {
      guard field.count <= JsonnetLimits.frameBytes else { throw Failure.tooLarge }
      WorkerChannel.append(field.count, to: &bytes)
      bytes += field
    }
    var sent = 0
    while sent < bytes.count {
      try wait(for: Int16(POLLOUT), by: deadline)
      let count = bytes[sent...].withUnsafeBytes { buffer in
        Glibc.send(descriptor, buffer.baseAddress, buffer.count, Int32(MSG_NOSIGNAL))
      }
      if count < 0, errno == EINTR || errno == EAGAIN { continue }
      guard count > 0 else { throw Failure.closed }
      sent += count
    }
  }

  func receive(by deadline: ContinuousClock.Instant?) throws -> WorkerMessage {
    guard let kind = WorkerMessage.Kind(rawValue: try read(1, deadline)[0]) else {
      throw Failure.malformed
    }
    let count = try number(deadline)
    guard count <= WorkerMessage.maximumFields else { throw Failure.malformed }
    var message = WorkerMessage(kind: kind, fields: [])
    for _ in 0..<count {
      let length = try number(deadline)
      guard length <= JsonnetLimits.frameBytes else { throw Failure.tooLarge }
      message.fields.append(try read(length, deadline))
    }
    return message
  }

  private static func append(_ number: Int, to bytes: inout [UInt8]) {
    withUnsafeBytes(of: UInt32(number).littleEndian) { bytes += $0 }
  }

  private func number(_ deadline: ContinuousClock.Instant?) throws -> Int {
    try read(4, deadline).reversed().reduce(0) { $0 << 8 | Int($1) }
  }

  /// Reads `count` bytes. Memory grows only with the bytes that arrive, because a message may claim
  /// any length.
  private func read(_ count: Int, _ deadline: ContinuousClock.Instant?) throws -> [UInt8] {
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: min(count, 1 << 16))
    while bytes.count < count {
      try wait(for: Int16(POLLIN), by: deadline)
      let wanted = min(buffer.count, count - bytes.count)
      let got = buffer.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress, wanted, 0) }
      if got < 0, errno == EINTR || errno == EAGAIN { continue }
      guard got > 0 else { throw Failure.closed }
      bytes += buffer[..<got]
    }
    return bytes
  }

  private func wait(for event: Int16, by deadline: ContinuousClock.Instant?) throws {
    var item = pollfd(fd: descriptor, events: event, revents: 0)
    while true {
      var milliseconds: Int32 = -1
      if let deadline {
        let left = ContinuousClock.now.duration(to: deadline)
        guard left > .zero else { throw Failure.late }
        milliseconds = Int32(min(left / .milliseconds(1), 60_000)) + 1
      }
      let ready = poll(&item, 1, milliseconds)
      if ready > 0 { return }
      if ready < 0, errno != EINTR { throw Failure.closed }
    }
  }
}
