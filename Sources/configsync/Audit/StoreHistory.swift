import ConfigSyncClient
import RecordModel
import StoreModel

/// Reads of the store's own history.
///
/// etcd does not report reliably that a watch has delivered all past changes: depending on its version, it
/// confirms too early or never. So these watches end at a change that is known to exist.
extension ConfigClient {
  /// Returns the revision up to which the history was compacted; 0 if it was not.
  ///
  /// - Parameter key: any key that the user may read.
  /// - Complexity: one request without a compaction; otherwise O(log `now`).
  func compactedRevision(probing key: [UInt8], upTo now: Int64) async throws -> Int64 {
    guard try await isCompacted(1, probing: key) else { return 0 }
    var candidates: Range<Int64> = 1..<now
    while candidates.count > 1 {
      let middle: Int64 = candidates.lowerBound + Int64(candidates.count / 2)
      candidates =
        try await isCompacted(middle, probing: key)
        ? middle..<candidates.upperBound : candidates.lowerBound..<middle
    }
    return candidates.upperBound
  }

  private func isCompacted(_ revision: Int64, probing key: [UInt8]) async throws -> Bool {
    var probe: ClientFilteredRange = ClientFilteredRange(KeySpan(key: key))
    probe.revision = revision
    probe.isKeysOnly = true
    probe.secrets = .hidden
    do {
      _ = try await probe.read(by: self, consistency: .linearizable)
      return false
    } catch let error as ClientError where error.cause == .compacted {
      return true
    }
  }

  /// Returns the changes of a key after the compacted revision, oldest first; nil if the store can't tell.
  ///
  /// - Parameter live: the result of reading the key.
  func changes(
    of key: [UInt8], after compacted: Int64, upTo live: ClientRangeResult
  ) async throws -> [ClientEvent]? {
    let first: Int64 = max(2, compacted + 1)
    if let last = live.items.first?.modRevision {
      return first > last ? [] : try await changes(of: .key(key), from: first, endingAt: last)
    }
    guard try await isConfigsync() else { return nil }
    return try await changes(of: .key(key), in: first, through: live.revision)
  }

  /// Returns the changes of one revision that the user may read, without those of records.
  ///
  /// - Parameter hasRecord: true if the revision wrote a record, and so a key with a leading slash.
  func changes(at revision: Int64, hasRecord: Bool) async throws -> [ClientEvent] {
    try await readingAllKeys { prefix in
      prefix.isEmpty || hasRecord
        ? try await changes(of: .prefix(prefix), from: revision, endingAt: revision)
        : try await changes(of: .prefix(prefix), in: revision, through: revision)
    }.filter { !ReservedKeys.contains($0.key) }
  }

  /// Calls `read` with the empty prefix, or with `/` if that is denied. Few users may read keys without a
  /// leading slash, and few stores have any.
  func readingAllKeys<Value>(_ read: ([UInt8]) async throws -> Value) async throws -> Value {
    do {
      return try await read([])
    } catch let error as ClientError where error.cause == .permissionDenied {
      return try await read(Array("/".utf8))
    }
  }

  /// Returns true if a revision changed a key under a prefix; nil if it was compacted.
  func didChange(_ prefix: [UInt8], at revision: Int64) async throws -> Bool? {
    var range: ClientFilteredRange = ClientFilteredRange(KeySpan(prefix: prefix))
    range.isKeysOnly = true
    range.limit = 1
    range.secrets = .hidden
    range.minModRevision = revision
    do {
      range.revision = revision
      let after: ClientRangeResult = try await range.read(by: self, consistency: .linearizable)
      if !after.items.isEmpty { return true }
      range.revision = revision - 1
      return try await range.read(by: self, consistency: .linearizable).count != after.count
    } catch let error as ClientError where error.cause == .compacted {
      return nil
    }
  }

  /// - Precondition: the range has a change at `last`.
  private func changes(
    of range: ClientRange, from first: Int64, endingAt last: Int64
  ) async throws -> [ClientEvent] {
    let collected: Collector = Collector()
    try await watch(range, from: first, secrets: .hidden) { batch in
      if batch.revision <= last { collected.add(batch.events) }
      return batch.revision < last
    }
    return collected.events
  }

  private func changes(
    of range: ClientRange, in first: Int64, through last: Int64
  ) async throws -> [ClientEvent] {
    let collected: Collector = Collector()
    try await history(of: range, from: first, through: last, secrets: .hidden) {
      collected.add($0.events)
    }
    return collected.events
  }
}
