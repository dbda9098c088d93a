import Compiler
import ConfigSyncClient
import Daemon
import Reconciler
import RecordModel
import Records

extension RollbackCommand {
  /// Restores an earlier live state from the store's history, and suspends the source.
  func restoreWithoutGit(reason: String) async throws {
    try await cluster.withClient { client in
      // Listing the sources may be forbidden, and a wrong name has nothing to restore.
      let source: String =
        if let source { source } else {
          try await OperatorOptions.existingSource(named: nil, in: client)
        }
      do {
        try await restore(source, to: goal(of: source, in: client), reason: reason, in: client)
      } catch let refusal as EmergencyRestore.Refusal {
        throw CommandFailure(.no, "nothing was changed: \(printableLine(refusal.description))")
      } catch let failure as StoreFailure {
        throw Self.explanation(of: failure, source: source)
      }
    }
  }

  private func goal(of source: String, in client: ConfigClient) async throws
    -> EmergencyRestore.Goal
  {
    if let to { return .state(revision: try await client.revision(named: to, of: source)) }
    guard let commit else { return .previous }
    return .before(revision: try await client.revision(named: commit, of: source))
  }

  private func restore(
    _ source: String, to goal: EmergencyRestore.Goal, reason: String, in client: ConfigClient
  ) async throws {
    let target = EtcdConfigTarget(client)
    let restore = try await EmergencyRestore(goal, of: source, in: target) {
      try await target.items(under: $0, at: $1)
    }
    let name: String =
      "\(restore.restored.commit.short) (\(printableLine(restore.restored.subject)))"
    guard !restore.changesNothing else {
      return print("live: the keys already have the values of \(name)")
    }
    let lineage: SourceLineage = try await client.records().lineage(of: [], andHeadsOf: [source])
    let now: String = timestamp(secondsSince1970: ReconcilerClock.system.now())
    guard
      case .applied(let revision) = try await restore.commit(
        by: cluster.operatorName, reason: reason, at: now)
    else {
      throw CommandFailure(
        .no,
        "nothing was changed, because the source changed concurrently: check 'configsync log', and retry"
      )
    }
    let rows: [ChangeTable.Row] = restore.changes.map { change in
      let isSecret: Bool =
        lineage.hasSecret(at: change.key)
        || [change.old, change.new].contains { $0?.secrecy ?? .plain != .plain }
      return ChangeTable.Row(
        key: String(decoding: change.key, as: UTF8.self),
        old: change.old.map { isSecret ? PastValue.redacted : $0.value },
        new: change.new.map { isSecret ? PastValue.redacted : $0.value })
    }
    let changed = Set(restore.changes.map(\.key))
    let retyped: [[UInt8]] = restore.marks.map {
      Array($0.key.dropFirst(TypeMark.prefix.utf8.count))
    }.filter { !changed.contains($0) }
    if !rows.isEmpty || retyped.isEmpty { ChangeTable(rows: rows).printText(.plain) }
    for key in retyped {
      print("restored the type of " + printableLine(String(decoding: key, as: UTF8.self)))
    }
    if rows.contains(where: { $0.new == PastValue.redacted }) {
      print("warning: the restored secrets lack any rotation after revision \(restore.revision)")
    }
    // The restore has succeeded, even if its advice can't be read.
    let fix: String =
      (try? await client.records().status(of: source))?.emergencyFix ?? "see 'configsync status'"
    print("source \(source) is suspended until its branch agrees: \(printableLine(fix))")
    print(
      "live: revision \(revision) restores these keys as of revision \(restore.revision), when \(name) was live"
    )
  }

  private static func explanation(of failure: StoreFailure, source: String) -> CommandFailure {
    switch failure.cause {
    case .compacted:
      CommandFailure(
        .no,
        "nothing was changed: the earlier values were compacted. In any clone, run 'configsync rollback "
          + "REVISION', then 'configsync apply --source \(source)'; neither needs the Git server")
    case .permissionDenied:
      CommandFailure(
        .no,
        "nothing was changed: \(failure). An emergency restore needs read and write permission on the "
          + "source's keys, their type marks, and \(ReservedKeys.source(source))")
    default:
      CommandFailure(
        failure.kind == .refused ? .no : .unknown, "\(failure). It is safe to repeat the command")
    }
  }
}
