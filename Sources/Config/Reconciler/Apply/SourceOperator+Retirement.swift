import RecordModel
import Records

extension SourceOperator {
  /// Records that a source needs no reconciler, so that it is healthy without one.
  ///
  /// - Throws: `ReconcileError.reconciled` if the source has an active reconciler.
  package func retireReconciler(of name: String, by: String, reason: String) async throws {
    let key: [UInt8] = Array(ReservedKeys.registration(of: name).utf8)
    do {
      // A reconciler that takes over after this read writes the record, which fences the transaction.
      let revision: Int64 = try await target.item(key)?.modRevision ?? 0
      let status: SourceStatus? = try await StateReader(target: target, source: name).records
        .status(of: name)
      if let active = status?.reconciler {
        throw ReconcileError.reconciled(source: name, by: active)
      }
      var record: RegistrationRecord = status?.registration ?? RegistrationRecord(instance: "")
      record.retirement = RegistrationRecord.Retirement(
        by: oneLine(by), reason: oneLine(reason), time: now)
      let outcome: CommitOutcome = try await target.commit(
        StoreTransaction(
          fences: [.init(key: key, modRevision: revision)],
          puts: [
            (key, try ReservedKeys.encode(record)),
            try DecisionRecord(.retire, by: by, reason: reason, time: now).put(
              in: name, after: revision),
          ], deletes: []))
      if outcome == .fenced { throw ReconcileError.fenced(source: name) }
    } catch let error as StoreFailure {
      throw ReconcileError.target(error)
    }
  }
}
