import RecordModel
import Synchronization

/// Renderings of the replica, by the prefix or key whose change outdates them.
final class FolderCache<Name: Hashable & Sendable, Content: Sendable>: Sendable {
  /// The first request that needs a content builds it, and the others wait for that.
  private final class Slot: Sendable {
    let content: Mutex<Content?> = Mutex(nil)
  }

  private let state: Mutex<(slots: [ExactText: [Name: Slot]], count: Int)> = Mutex(([:], 0))

  func content(named name: Name, in folder: String, build: () -> Content?) -> Content? {
    let slot: Slot = state.withLock { state in
      if let slot: Slot = state.slots[ExactText(folder)]?[name] { return slot }
      if state.count >= RelayLimits.cachedPrefixes { state = ([:], 0) }
      let slot = Slot()
      state.slots[ExactText(folder), default: [:]][name] = slot
      state.count += 1
      return slot
    }
    // The replica is read after the slot exists, so a later change removes the slot.
    return slot.content.withLock { content in
      content = content ?? build()
      return content
    }
  }

  /// - Parameter folders: nil for all.
  func remove(_ folders: Set<ExactText>?) {
    state.withLock { state in
      for folder in folders ?? Set(state.slots.keys) {
        let removed: Int = state.slots.removeValue(forKey: folder)?.count ?? 0
        state.count -= removed
      }
    }
  }
}
