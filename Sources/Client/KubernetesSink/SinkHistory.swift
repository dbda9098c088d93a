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

  /// Returns a fallback with the rollbacks and secret refreshes that have followed it; nil if none has.
  func amend(_ fallback: SinkState.Fallback, through keys: ConfigKeys) async throws -> SinkState
    .Fallback?
  {
    func render(_ keys: ConfigKeys) -> [ObjectData]? { try? sink.render(keys).get() }
    let isStart: (ConfigKeys) -> Bool = {
      $0.revision <= fallback.revision ?? 0 || render($0) == fallback.data
    }
    var found: [SinkChange]?
    do {
      found = try await recordedChanges(through: keys.revision, backTo: isStart)
    } catch let error as ClientError where error.kind == .refused {
      // A consumer's role doesn't include the sources' records.
      let all: [SinkChange] = SinkChange.guessed(
        from: try await states(before: keys).reversed() + [keys])
      found = Array(all[(all.lastIndex { isStart($0.before) } ?? max(0, all.count - 1))...])
    }
    guard found?.allSatisfy(\.finalKeys.isEmpty) != true else { return nil }
    // If the final values can't be told from the others, none is taken back.
    let whole: SinkState.Fallback? = render(keys).map { .init(data: $0, revision: keys.revision) }
    guard let found, var amended: ConfigKeys = found.first?.before, isStart(amended) else {
      return whole
    }
    var unrelated: [ConfigKeys] = []
    for change in found {
      unrelated = change.replay(onto: &amended) ? unrelated + [change.before] : []
    }
    guard amended.valuesByKey != keys.valuesByKey, let data: [ObjectData] = render(amended) else {
      return whole
    }
    return .init(
      data: data, revision: amended.revision, previousGoals: unrelated.compactMap(render))
  }

  /// Returns the changes in the audit trail, oldest first; nil if a final one is compacted.
  private func recordedChanges(through revision: Int64, backTo isStart: (ConfigKeys) -> Bool)
    async throws -> [SinkChange]?
  {
    let spans: [KeySpan] = settings.scopes.flatMap { scope in
      [KeySpan(prefix: scope.folder.utf8), scope.key.map { KeySpan(key: Array($0.utf8)) }]
        .compactMap(\.self)
    }
    var trail: AuditCursor = RecordReader(EtcdRecordStore(client, reading: .linearizable)).entries(
      .older, than: revision + 1, of: nil, pageSize: 1)
    var changes: [SinkChange] = []
    for _ in 0..<SinkLimits.trailEntries {
      guard let entry: AuditEntry = try await trail.next() else { break }
      guard spans.map(entry.changedKeys.match).contains(where: { $0 != .no }) else { continue }
      let state: SourceTimeline.State? = .init(entry)
      // A correction refreshes a secret, or rolls back a commit or a manual write.
      let isFinal: Bool =
        entry.correction != nil || state?.isRollback == true || state?.isWayBack == true
      let after: ConfigKeys? = try await client.keys(of: settings, at: entry.revision)?.keys
      if after.map(isStart) == true { break }
      guard let after,
        let before: ConfigKeys = try await client.keys(of: settings, at: entry.revision - 1)?.keys
      else { return isFinal ? nil : changes }
      var change = SinkChange(before: before, after: after)
      change.finalKeys =
        isFinal
        ? change.changedKeys
        : change.changedKeys.intersection(state?.incidentalKeys.map { Array($0.utf8) } ?? [])
      changes.insert(change, at: 0)
      if isStart(before) { break }
    }
    return changes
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
