import ConfigSyncClient

/// The input and the output of a decision.
extension SinkState {
  /// The data of all objects, and the stamp that stands for it.
  struct Version: Equatable, Sendable {
    var data: [ObjectData]
    /// Nil for the data that objects had when they were adopted.
    var stamp: String?
  }

  enum Verdict: Equatable, Sendable {
    case accepted
    case rollingOut
    /// The update makes no progress, but may yet succeed.
    case stuck(String)
    /// A setting or a permission is in the way, which says nothing about a candidate.
    case blocked(String)
    case rejected(ConfigRejection)
  }

  /// The writes to make, in order, and the verdict once they have succeeded.
  struct Plan: Sendable {
    enum Purpose: String, Sendable {
      /// New data. Its writes need a dry run, and if that fails, the new state must be discarded.
      case update
      /// The rest of an interrupted update or fallback.
      case resume
      case fallback
      case repair
      /// Only the memo has changed.
      case annotations
    }

    var verdict: Verdict
    var purpose: Purpose = .resume
    var version: Version = .init(data: [])
    var memo: SinkMemo = .init()
    /// Indexes into the sink's objects and workloads.
    var objects: [Int] = []
    var workloads: [Int] = []
    /// The time at which the verdict can change without a change in the cluster.
    var wakeTime: Duration?
    var hasIncompleteWorkload: Bool = false
    /// The pods that crash again after a restart, sorted.
    var crashingPods: [String] = []

    var hasWrites: Bool { !objects.isEmpty || !workloads.isEmpty }
  }

  /// The rendered keys.
  struct Goal: Sendable {
    var data: Result<[ObjectData], ConfigRejection>
    var revision: Int64
    var isCandidate: Bool = false
    /// The revision that has `fallbackData`, if a return to it undoes no rollback and no secret.
    var wayBack: Int64?
    /// The stamp to use if the data has changed. It is random, since a hash would let the readers
    /// of a workload guess a weak secret.
    var freshStamp: String
  }

}
