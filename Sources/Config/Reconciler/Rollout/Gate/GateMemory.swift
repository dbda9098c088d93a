import Compiler
import RecordModel

/// The results that the gate keeps from run to run, so that a poll compiles no waiting commit again.
///
/// One run at a time takes it out of `ReconcilerMemory`, so nothing else guards its state.
final class GateMemory: @unchecked Sendable {
  /// A commit, and the commit that it was validated against.
  struct Pair: Hashable, Sendable {
    var commit: CommitID
    var base: CommitID
  }

  /// The result of validating a waiting commit. The commit is validated again before it is staged or applied.
  enum Examination: Sendable {
    case valid(RolloutQueue.Proposal)
    case invalid([Diagnostic], premises: [RefusalPremise], revertKeys: KeySpace? = nil)
    /// The commit is rejected, so it was only compiled. The state is nil if that failed.
    case compiled(PublishedState?)
  }

  /// The `rollout` block of a commit.
  var declared: (commit: CommitID, settings: RolloutSettings?)?
  /// The options under which `examinations` were made.
  var flags: [Bool] = []
  var examinations: [Pair: Examination] = [:]
  /// The live rollbacks under which `examinations` were made.
  private var rollbacks: [LiveFiles.Rollback] = []
  var claims: [CommitID: [RevertClaim]] = [:]
  /// The commits whose claims the values don't confirm, each with the files that were live then.
  var unconfirmed: [CommitID: LiveFiles] = [:]
  /// The states of applied commits; nil for one that can't be compiled.
  var states: [LiveFiles: PublishedState?] = [:]
  /// The uptime from which the candidate's external secrets are compared again.
  var nextSecretCheck: Duration = .zero
  /// The waiting commits that are known to have no refusal record.
  var unrefused: Set<CommitID> = []

  /// Returns the part that a run with some options can rely on.
  func valid(for options: ReconcileOptions) -> GateMemory {
    let memory: GateMemory = flags == options.validationFlags ? self : GateMemory()
    memory.flags = options.validationFlags
    // Another reconciler may have worked in between.
    if options.looksForDrift { memory.unrefused = [] }
    return memory
  }

  /// Discards the examinations that were made under other rollbacks.
  func enter(_ files: LiveFiles) {
    if rollbacks != files.rollbacks { examinations = [:] }
    rollbacks = files.rollbacks
  }

  func remember(_ state: PublishedState?, of files: LiveFiles) {
    if states.count >= QueueLimits.historyStates { states = [:] }
    states.updateValue(state, forKey: files)
  }
}
