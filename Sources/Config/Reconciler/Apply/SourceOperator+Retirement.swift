import RecordModel
import Records

extension SourceOperator {
  /// Records that a source needs no reconciler, so that it is healthy without one.
  ///
  /// - Throws: `ReconcileError.reconciled` if the source has an active reconciler.
  package func retireReconciler(of name: String, by: String, reason: String) async throws {
    let key: String = ReservedKeys.registration(of: name)
    try await ReconcileError.wrapping {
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
      var transaction = StoreTransaction(fences: [.init(key, at: revision)])
      try transaction.put(record, at: key)
      transaction.puts.append(
        try DecisionRecord(.retire, by: by, reason: reason, time: now).put(
          in: name, after: revision))
      try await target.write(transaction, of: name)
    }
  }
}
