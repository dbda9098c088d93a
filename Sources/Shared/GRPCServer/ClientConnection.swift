import Identity
import NIOCore
import Synchronization

/// The connection that a call came over. Code that counts connections learns here of the end.
package final class ClientConnection: Sendable {
  /// The address of the client; nil for a Unix socket.
  package let address: String?
  /// True if the connection uses TLS.
  package let isSecure: Bool
  private let endings = Mutex<[@Sendable () -> Void]?>([])
  /// The event loop of the connection; nil in a test without one.
  private let loop: (any EventLoop)?

  package init(address: String? = nil, isSecure: Bool = false) {
    (self.address, self.isSecure, loop) = (address, isSecure, nil)
  }

  /// The connection of a channel, which ends with it.
  init(_ channel: any Channel) {
    (address, loop) = (channel.remoteAddress?.ipAddress, channel.eventLoop)
    isSecure = channel.isServedWithTLS
    channel.closeFuture.whenComplete { [self] _ in close() }
  }

  /// Hands work to the connection's event loop. A call may outlive that loop, which would then drop the work.
  ///
  /// - Returns: false if the connection is closed. Then `work` does not run.
  @discardableResult
  func perform(_ work: @escaping @Sendable () -> Void) -> Bool {
    endings.withLock { endings in
      // Under the lock, since the loop does not stop before `close` has returned.
      guard endings != nil, let loop else { return false }
      loop.execute(work)
      return true
    }
  }

  /// Hands a write to the event loop, which must resume the continuation.
  ///
  /// - Throws: `GRPCStatus` if the connection is closed; the error of the write.
  func write(
    _ work: @escaping @Sendable (CheckedContinuation<Void, any Error>) -> Void
  ) async throws {
    try await withCheckedThrowingContinuation { continuation in
      if perform({ work(continuation) }) { return }
      continuation.resume(throwing: GRPCStatus(.cancelled, "the client disconnected"))
    }
  }

  /// Calls `body` once the connection is closed, or at once if it is closed already.
  package func whenClosed(_ body: @escaping @Sendable () -> Void) {
    let isOpen = endings.withLock { endings in
      endings?.append(body)
      return endings != nil
    }
    if !isOpen { body() }
  }

  package func close() {
    let endings = endings.withLock { endings in
      defer { endings = nil }
      return endings ?? []
    }
    for ending in endings { ending() }
  }
}
