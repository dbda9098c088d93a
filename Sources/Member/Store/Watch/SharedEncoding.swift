import Synchronization

/// The wire form of events that many watches get. The first stream that sends them encodes them.
package final class SharedEncoding: Sendable {
  /// The approximate size of the events.
  let byteCount: Int
  private let encoded: Mutex<[UInt8]?> = Mutex(nil)

  init(byteCount: Int) { self.byteCount = byteCount }

  /// Returns the result of the first call's `encode` that succeeded.
  package func bytes(_ encode: () throws -> [UInt8]) throws -> [UInt8] {
    try encoded.withLock { encoded in
      let bytes: [UInt8] = try encoded ?? encode()
      encoded = bytes
      return bytes
    }
  }
}
