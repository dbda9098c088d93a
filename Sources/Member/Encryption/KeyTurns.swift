package import Store
import Synchronization

/// A queue for each encrypted key that a member writes. A value is encrypted for one version of its key, so
/// of several writes at the same time all but one would be refused.
package final class KeyTurns: Sendable {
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

  package func end(_ key: Key) {
    let next = waiting.withLock { waiting in
      if waiting[key]?.isEmpty == true { waiting[key] = nil }
      return waiting[key]?.removeFirst()
    }
    next?.resume(returning: true)
  }
}
