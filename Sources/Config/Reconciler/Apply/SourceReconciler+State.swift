import RecordModel
import Records

extension SourceReconciler {
  /// Asks the active reconciler of a source to fetch it, by a write to the store.
  func ring(_ name: String) async throws {
    var request = StoreTransaction()
    try request.put(SyncRecord(requestedAt: now, by: nil), at: ReservedKeys.ring(of: name))
    _ = try await target.commit(request)
  }

  /// Returns true if one of the keys belongs to the source, or may do so. An empty list stands for
  /// unknown keys.
  func mayPublish(_ keys: [[UInt8]]) -> Bool {
    guard !keys.isEmpty, let published = memory.actual?.published else { return true }
    return keys.contains { key in
      String(validating: key, as: UTF8.self).map { published[ConfigPath(key: $0)] != nil }
        ?? false
    }
  }

  var now: String { timestamp(secondsSince1970: clock.now()) }

  /// Records the state of the source if it has changed. A missing record means `running`.
  func note(
    _ state: (kind: StateRecord.Kind, message: String), of name: String,
    lookedForDrift: Bool = true, drifted: [DriftedKey] = [], obstacle: String? = nil,
    isIdle: Bool = false
  ) async throws {
    let key: String = ReservedKeys.state(of: name)
    let item = try await target.item(key)
    // A damaged record is replaced.
    let last: StateRecord? = item.flatMap { try? ReservedKeys.decode(from: $0.value) }
    if item == nil, state.kind == .running { return }
    let unchanged: StateRecord? = last.flatMap { isSame($0, state) ? $0 : nil }
    if let unchanged, unchanged.obstacle == obstacle, (unchanged.isIdle == true) == isIdle {
      return
    }
    // A run that did not compare the keys can't tell that the drift is over.
    if last?.kind == .drifted, state.kind == .running, !lookedForDrift { return }
    var record = StateRecord(state.kind, state.message, since: unchanged?.since ?? now)
    record.obstacle = obstacle.map { oneLine($0) }
    record.isIdle = isIdle ? true : nil
    if state.kind == .drifted {
      record.keys = drifted.prefix(StateRecord.namedKeys).map {
        .init(key: $0.path.text, revision: $0.revision)
      }
      record.keyCount = drifted.count
    }
    // If another reconciler has written the record first, the next run compares the states again.
    var transaction = StoreTransaction(fences: [.init(key, at: item?.modRevision ?? 0)])
    try transaction.put(record, at: key)
    _ = try await target.send(transaction)
  }

  /// Returns true if the record needs no update. The message of `stale` is ignored: its wording
  /// changes from one failed fetch to the next.
  private func isSame(
    _ last: StateRecord, _ state: (kind: StateRecord.Kind, message: String)
  ) -> Bool {
    guard last.kind == state.kind else { return false }
    switch state.kind {
    case .stale: return true
    case .drifted:
      // The message names the revision of each change, which is no news.
      let revision: Regex<Substring> = /\(revision [0-9]+\)/
      return last.message.replacing(revision, with: "")
        == state.message.replacing(revision, with: "")
    default: return last.message == state.message
    }
  }
}
