package import Store
import Synchronization

/// A queue for each encrypted key that a member writes. A value is encrypted for one version of its key, so
/// of several writes at the same time all but one would be refused.
package final class KeyTurns: Sendable {
  package enum WriteResult: Sendable {
    case applied
    case failed
  }

  /// The last version that was reserved for each key that has a proposed put. The limit of proposals bounds them.
  private let reserved: Mutex<[Key: KeyIncarnation]> = Mutex([:])
  /// The waiting writes of each key that has a write in progress, oldest first.
  private let waiting = Mutex<[Key: [CheckedContinuation<Bool, Never>]]>([:])

  package init() {}

  /// Waits for the earlier writes of a key. If it returns true, the caller must call `end`.
  ///
  /// - Returns: false if `EncryptionLimits.waitingWrites` wait already.
  package func begin(_ key: Key) async -> Bool {
    await withCheckedContinuation { continuation in
      let answer: Bool? = waiting.withLock { waiting in
        guard let count = waiting[key]?.count else {
          waiting[key] = []
          return true
        }
        guard count < EncryptionLimits.waitingWrites else { return false }
        waiting[key]?.append(continuation)
        return nil
      }
      if let answer { continuation.resume(returning: answer) }
    }
  }

  /// Returns the version that a key gets after the puts that are already proposed. The caller must have the
  /// key's turn, and must call `release` with the result.
  ///
  /// - Parameter read: returns the key's applied version.
  /// - Returns: nil if the key does not exist, since its later versions depend on the revision that creates it.
  package func reserveVersion(of key: Key, read: () throws -> KeyValue?) rethrows -> KeyIncarnation?
  {
    // The reservation is read first: if it is gone by then, its put is applied.
    let last: KeyIncarnation? = reserved.withLock { $0[key] }
    guard var latest: KeyValue = try read() else { return nil }
    if let last, last.createRevision == latest.createRevision {
      latest.version = max(latest.version, last.version)
    }
    let next: KeyIncarnation = KeyIncarnation(after: latest)
    reserved.withLock { $0[key] = next }
    return next
  }

  /// Ends a reservation. After a failure, the later reservations are wrong as well.
  package func release(_ version: KeyIncarnation, of key: Key, result: WriteResult) {
    reserved.withLock { reserved in
      if result == .failed || reserved[key] == version { reserved[key] = nil }
    }
  }

  package func end(_ key: Key) {
    let next = waiting.withLock { waiting in
      if waiting[key]?.isEmpty == true { waiting[key] = nil }
      return waiting[key]?.removeFirst()
    }
    next?.resume(returning: true)
  }
}
