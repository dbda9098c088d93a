import RecordModel

/// A commit that the gate lets through. It goes live if it is valid.
struct CommitTurn {
  var facts: CommitFacts
  /// The verdict, if the commit has been validated already.
  var verdict: CommitJudge.Verdict?
  var freezeOverride: CommitRecord.Override?
  /// Nil if the source has no rollout settings.
  var passage: GatePassage?
  /// The commit to compile while this one is written.
  var successor: CommitID?
  /// The earlier valid commits that share the revision, oldest first.
  var included: [CommitFacts] = []
  /// Set if the verdict is on these files instead of the commit's own. The head then stays.
  var files: LiveFiles?
  /// The commit that wrote a rollback, which `facts` may only have merged.
  var revert: CommitFacts?
  /// See `CommitRecord.replayEnd`.
  var replayEnd: CommitID?
}

/// The gate's share of a commit's transaction.
struct GatePassage {
  /// Nil if the commit changes no staged folder.
  var outcome: RolloutOutcome?
  var edits: StoreTransaction
}

extension StoreTransaction {
  /// A transaction without conditions or effects.
  static var nothing: StoreTransaction { StoreTransaction(fences: [], puts: [], deletes: []) }

  /// Returns the transaction with the conditions and the changes of keys of another one.
  func merging(_ other: StoreTransaction?) -> StoreTransaction {
    guard let other else { return self }
    var whole: StoreTransaction = self
    whole.fences += other.fences.filter { !fences.contains($0) }
    whole.puts += other.puts
    whole.deletes += other.deletes
    whole.secrets += other.secrets
    whole.deletedRanges += other.deletedRanges
    return whole
  }
}
