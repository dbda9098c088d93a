import ConfigSyncClient
import RecordModel
import Records
import StoreModel

/// Reads the store's past for a sink.
struct SinkHistory: Sendable {
  let sink: Sink
  let settings: ConsumerSettings
  let client: ConfigClient

  /// Returns the objects' data at a revision; nil if it is compacted or can't be rendered.
  func data(at revision: Int64) async throws -> [ObjectData]? {
    guard revision > 0 else { return nil }
    return try await client.keys(of: settings, at: revision).flatMap {
      try? sink.render($0.keys).get()
    }
  }

  /// Returns true if a rollback or a secret refresh lies between the data and the keys.
  func isFinal(_ keys: ConfigKeys, after previous: [ObjectData]) async throws -> Bool {
    do {
      return try await isFinalInTimeline(at: keys.revision, after: previous)
    } catch let error as ClientError where error.kind == .refused {
      // A consumer's role doesn't include the sources' records.
      return Self.looksFinal(keys, after: try await states(before: keys))
    }
  }

  /// Returns true if a change only gives keys earlier values again, or changes only secrets.
  ///
  /// - Parameter states: the earlier states of the keys, latest first.
  static func looksFinal(_ keys: ConfigKeys, after states: [ConfigKeys]) -> Bool {
    guard let last: ConfigKeys = states.first else { return false }
    let old: [[UInt8]: [UInt8]] = last.valuesByKey
    let new: [[UInt8]: [UInt8]] = keys.valuesByKey
    let changed: Set<[UInt8]> = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
    let keepsPlainValues: Bool = zip(last.all, keys.all).allSatisfy { before, after in
      before.entries.filter { !$0.value.isSecret } == after.entries.filter { !$0.value.isSecret }
        && (before.own == after.own || after.own?.isSecret == true)
    }
    let earlier: [[[UInt8]: [UInt8]]] = states.dropFirst().map(\.valuesByKey).filter { !$0.isEmpty }
    return keepsPlainValues
      || changed.allSatisfy { key in earlier.contains { $0[key] == new[key] } }
  }

  private func isFinalInTimeline(at revision: Int64, after previous: [ObjectData]) async throws
    -> Bool
  {
    let spans: [KeySpan] = settings.scopes.flatMap { scope in
      [KeySpan(prefix: scope.folder.utf8), scope.key.map { KeySpan(key: Array($0.utf8)) }]
        .compactMap(\.self)
    }
    var trail: AuditCursor = RecordReader(EtcdRecordStore(client, reading: .linearizable)).entries(
      .older, than: revision + 1, of: nil, pageSize: 1)
    for _ in 0..<SinkLimits.trailEntries {
      guard let entry: AuditEntry = try await trail.next() else { break }
      let changed: ChangedKeys = entry.changedKeys
      guard spans.contains(where: { changed.match($0) != .no }) else { continue }
      if entry.revision < revision, try await data(at: entry.revision) == previous { break }
      let state: SourceTimeline.State? = .init(entry)
      let refreshes: Bool =
        state?.incidentalKeys.contains { key in spans.contains { $0.contains(Array(key.utf8)) } }
        == true
      // A correction of drift undoes a manual write, and so is a rollback, too.
      if entry.correction != nil || state?.isRollback == true || state?.isWayBack == true
        || refreshes
      {
        return true
      }
      if try await data(at: entry.revision - 1) ?? previous == previous { break }
    }
    return false
  }

  /// Returns the distinct states that precede the keys, latest first.
  private func states(before keys: ConfigKeys) async throws -> [ConfigKeys] {
    var states: [ConfigKeys] = []
    var revision: Int64 = keys.revision - 1
    while states.count < SinkLimits.earlierStates, revision > 0,
      let past = try await client.keys(of: settings, at: revision)
    {
      if past.keys.valuesByKey != (states.last ?? keys).valuesByKey { states.append(past.keys) }
      // A deletion leaves no revision behind, so the state at the last put may be another one.
      revision = min(past.lastPut, revision - 1)
    }
    return states
  }
}
