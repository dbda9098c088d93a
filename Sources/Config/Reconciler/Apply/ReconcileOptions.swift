import Compiler
public import RecordModel

/// The commits that the first sync of a source applies.
public enum HistoryMode: Hashable, Sendable {
  /// The newest commit alone, as one revision.
  case head
  /// Every commit of the branch, each as one revision.
  case full
  /// The named commit and every later one.
  case since(String)
}

/// The reaction to a key of the source that another client has changed.
public enum DriftMode: String, Hashable, Sendable, CaseIterable {
  /// The reconciler restores the key.
  case correct
  /// The reconciler reports the key and leaves it as it is.
  case report
}

public struct ReconcileOptions: Hashable, Sendable {
  /// Commits that a first sync with `HistoryMode.head` reads if signatures are not required: the
  /// newest one, and those searched for an earlier one that compiles.
  public static let firstSyncCommits = 1 + CommitJudge.historySearch

  /// The source's name in the store; nil for the one in configsync.yaml.
  public var name: String?
  public var history = HistoryMode.head
  /// Nil if none was given. A run then applies the whole repository, and a plan uses the source's record.
  package var scope: SourceScope?
  /// True if nobody has named the branch, so that a source must stay on the one that it follows.
  package var keepsBranch: Bool = false
  /// Accepts a branch that was rewritten.
  public var acceptsRewrite = false
  /// Accepts a rewritten branch even if the source no longer has the commit that the store holds.
  /// Then the settings of that commit no longer limit the new ones.
  public var acceptsLostHead = false
  /// True for a developer's checkout: a commit that doesn't follow the live one is compared with its own parent,
  /// freezes don't apply, and only a commit that a running instance would see is staged.
  package var followsCheckout: Bool = false
  /// The operator who applies commits during a freeze, and the reason; recorded with each of these
  /// commits.
  public var freezeOverride: CommitRecord.Override?
  /// The operator who applies commits without a check of their reviews, and the reason; recorded with each commit.
  package var reviewOverride: CommitRecord.Override?
  /// The store's decision about old reviews. A run sets it.
  var reviewDecision: ReviewDecision?
  /// Requires signatures even if the repository does not.
  public var requiresSignatures = false
  public var drift = DriftMode.correct
  /// The error of the last fetch, if the run works with commits that were fetched before.
  public var staleness: String?
  /// Compares all keys with the commit that the store holds, even if there is no new commit.
  public var looksForDrift = true
  /// Compiles the next commit on another thread while one is written. The result is the same.
  package var compilesAhead: Bool = false
  /// The revision that the store's head must have; nil for any.
  var expectedHeadRevision: Int64?
  /// The revisions that the source's keys had when the plan was made that is applied now. If one of
  /// them differs, the plan is stale. Nil if no saved plan is applied.
  var expectedItems: [ConfigPath: Int64]?
  /// The revision that the permissions had when that plan was made; nil if no saved plan is applied.
  var expectedAccess: UInt64?
  /// Goes on during a suspension or freeze, so that a plan shows the waiting changes.
  var plansAhead = false
  /// True in a plan without a store, which has no records of the commits before the live one.
  var lacksHistory: Bool = false
  /// True for a turn of a loop. An error that stops a source which the store does not have yet is
  /// recorded, since nobody may read the loop's own messages. If the branch lacks the commit that the
  /// store holds, no error is recorded: the source may only be behind, and the loop fetches it again.
  var isRepeated = false
  /// The commit of the store that the branch lacks even after another fetch: the error is recorded
  /// then.
  var confirmedHead: CommitID?
  /// Accepts a signature that can't be checked because no keys are trusted, as in a plan.
  package var takesUnchecked = false
  /// The people who count as approvers of some commits, because a prediction assumes that one of them merges.
  package var presumedApprovers: [CommitID: [String]] = [:]
  /// The commits that a pull request's trailers name. A prediction takes them to lack their reviews.
  package var unreviewed: Set<CommitID> = []
  /// The real store's facts, for a prediction that runs without that store.
  package var storedFacts: SourceFacts?

  public init(
    name: String? = nil, history: HistoryMode = .head, acceptsRewrite: Bool = false,
    requiresSignatures: Bool = false, drift: DriftMode = .correct
  ) {
    self.name = name
    self.history = history
    self.acceptsRewrite = acceptsRewrite
    self.requiresSignatures = requiresSignatures
    self.drift = drift
  }
}

