package import RecordModel
import Records

extension SourceOperator {
  /// Records a change of the keys or permissions that a source applies. Its next run carries that out.
  ///
  /// - Parameters:
  ///   - only: the new entries; nil to keep them.
  ///   - ignoresAccess: nil to keep that setting.
  /// - Returns: the new scope, and the prefix that the source will have.
  /// - Throws: `ReconcileError` during a rollout or an emergency hold, or if the prefix would overlap another.
  package func setScope(
    of name: String, only: KeyFilter?, ignoresAccess: Bool?, by: String, reason: String
  ) async throws -> (scope: SourceScope, prefix: ConfigPath) {
    try await ReconcileError.wrapping {
      let reader = StateReader(target: target, source: name)
      let actual: ActualState = try await reader.read()
      let rollout: StoredItem? = try await target.item(ReservedKeys.rollout(of: name))
      guard let live: CommitRecord = actual.headRecord,
        var scope: SourceScope = actual.expectedScope
      else {
        throw ReconcileError.scopeKept(
          source: name, reason: "it has applied no commit, so pass --only to its first run")
      }
      scope.only = only ?? scope.only
      scope.ignoresAccess = ignoresAccess ?? scope.ignoresAccess
      try checkIsSteady(actual, rollout: rollout)
      let prefix: ConfigPath = scope.only.prefix(within: live.declaredPath)
      try await reader.checkOverlap(prefix, except: actual.delegated)
      let decision = DecisionRecord(
        .setScope, by: by, reason: "\(scope.flags): \(reason)", time: now)
      let unchangedRollout = StoreTransaction.Fence(
        ReservedKeys.rollout(of: name), at: rollout?.modRevision ?? 0)
      var transaction = StoreTransaction(
        fences: actual.fences + [actual.scopeFence, unchangedRollout],
        puts: [
          try decision.put(in: name, after: max(actual.scopeChangeRevision, actual.headRevision))
        ])
      try transaction.put(
        ScopeChangeRecord(to: scope, since: decision.time), at: ScopeChangeRecord.key(of: name))
      guard case .applied = try await target.commit(transaction) else {
        throw ReconcileError.scopeKept(source: name, reason: "it changed concurrently, so retry")
      }
      return (scope, prefix)
    }
  }

  private func checkIsSteady(_ actual: ActualState, rollout: StoredItem?) throws(ReconcileError) {
    guard actual.hold == nil else {
      throw .scopeKept(
        source: actual.source,
        reason: "an emergency rollback holds it; 'configsync status' says how to end that")
    }
    guard let rollout else { return }
    let record: RolloutRecord = try StoredRecord(rollout).decodedValue()
    guard record.phase == .failed else {
      throw .scopeKept(
        source: actual.source, reason: "a rollout is in progress; wait for its end, or abort it")
    }
  }
}
