import ConfigSyncClient
import Logging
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
    try await client.keys(of: settings, at: revision).flatMap { try? sink.render($0).get() }
  }

  /// Returns the latest revision before some keys that renders to some data; nil if a return to it would undo a rollback or
  /// a secret, or if the audit trail can't show that it wouldn't.
  func revision(of data: [ObjectData], before keys: ConfigKeys) async throws -> Int64? {
    let spans: [KeySpan] = settings.scopes.flatMap { scope in
      [KeySpan(prefix: scope.folder.utf8)]
        + (scope.key.map { [KeySpan(key: Array($0.utf8))] } ?? [])
    }
    var trail: AuditCursor = RecordReader(EtcdRecordStore(client, reading: .linearizable)).entries(
      .older, than: keys.revision + 1, of: nil, pageSize: 1)
    do {
      for _ in 0..<SinkLimits.trailEntries {
        guard let entry: AuditEntry = try await trail.next() else { break }
        guard spans.map(entry.changedKeys.match).contains(where: { $0 != .no }) else { continue }
        // A correction refreshes a secret, or rolls back a commit or a manual write.
        guard entry.correction == nil, let state = SourceTimeline.State(entry), !state.isRollback,
          !state.isWayBack,
          let before: ConfigKeys = try await client.keys(of: settings, at: entry.revision - 1),
          before.hasSecrets(of: keys)
        else { return nil }
        if (try? sink.render(before).get()) == data { return entry.revision - 1 }
      }
    } catch let error as ClientError where error.kind == .refused {
      settings.logger.warning(
        "the sink can't fall back, because it may not read the audit trail",
        metadata: ["fix": "grant it read on \(ReservedKeys.sources)"])
    }
    return nil
  }
}

extension ConfigKeys {
  fileprivate func hasSecrets(of other: ConfigKeys) -> Bool {
    zip(all, other.all).allSatisfy { old, new in
      old.entries.filter(\.value.isSecret) == new.entries.filter(\.value.isSecret)
        && (old.own == new.own || old.own?.isSecret != true && new.own?.isSecret != true)
    }
  }
}
