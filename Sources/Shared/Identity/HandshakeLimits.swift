import NIOCore
import Synchronization

/// Limits for connections whose handshake is not complete. Each costs time and memory before anyone has
/// shown a certificate.
final class HandshakeLimits: Sendable {
  /// The error that closes a connection above a limit.
  struct Reached: Error {}

  static let seconds: Int64 = 10
  private static let total = 1_024
  private static let perAddress = 128

  private struct State {
    var total = 0
    var byAddress: [String: Int] = [:]
  }

  private let state = Mutex(State())

  private static func name(_ address: SocketAddress?) -> String { address?.ipAddress ?? "" }

  /// Counts a handshake, which the caller has to `end`.
  ///
  /// - Returns: false if there are too many.
  func begin(from address: SocketAddress?) -> Bool {
    let name = HandshakeLimits.name(address)
    return state.withLock { state in
      guard state.total < HandshakeLimits.total,
        state.byAddress[name, default: 0] < HandshakeLimits.perAddress
      else { return false }
      state.total += 1
      state.byAddress[name, default: 0] += 1
      return true
    }
  }

  func end(from address: SocketAddress?) {
    let name = HandshakeLimits.name(address)
    state.withLock { state in
      state.total -= 1
      let left = state.byAddress[name, default: 1] - 1
      state.byAddress[name] = left > 0 ? left : nil
    }
  }
}
