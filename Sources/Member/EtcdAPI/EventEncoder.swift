import EtcdProtos
import Store
import SwiftProtobuf
import Synchronization

/// An encoder for the events of watch responses. It keeps its last result, so that a change that
/// many clients watch is usually encoded once.
final class EventEncoder: Sendable {
  private struct Last {
    var events: [KeyEvent]
    var bytes: [UInt8]
  }

  /// Size of the largest result that is kept.
  private static let keptBytes = 64 << 10

  private let last = Mutex<Last?>(nil)

  /// Returns the field `events` of a `WatchResponse`. Its bytes can be appended to an encoded
  /// response that has no events.
  ///
  /// - Complexity: O(*n*) in the bytes. If the events equal those of the last call, they are only
  ///   copied.
  func encode(_ events: [KeyEvent]) throws -> [UInt8] {
    // This comparison is usually fast, because copies of an event share their buffers.
    if let last = last.withLock({ $0 }), last.events == events { return last.bytes }
    var response = Etcdserverpb_WatchResponse()
    response.events = events.map(Mvccpb_Event.init)
    let bytes: [UInt8] = try response.serializedBytes()
    if bytes.count <= EventEncoder.keptBytes {
      let kept = Last(events: events, bytes: bytes)
      last.withLock { $0 = kept }
    }
    return bytes
  }
}
