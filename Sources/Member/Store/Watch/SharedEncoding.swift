import Synchronization

/// The wire form of events that many watches get. The first stream that sends them encodes them.
package final class SharedEncoding: Sendable {
  private final class Response: Sendable {
    let id: WatchID
    let bytes: [UInt8]

    init(id: WatchID, bytes: [UInt8]) {
      self.id = id
      self.bytes = bytes
    }
  }

  /// The approximate size of the events.
  let byteCount: Int
  let hasEncryptedValues: Bool
  private let encoded: Mutex<[UInt8]?> = Mutex(nil)
  private let firstResponse: AtomicLazyReference<Response> = AtomicLazyReference()

  init(byteCount: Int, hasEncryptedValues: Bool) {
    self.byteCount = byteCount
    self.hasEncryptedValues = hasEncryptedValues
  }

  /// Returns the result of the first call's `encode` that succeeded.
  package func bytes(_ encode: () throws -> [UInt8]) throws -> [UInt8] {
    try encoded.withLock { encoded in
      let bytes: [UInt8] = try encoded ?? encode()
      encoded = bytes
      return bytes
    }
  }

  /// Returns the whole response to a watch. Only that of the first ID is kept, since the clients of a fleet
  /// number their watches alike.
  package func response(to id: WatchID, encode: () throws -> [UInt8]) rethrows -> [UInt8] {
    let first: Response =
      try firstResponse.load() ?? firstResponse.storeIfNil(Response(id: id, bytes: encode()))
    return first.id == id ? first.bytes : try encode()
  }
}
