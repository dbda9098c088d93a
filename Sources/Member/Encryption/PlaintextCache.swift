import Foundation
import Store
import Synchronization

/// The values that one opened keyring has decrypted. They are freed with it: at each check of the master key,
/// at a rotation, and when the grace period ends.
final class PlaintextCache: Sendable {
  private struct Entry {
    let key: Key
    let incarnation: KeyIncarnation
    let stored: [UInt8]
    let plaintext: [UInt8]

    var byteCount: Int { key.bytes.count + stored.count + plaintext.count + 160 }
  }

  private struct State {
    var entries: [UInt64: Entry] = [:]
    var byteCount: Int = 0
  }

  private let limit: Int
  private let state: Mutex<State> = Mutex(State())

  /// - Parameter limit: the approximate size in bytes at which the cache is emptied.
  init(limit: Int = EncryptionLimits.cachedBytes) { self.limit = limit }

  /// Returns the plaintext of an item, if everything that decryption authenticates is unchanged.
  func plaintext(of item: KeyValue) -> [UInt8]? {
    guard let slot: UInt64 = EncryptedValue.fingerprint(of: item.value),
      let entry: Entry = state.withLock({ $0.entries[slot] }),
      entry.incarnation == KeyIncarnation(of: item), entry.key == item.key,
      entry.stored.hasSameBytes(as: item.value)
    else { return nil }
    return entry.plaintext
  }

  func store(_ plaintext: [UInt8], of item: KeyValue) {
    let entry: Entry = Entry(
      key: item.key, incarnation: KeyIncarnation(of: item), stored: item.value, plaintext: plaintext
    )
    guard entry.byteCount <= limit / 8,
      let slot: UInt64 = EncryptedValue.fingerprint(of: item.value)
    else { return }
    state.withLock { state in
      if state.byteCount + entry.byteCount > limit { state = State() }
      let former: Entry? = state.entries.updateValue(entry, forKey: slot)
      state.byteCount += entry.byteCount - (former?.byteCount ?? 0)
    }
  }
}

extension [UInt8] {
  /// Compares by `memcmp`; the operator `==` compares byte by byte.
  fileprivate func hasSameBytes(as other: [UInt8]) -> Bool {
    count == other.count && memcmp(self, other, count) == 0
  }
}
