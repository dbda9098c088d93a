import RecordModel
import Records
import StoreModel
import Synchronization

/// A target that keeps writes in memory. Reads return the store's keys with these writes applied.
final class PlanningTarget: ConfigTarget {
  private struct State {
    /// Keys written here; nil for a deleted one.
    var written: [[UInt8]: StoredItem?] = [:]
    /// Keys read from the store.
    var original: [[UInt8]: StoredItem] = [:]
    /// Revision of the last write here, above all revisions of a real store.
    var revision: Int64 = 1 << 62
    /// The users and roles of the store, and with the changes made here; nil if never asked for.
    var access: (stored: StoredAccess, planned: StoredAccess)?
    /// The revision of the store's permissions, if it was confirmed without reading them.
    var confirmedAccess: UInt64?
  }

  private let store: (any ConfigTarget)?
  private let state = Mutex(State())

  /// - Parameter store: the store to read from; nil for an empty one.
  init(over store: (any ConfigTarget)?) { self.store = store }

  func items(under prefix: [UInt8]) async throws -> [StoredItem] {
    overlay(try await store?.items(under: prefix) ?? [], under: prefix)
  }

  func unreservedItems(under prefix: [UInt8]) async throws -> [StoredItem] {
    overlay(try await store?.unreservedItems(under: prefix) ?? [], under: prefix)
      .filter { !ReservedKeys.contains($0.key) }
  }

  private func overlay(_ stored: [StoredItem], under prefix: [UInt8]) -> [StoredItem] {
    state.withLock { state in
      var items = Dictionary(stored.map { ($0.key, $0) }) { first, _ in first }
      state.original.merge(items) { first, _ in first }
      for (key, item) in state.written where key.starts(with: prefix) { items[key] = item }
      return items.values.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    }
  }

  func item(_ key: [UInt8]) async throws -> StoredItem? {
    if let written = state.withLock({ $0.written[key] }) { return written }
    let item = try await store?.item(key)
    if let item { state.withLock { $0.original[key] = item } }
    return item
  }

  func records(matching query: RecordQuery) async throws -> RecordPage {
    let written: [[UInt8]: StoredItem?] = state.withLock { state in
      state.written.filter { query.span.contains($0.key) }
    }
    // Each write may hide one record of the store's page.
    var wider: RecordQuery = query
    wider.limit = query.limit.map { $0 + written.count }
    let stored: RecordPage = try await store?.records(matching: wider) ?? query.page(of: [])
    let own: [StoredRecord] = written.values.compactMap { $0.map(StoredRecord.init) }
    var page: RecordPage = query.page(of: stored.records.filter { written[$0.key] == nil } + own)
    page.count =
      stored.count + state.withLock { state in own.count { state.original[$0.key] == nil } }
    return page
  }

  func commit(_ transaction: StoreTransaction) async throws -> CommitOutcome {
    for fence in transaction.fences {
      guard try await item(fence.key)?.modRevision ?? 0 == fence.modRevision else { return .fenced }
    }
    let whole: StoreTransaction = transaction.withAccessRecord
    var deletes: [[UInt8]] = whole.deletes
    for span in transaction.deletedRanges {
      deletes += try await records(matching: RecordQuery(keysIn: span)).records.map(\.key)
    }
    let leased: [(key: [UInt8], value: [UInt8])] = transaction.leasedPuts.map { ($0.key, $0.value) }
    return state.withLock { state in
      state.revision += 1
      for change in transaction.access?.changes ?? [] { state.access?.planned.apply(change) }
      for key in deletes { state.written.updateValue(nil, forKey: key) }
      var puts = (whole.puts + leased).map {
        (key: $0, value: $1, secrecy: StoredItem.Secrecy.plain)
      }
      puts += transaction.secrets.map { ($0, [], $1 == .unknown ? .locked : .encrypted($1)) }
      for put in puts {
        let before = state.written[put.key] ?? state.original[put.key]
        state.written[put.key] = StoredItem(
          key: put.key, value: put.value, createRevision: before?.createRevision ?? state.revision,
          modRevision: state.revision, put.secrecy)
      }
      return .applied(revision: state.revision)
    }
  }

  func access(unlessAt revision: UInt64?) async throws -> StoredAccess? {
    if let known = state.withLock({ $0.access?.planned }) { return known }
    let found: StoredAccess? = try await store?.access(unlessAt: revision)
    if store != nil, found == nil {
      state.withLock { $0.confirmedAccess = revision }
      return nil
    }
    let stored: StoredAccess = found ?? StoredAccess()
    state.withLock { $0.access = (stored, stored) }
    return stored
  }

  /// The revision that the permissions of the store had; nil if never asked for.
  var accessRevision: UInt64? {
    state.withLock { $0.access?.stored.revision ?? $0.confirmedAccess }
  }

  /// Changes of what users may do. If the user may not see users and roles, these are the changes of
  /// access.yaml.
  var accessChanges: [AccessDifference] {
    state.withLock { state in
      if let access = state.access { return access.planned.differences(from: access.stored) }
      guard let source = state.written.keys.compactMap(AppliedAccess.source(ofChangesKey:)).min()
      else { return [] }
      let keys: (whole: [UInt8], changes: [UInt8]) = AppliedAccess.keys(of: source)
      func rights(_ item: ([UInt8]) -> StoredItem?) -> AccessRights {
        // The reconciler has decoded these records already.
        AccessRights(
          (try? AppliedAccess(whole: item(keys.whole), changes: item(keys.changes)))?.policy)
      }
      return rights { state.written[$0] ?? state.original[$0] }
        .differences(from: rights { state.original[$0] })
    }
  }

  func watch(under prefix: String, _ changed: @escaping @Sendable (Int64, [[UInt8]]) -> Void)
    async throws
  {
    throw StoreFailure.refused("a plan watches nothing")
  }

  /// Treats all writes until now as if the store had held them from the start.
  func settle() {
    state.withLock { state in
      for (key, item) in state.written {
        state.original[key] = item
      }
      state.access = state.access.map { ($0.planned, $0.planned) }
    }
  }

  /// Revisions of the keys that were read from the store, without the program's own records.
  var revisions: [ConfigPath: Int64] {
    state.withLock { state in
      var revisions: [ConfigPath: Int64] = [:]
      for (key, item) in state.original where !key.starts(with: ReservedKeys.prefix.utf8) {
        guard let text = String(validating: key, as: UTF8.self) else { continue }
        revisions[ConfigPath(key: text)] = item.modRevision
      }
      return revisions
    }
  }

  /// Returns the changes that the writes would make in the store, without the program's own records; sorted by
  /// the bytes of the key.
  func changes(_ redaction: PlanRedaction) -> [ReconcilePlan.Change] {
    state.withLock { state in
      let writes: [PlanRedaction.Write] = state.written.compactMap { key, item in
        let old = state.original[key]
        guard !key.starts(with: ReservedKeys.prefix.utf8), old != item else { return nil }
        return (String(decoding: key, as: UTF8.self), old, item)
      }
      return redaction.changes(of: writes).sorted {
        $0.key.utf8.lexicographicallyPrecedes($1.key.utf8)
      }
    }
  }
}
