import RecordModel

extension ActualState {
  /// The scope that the next revision must have; nil before the first commit.
  var expectedScope: SourceScope? { headRecord.map { scopeChange?.scope ?? $0.scope } }

  /// True if an operator has changed the scope, and no revision has the new one yet.
  var isScopePending: Bool { expectedScope != headRecord?.scope }

  /// The condition that no operator has changed the scope since it was read.
  var scopeFence: StoreTransaction.Fence {
    StoreTransaction.Fence(ScopeChangeRecord.key(of: source), at: scopeChangeRevision)
  }

  /// - Throws: `ReconcileError.otherScope` if a run was given another scope than the store has recorded.
  func check(scope given: SourceScope) throws(ReconcileError) {
    guard let expectedScope, expectedScope != given else { return }
    throw .otherScope(source: source, recorded: expectedScope.flags, given: given.flags)
  }
}
