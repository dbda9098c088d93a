import Compiler
import RecordModel

/// The commits that wait on a source's branch, and the decision about what goes live next.
///
/// It is not stored. Each run derives it from the branch and the rejections, so it survives restarts, and all
/// reconcilers decide alike. The rules are in
/// Documentation/decisions/reconciler.md#a-rollback-goes-first.
struct Backlog {
  let baseline: Baseline
  /// The state of the live files.
  var live = PublishedState(.empty, Settings())
  /// The values that the store has. They differ from `live` where an operator has overridden one.
  var stored: KeySpace = .empty
  /// Oldest first.
  var commits: [WaitingCommit] = []
  /// False if the branch has further commits that were not examined.
  var isComplete: Bool = true
  var staging: Staging?
  var holds = HoldList()
  var rollout = RolloutSituation()
  var reviews: ReviewSituation = .init()

  func next() -> Step {
    if let catchUp: CatchUp = baseline.restoring {
      if baseline.mode == .rolledBack, baseline.isHeld { return .setHeld(false) }
      return catchUp.files == baseline.files && baseline.mode != .overridden
        ? .endRestore : .restore(catchUp)
    }
    if let action: RolloutAction = closingAction { return .rollout(action) }
    if baseline.mode == .suspended { return .wait(.suspended) }
    let revisions: [PendingRevision] = revisions()
    for revision in revisions where !revision.passesAtOnce {
      if let error: Diagnostic = revision.exposure { return .refuse(revision, error) }
    }
    let isReady: Bool =
      revisions.first.map {
        rollout.hasPassed
          ? !isRolloutBeingReverted : $0.passesAtOnce && reviews.phase != .awaitingVerdict
      } == true
    let rollback: Step? = firstRollback
    if !isReady, let rollback { return rollback }
    if rollback == nil, let question = reviews.question { return .ask(question) }
    // Without a live commit, each later one would be compared with its parent, and so pass for reviewed.
    if baseline.files == nil, let wait: ReviewWait = reviews.wait { return .wait(.review(wait)) }
    if baseline.hasOutage { return .wait(.outage) }
    if let freeze: Freeze = baseline.freeze { return .wait(.frozen(freeze)) }
    if !isReady, let step = stepAwaitingAnswers(before: revisions) { return step }
    if baseline.mayEndRestore, holds.all.isEmpty, commits.allSatisfy(\.wasNeverLive) {
      return .endRestore
    }
    if baseline.mode == .overridden, revisions.isEmpty { return .cancelOverride }
    if baseline.mode == .rolledBack, baseline.isHeld != revisions.isEmpty {
      return .setHeld(revisions.isEmpty)
    }
    if let rewrite = rollout.rewrite {
      return .rollout(.transferRejection(of: rewrite.aborted, to: rewrite.heir))
    }
    if staging != nil, let step: Step = rolloutStep(for: revisions) { return step }
    return revisions.isEmpty ? .wait(waitReason) : .apply(applicable(of: revisions))
  }

  /// Returns the place of a commit on the branch; nil if it is not there, or was not examined.
  func position(of commit: CommitID) -> Int? {
    commits.firstIndex { $0.id == commit && $0.isExamined }
  }

  /// Returns the first revision, and those after it whose way it can't change.
  private func applicable(of revisions: [PendingRevision]) -> [PendingRevision] {
    let count: Int = zip(revisions, revisions.dropFirst()).prefix {
      !$0.endsBatch && $1.folders.isEmpty
    }.count
    // The last revisions of an incomplete backlog may be taken back by commits that it lacks.
    return Array(revisions.prefix(1 + (isComplete ? count : count / 2)))
  }

  private var firstRollback: Step? {
    commits.lazy.compactMap(\.rollback).first.map(Step.rollBackFirst)
  }

  /// The reason why no commit can go live, if nothing but the commits themselves is in the way.
  private var waitReason: WaitReason {
    if baseline.mode == .rolledBack { return .emergencyHold }
    if let wait: ReviewWait = reviews.wait { return .review(wait) }
    if let files: LiveFiles = baseline.files, files.isAhead, commits.last?.includesRollbacks != true
    {
      return .missingRollback(revert: files.reverts.last)
    }
    guard let last: WaitingCommit = commits.last else { return .upToDate }
    return holds.all.first.flatMap { last.revision == nil ? .held(by: $0.commit) : nil } ?? .refused
  }
}
