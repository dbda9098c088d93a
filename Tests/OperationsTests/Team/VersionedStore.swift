import RecordModel
import Records
import Synchronization
import Testing

@testable import Reconciler

/// A store in memory that keeps every revision.
final class VersionedStore: ConfigTarget {
  private let revisions = Mutex<[[[UInt8]: StoredItem]]>([[:]])

  private let restored = Mutex<Int64?>(nil)

  var revision: Int64 { revisions.withLock { Int64($0.count) } }

  /// Returns the keys without records and marks; revision 0 is the latest.
  func values(at revision: Int64 = 0) -> [String: String] {
    items(under: [], at: revision).filter { !ReservedKeys.contains($0.key) }.reduce(into: [:]) {
      $0[String(decoding: $1.key, as: UTF8.self)] = String(decoding: $1.value, as: UTF8.self)
    }
  }

  /// Every version of every key, including records, marks and candidates; oldest first.
  var writes: [StoredItem] {
    revisions.withLock { revisions in
      zip(Int64(1)..., revisions).flatMap { revision, items in
        items.values.filter { $0.modRevision == revision }
      }
    }
  }

  /// Returns the origin of each key's current value, as `blame` shows it.
  func origins() async throws -> [String: ChangeOrigin] {
    let records = RecordReader(self)
    let versions: [KeyVersion] = items(under: []).filter { !ReservedKeys.contains($0.key) }
      .map { KeyVersion(key: $0.key, revision: $0.modRevision) }
    let entries = try await records.entries(at: Set(versions.map(\.revision)))
    return Dictionary(
      uniqueKeysWithValues: zip(
        versions.map { String(decoding: $0.key, as: UTF8.self) },
        try await records.origins(of: versions, among: entries)))
  }

  /// Lets every staged commit of a source through.
  func skipRollouts(of source: String, reconcile: () async throws -> ReconcileReport) async throws {
    for _ in 0..<5 {
      guard let staged: CommitID = try await reconcile().rollout?.commits.first?.commit else {
        return
      }
      var decision = RolloutDecision(
        .skip, commit: staged, by: "Ola", reason: "fine", time: "2033-01-01T00:00:00Z")
      decision.withEarlier = true
      _ = commit(
        StoreTransaction(
          fences: [],
          puts: [
            (Array(ReservedKeys.decision(of: source).utf8), try ReservedKeys.encode(decision))
          ], deletes: []))
    }
  }

  /// Fails a source's running rollout, and returns false if there is none.
  @discardableResult
  func failRollout(of source: String) async throws -> Bool {
    guard let stored = try await StoredRollout.read(of: source, from: self),
      stored.record.phase != .failed
    else { return false }
    let failure = RolloutRecord.Failure(commit: stored.record.commits[0].commit, signal: .rejected)
    try #require(
      commit(stored.failing(failure, reason: "bad", time: "2033-01-01T00:00:00Z")) != .fenced)
    return true
  }

  func items(under prefix: [UInt8], at revision: Int64) -> [StoredItem] {
    revisions.withLock { $0[(revision == 0 ? $0.count : Int(revision)) - 1] }.values
      .filter { $0.key.starts(with: prefix) }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  func items(under prefix: [UInt8]) -> [StoredItem] { items(under: prefix, at: 0) }
  func item(_ key: [UInt8]) -> StoredItem? { revisions.withLock { $0.last?[key] } }
  func origin() async -> StoreOrigin { StoreOrigin(restoredRevision: restored.withLock { $0 }) }

  /// Returns to a revision; nil for an empty store.
  func restore(to revision: Int64?) {
    revisions.withLock { $0.removeSubrange(Int(revision ?? 1)...) }
    restored.withLock { $0 = revision }
  }

  func author(of key: [UInt8], at revision: Int64) -> String? { nil }
  func access(unlessAt revision: UInt64?) -> StoredAccess? { StoredAccess() }
  func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void) {}

  func commit(_ transaction: StoreTransaction) -> CommitOutcome {
    revisions.withLock { revisions in
      var items: [[UInt8]: StoredItem] = revisions[revisions.count - 1]
      guard transaction.fences.allSatisfy({ items[$0.key]?.modRevision ?? 0 == $0.modRevision })
      else { return .fenced }
      let next = Int64(revisions.count + 1)
      for key in transaction.deletes { items[key] = nil }
      for span in transaction.deletedRanges { items = items.filter { !span.contains($0.key) } }
      for (key, value) in transaction.puts {
        items[key] = StoredItem(
          key: key, value: value, createRevision: items[key]?.createRevision ?? next,
          modRevision: next)
      }
      for (key, secret) in transaction.secrets {
        items[key] = StoredItem(
          key: key, value: [], createRevision: items[key]?.createRevision ?? next,
          modRevision: next, .encrypted(secret))
      }
      revisions.append(items)
      return .applied(revision: next)
    }
  }
}
