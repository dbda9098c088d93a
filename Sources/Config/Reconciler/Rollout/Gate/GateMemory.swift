import Compiler
import RecordModel
import Records

/// The results that the gate keeps from run to run, so that a poll compiles no waiting commit again.
struct GateMemory: Sendable {
  /// A commit, and the commit that it was validated against.
  struct Pair: Hashable, Sendable {
    var commit: CommitID
    var base: CommitID
  }

  /// The result of validating a waiting commit. The commit is validated again before it is staged or applied.
  enum Examination: Sendable {
    case valid(RolloutQueue.Proposal)
    case invalid([Diagnostic], premises: [RefusalPremise])
    /// The commit is rejected, so it was only compiled. The state is nil if that failed.
    case compiled(PublishedState?)
  }

  /// An applied commit, as far as the search for a way back needs it.
  struct Application: Sendable {
    var commit: CommitID
    var revision: Int64
    /// The time in the format of RFC 3339; nil if it was not recorded.
    var time: String?
    var keys: ChangedKeys
    var isWayBack: Bool
    /// True if its message says that it is a rollback.
    var isRollback: Bool
  }

  /// The `rollout` block of a commit.
  var declared: (commit: CommitID, settings: RolloutSettings?)?
  /// The options under which `examinations` were made.
  var flags: [Bool] = []
  var examinations: [Pair: Examination] = [:]
  /// The latest applied commits, latest first: those within the window, and one more.
  var history: [Application] = []
  /// The `revertWindowSeconds` for which `history` was read.
  var historyWindow: Int = 0
  /// The states of applied commits; nil for one that can't be compiled.
  var states: [CommitID: PublishedState?] = [:]
  /// The uptime from which the candidate's external secrets are compared again.
  var nextSecretCheck: Duration = .zero
  /// The waiting commits that are known to have no refusal record.
  var unrefused: Set<CommitID> = []

  /// Returns the part that a run with some options can rely on.
  func valid(for options: ReconcileOptions) -> GateMemory {
    var memory: GateMemory =
      flags == options.validationFlags ? self : GateMemory(flags: options.validationFlags)
    // Another reconciler may have worked in between.
    if options.looksForDrift { memory.unrefused = [] }
    return memory
  }

  mutating func remember(_ state: PublishedState?, of commit: CommitID) {
    if states.count >= QueueLimits.historyStates { states = [:] }
    states.updateValue(state, forKey: commit)
  }
}
