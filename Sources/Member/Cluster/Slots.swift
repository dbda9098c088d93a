import Synchronization

/// A limit for work of one kind that is under way at the same time.
final class Slots: Sendable {
  private let limit: Int
  private let taken = Mutex(0)

  init(limit: Int) { self.limit = limit }

  /// Takes a slot, which the caller has to free; returns false if all are taken.
  func take() -> Bool {
    taken.withLock { taken in
      guard taken < limit else { return false }
      taken += 1
      return true
    }
  }

  func free() { taken.withLock { $0 -= 1 } }
}
