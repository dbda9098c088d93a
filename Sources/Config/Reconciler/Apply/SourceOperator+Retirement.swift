import RecordModel
import Records

extension SourceOperator {
  /// Records that a source needs no reconciler, so that it is healthy without one.
  ///
  /// - Throws: `ReconcileError.reconciled` if the source has an active reconciler.
  package func retireReconciler(of name: String, by: String, reason: String) async throws {
    let decision = DecisionRecord(.retire, by: by, reason: reason, time: now)
    // A reconciler that takes over after this read writes the record, which fences the transaction.
    try await write(decision, of: name, to: ReservedKeys.registration(of: name)) { _ in
      let status: SourceStatus? = try await RecordReader(target).status(of: name)
      if let active: String = status?.reconciler {
        throw ReconcileError.reconciled(source: name, by: active)
      }
      var record: RegistrationRecord = status?.registration ?? RegistrationRecord(instance: "")
      record.retirement = RegistrationRecord.Retirement(
        by: oneLine(by), reason: oneLine(reason), time: decision.time)
      return record
    }
  }
}
