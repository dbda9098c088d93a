import ConfigModel

/// The gate's records as a run has read them, and what the run has found out so far.
struct GateState {
  /// A record with its revisions. The content is nil if the record is missing or corrupt.
  struct Stored<Content: Decodable> {
    var key: [UInt8] = []
    var content: Content?
    var createRevision: Int64 = 0
    var modRevision: Int64 = 0

    init() {}

    init(_ key: String, among items: [StoredItem]) {
      self.key = Array(key.utf8)
      guard let item = items.first(where: { $0.key.elementsEqual(key.utf8) }) else { return }
      content = try? ReservedKeys.decode(from: item.value)
      createRevision = item.createRevision
      modRevision = item.modRevision
    }

    var exists: Bool { modRevision != 0 }
    var fence: StoreTransaction.Fence { StoreTransaction.Fence(key: key, modRevision: modRevision) }
  }

  let options: RolloutOptions
  /// True if the store had no commit when the run began. A first sync is never staged.
  let isFirstSync: Bool
  var memory: GateMemory
  var catchUp: SourceRun.CatchUp?
  /// True once the records below have been read. A plan never reads them.
  var isRead: Bool = false
  var current: Stored<RolloutRecord> = Stored()
  /// The failed rollout that `current` has replaced.
  var failed: Stored<RolloutRecord> = Stored()
  var decision: Stored<RolloutDecision> = Stored()
  /// The last verdict against the live commit, which spares a second compilation.
  var verdict: (commit: CommitID, verdict: CommitJudge.Verdict)?
  /// The queued commits that turned out to be invalid when their turn came.
  var refused: [CommitID: [Diagnostic]] = [:]
  /// The refused commits that the run has reported.
  var reported: Set<CommitID> = []

  init(
    _ options: RolloutOptions, _ memory: GateMemory, for run: ReconcileOptions,
    from actual: ActualState
  ) {
    self.options = options
    self.memory =
      memory.flags == run.validationFlags ? memory : GateMemory(flags: run.validationFlags)
    isFirstSync = actual.head == nil
    // Another reconciler may have worked in between.
    if run.looksForDrift { self.memory.unrefused = [] }
  }

  /// The rollout that runs or has passed.
  var rollout: RolloutRecord? { current.content?.phase == .failed ? nil : current.content }

  /// The unanswered decision, unless it is an approval, which the monitor answers.
  var request: RolloutDecision? {
    decision.content.flatMap { $0.answer == nil && $0.action != .approve ? $0 : nil }
  }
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
