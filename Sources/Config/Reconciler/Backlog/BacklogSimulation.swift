import Compiler
import RecordModel

/// Follows a branch as a reconciler would, without a store.
final class BacklogSimulation {
  /// The live files, and the decisions that are in force.
  var baseline: Baseline
  /// True to go on during a freeze.
  var ignoresFreezes: Bool = true
  /// Returns the rollout settings, given those of the live commit.
  var staging: (RolloutSettings?) -> RolloutSettings? = { _ in nil }
  /// The last backlog that was read.
  private(set) var backlog: Backlog
  /// The rollbacks that have gone first.
  private(set) var rollbacks: [IsolatedRevert] = []
  private var history: LiveHistory
  private var waiting: ArraySlice<CommitID> = []
  private let reader: BacklogReader

  init(_ inputs: RunInputs, after files: LiveFiles, history: LiveHistory) {
    baseline = Baseline(files: files)
    backlog = Backlog(baseline: baseline)
    self.history = history
    reader = BacklogReader(inputs, cache: BacklogCache(), validator: nil)
  }

  /// Adds commits to the branch, and takes all steps that need neither a canary nor an operator.
  @discardableResult
  func receive(_ commits: [CommitID]) async throws -> WaitReason {
    waiting += commits
    while true {
      let rules: Settings? = try await reader.rules(after: baseline.files, for: waiting.first)
      baseline.policy = rules?.rollbacks ?? .checked
      baseline.staging = staging(rules?.rollout)
      baseline.freeze =
        ignoresFreezes || waiting.isEmpty
        ? nil : try reader.inputs.clock.freeze(by: rules?.freezes ?? [])
      backlog = try await reader.read(waiting, after: baseline, history: history)
      switch backlog.next() {
      case .apply(let revisions), .promote(let revisions):
        for revision in revisions {
          let commit: CommitID = revision.target.commit
          waiting = waiting.drop { $0 != commit }.dropFirst()
          baseline.files = LiveFiles(commit)
          history.add(commit)
        }
      case .rollBackFirst(let revert):
        baseline.files = revert.files
        rollbacks.append(revert)
      case .refuse(let revision, let error): reader.refuse(revision, for: [error], given: [])
      case .rollout(.supersede(let commits, _)):
        for commit in commits {
          baseline.rejections[commit] = RejectionRecord(
            by: "configsync", reason: RejectionRecord.supersession, time: "")
        }
      case .rollout: return .rollout
      case .reapplyHead, .setHeld: preconditionFailure("a simulation has no suspension record")
      case .wait(let reason): return reason
      }
    }
  }
}
