/// The sender of a streaming call's responses.
package struct GRPCResponseWriter: Sendable {
  private let transmit: @Sendable ([[UInt8]]) async throws -> Void
  private let transmitNow: @Sendable ([UInt8]) -> Bool
  private let loop: EventLoopExecutor?

  /// - Parameters:
  ///   - transmitNow: sends framed messages on the event loop, or returns false.
  ///   - transmit: sends messages, and returns once the client is ready for more.
  init(
    on loop: EventLoopExecutor? = nil,
    transmitNow: @escaping @Sendable ([UInt8]) -> Bool = { _ in false },
    transmit: @escaping @Sendable ([[UInt8]]) async throws -> Void
  ) {
    self.loop = loop
    self.transmitNow = transmitNow
    self.transmit = transmit
  }

  /// The executor of the connection's event loop, if it has one. A task that runs there sends without a
  /// thread switch, and must never block.
  package var executor: (any TaskExecutor)? { loop }

  /// Sends one message, and waits while the client is slow to read.
  ///
  /// - Throws: `GRPCStatus` if the call has ended.
  package func send(_ message: [UInt8]) async throws {
    try await transmit([message])
  }

  /// Sends several messages in order. With many small messages this is much faster than `send`.
  package func send(all messages: [[UInt8]]) async throws {
    if !messages.isEmpty { try await transmit(messages) }
  }

  /// Runs work later on the connection's event loop. Returns false if there is none, or if it is stopping.
  package func schedule(_ work: @escaping @Sendable () -> Void) -> Bool {
    loop?.schedule(work) ?? false
  }

  /// Sends messages from work that was scheduled. Returns false, and sends none, if the call has ended or
  /// the client is slow to read.
  package func sendNow(framed: [UInt8]) -> Bool { transmitNow(framed) }

  /// Returns messages in the form that `sendNow` takes, which many calls can share.
  package static func frame(_ messages: [[UInt8]]) -> [UInt8] { GRPCMessageReader.frame(messages) }
}