/// The result of one commit.
public enum CommitResult: Sendable {
  case applied(revision: Int64, Plan)
  /// The commit is invalid or was rejected; the store keeps the last valid one.
  case refused([Diagnostic], isUnrelated: Bool = false)
}

/// The durations of the parts of a run.
public struct ReconcileTimings: Hashable, Sendable {
  /// Time to fetch new commits.
  public var fetch = Duration.zero
  /// Time to compile and judge commits.
  public var compile = Duration.zero
  /// Time from the verdicts until the store had the commits.
  public var commit = Duration.zero

  public init() {}
}

/// The result of one run.
public struct ReconcileReport: Sendable {
  public var source: String
  public var applied = 0
  public var refused = 0
  /// The commit that the store holds after the run.
  public var head: CommitID?
  /// The newest commit of the source.
  public var tip: CommitID
  /// The error of the last fetch, if the run worked with commits that were fetched before.
  public var staleness: String?
  /// The prefix of the source's keys.
  public var prefix: ConfigPath
  /// The revisions at which the run applied commits or restored keys.
  public var revisions: [Int64] = []
  /// Findings of the newest commit; nil if this run did not refuse it.
  public var tipFindings: [Diagnostic]?
  /// The freeze that holds back commits and corrections.
  public var freeze: Freeze?
  public var suspension: SuspensionRecord?
  /// Keys that other clients had changed; empty unless `lookedForDrift`.
  public var drift = DriftReport()
  public var lookedForDrift = false
  /// The reason why secrets of the store's commit could not be compared with the store; nil if all were.
  public var secretProblem: String?
  /// The prefix of the type marks that the reconciler may not read or write; nil if it may.
  public var deniedMarks: String?
  public var timings = ReconcileTimings()
  /// The current or failed rollout, as the run left it; nil if there is none.
  package var rollout: RolloutRecord?
  /// The rollouts that a plan's commits would go through, in order.
  var plannedRollouts: [PlannedRollout] = []
  /// The keys that a plan changes without a rollout, although the source has rollout settings.
  var unstagedKeys: Set<ConfigPath> = []
  /// The reviews that a plan presumes.
  var reviewNeeds: [ReviewNeed] = []
  /// False if all commits of a plan are rollbacks that pass a freeze.
  var hasOrdinaryCommits: Bool = false
  /// The files that were live before the run, and those that are live after it.
  var initialFiles: LiveFiles?
  package var files: LiveFiles?
  package var waitReason: WaitReason = .upToDate
  /// Nil unless a commit waits for the verdict on its reviews.
  var reviewWait: ReviewWait?
  /// The time after which the Git provider has to be asked again; nil if no verdict depends on it.
  var reviewPause: Duration?
  /// See `StateRecord.obstacle`.
  var obstacle: String?

  /// True if the source has a filter, and no waiting commit concerns it.
  var hasOnlyUnrelatedCommits: Bool = false
  /// The latest waiting commit that concerns the source; nil unless the source is held.
  var latestConcerning: CommitID?

  /// True if the Git provider's answers are about to cause another run.
  package var awaitsAnswers: Bool { waitReason == .review(.answers) }

  /// True if a freeze is all that holds the source, and it holds no commit that concerns it.
  package var isFreezeIdle: Bool {
    state.kind == .frozen && hasOnlyUnrelatedCommits && obstacle == nil && staleness == nil
      && secretProblem == nil && drift.openMessage == nil
  }

  /// True if the changes of the latest commit are live, even if earlier commits still wait.
  package var isTipLive: Bool {
    files?.isAhead == true ? files?.rollbacks.last?.commit == tip : head == tip
  }
}

extension ReconcileOptions {
  /// Compares the revisions of the keys with `expectedItems`.
  ///
  /// - Throws: `ReconcileError.stale` if a key has changed since the plan was made.
  func checkItems(_ actual: ActualState) throws(ReconcileError) {
    guard let expectedItems else { return }
    let isSame = actual.items.allSatisfy { expectedItems[$0.key] == $0.value.modRevision }
    let isThere = expectedItems.keys.allSatisfy { path in
      actual.items[path] != nil
        || !actual.prefixes.contains { path == $0 || path.isInside($0) }
    }
    guard isSame, isThere else { throw .stale("keys have changed since it was created") }
  }
}
