import Compiler
import RecordModel

/// Follows a branch as a reconciler would, without writing anything.
final class BacklogSimulation {
  enum FreezeRule {
    case ignored
    case enforced
    /// The same, unless this machine lacks the freeze's time zone. The reconciler reports one that it lacks itself.
    case predicted
    /// The current freeze holds the commits that were made during it. Earlier ones may have been live before.
    case sinceItsStart
  }

  /// The live files, and the decisions that are in force.
  var baseline: Baseline
  var freezes: FreezeRule = .ignored
  /// Returns the rollout settings, given those of the live commit.
  var staging: (RolloutSettings?) -> RolloutSettings? = { _ in nil }
  /// The last backlog that was read, and the reason why it waits.
  private(set) var backlog: Backlog
  private(set) var waitReason: WaitReason = .upToDate
  /// The commits that have left the backlog, oldest first.
  private(set) var passed: [WaitingCommit] = []
  private(set) var revisions: [PendingRevision] = []
  /// The rollbacks that have gone first.
  private(set) var rollbacks: [IsolatedRevert] = []
  private(set) var files: LiveFiles
  private var history: LiveHistory
  private var waiting: [CommitID] = []
  private var passesRollouts: Bool = false
  private let reader: BacklogReader

  var recorded: RecordedRefusals { reader.recorded }

  /// - Parameter validator: nil to skip the checks that need a store.
  init(
    _ inputs: RunInputs, after files: LiveFiles, history: LiveHistory? = nil,
    validator: StoreValidator? = nil
  ) {
    baseline = Baseline(files: files)
    backlog = Backlog(baseline: baseline)
    self.files = files
    self.history = history ?? LiveHistory(assuming: files)
    reader = BacklogReader(inputs, cache: BacklogCache(), validator: validator)
    reader.reviews.role = .simulation
  }

  /// Lets a commit wait for the Git provider's answer, instead of the caller.
  func askInBackground() { reader.reviews.role = .catchUp }

  /// Returns true if a commit is neither live nor has gone first.
  func isWaiting(_ commit: CommitID) -> Bool {
    waiting.contains(commit) && !files.reverts.contains(commit)
  }

  /// Removes the waiting commits, so that they can be received again.
  func takeWaitingCommits() -> [CommitID] { exchange(&waiting, with: []) }

  /// Stages commits as the reconciler does, and assumes that each rollout passes.
  ///
  /// - Parameter own: the reconciler's own settings; nil for those of the live commit.
  func passRollouts(under own: RolloutSettings?) {
    staging = { own ?? $0 }
    passesRollouts = true
    // As in a plan, a prefix without keys has no consumers.
    reader.presumedFollowers = []
  }

  /// Receives commits one at a time, as if the reconciler had kept up with them.
  func follow(_ commits: some Sequence<CommitID>) async throws {
    for commit in commits { try await receive([commit]) }
  }

  /// Does the same for commits that an earlier release may have applied, so that no `Mistake` refuses them.
  func replay(_ commits: some Sequence<CommitID>) async throws {
    baseline.presumedLiveCount = .max
    defer { baseline.presumedLiveCount = 0 }
    try await follow(commits)
  }

  /// Replays commits up to one that is known to have been live. Their reviews are not checked again.
  func replayRecorded(_ commits: some Sequence<CommitID>) async throws {
    let reviews: Reviews = exchange(&reader.inputs.reviews, with: .presumed)
    defer { reader.inputs.reviews = reviews }
    try await replay(commits)
  }

  /// Adds commits to the branch, and takes all steps that need neither a canary nor an operator.
  func receive(_ commits: [CommitID]) async throws {
    waiting += commits
    while true {
      try Task.checkCancellation()
      try await readBacklog()
      switch backlog.next() {
      case .apply(let due), .promote(let due):
        apply(due)
      case .rollout(.start(let due)) where passesRollouts: apply([due[0]])
      case .rollBackFirst(let revert):
        rollbacks.append(revert)
        advance(to: revert.files)
      case .refuse(let revision, let error): reader.refuse(revision, for: [error], given: [])
      case .ask(let question): try await reader.ask(question)
      case .rollout(.supersede(let commits, _)):
        for commit in commits {
          baseline.rejections[commit] = RejectionRecord(
            by: "configsync", reason: RejectionRecord.supersession, time: "")
        }
      case .rollout:
        waitReason = .rollout
        return
      case .wait(let reason):
        waitReason = reason
        return
      case .restore, .endRestore, .cancelOverride, .setHeld:
        preconditionFailure("a simulation has no suspension record")
      }
    }
  }

  /// Makes some files the live ones.
  func advance(to next: LiveFiles) {
    if let index: Int = waiting.firstIndex(of: next.commit) {
      let leaving = Set(waiting[...index])
      passed += backlog.commits.filter { leaving.contains($0.id) }
      waiting.removeFirst(index + 1)
    }
    if next != files { history.add(next) }
    files = next
  }

  private func apply(_ due: [PendingRevision]) {
    revisions += due
    for revision in due { advance(to: LiveFiles(revision.target.commit)) }
  }

  private func readBacklog() async throws {
    let rules: Settings = try await reader.rules(after: files, for: waiting.first) ?? Settings()
    baseline.files = files
    baseline.skipsOverwritten = rules.skipsOverwritten
    baseline.staging = staging(rules.rollout)
    baseline.freeze = nil
    if freezes != .ignored, let next: CommitID = waiting.last,
      let freeze = freezes == .predicted
        ? try? reader.inputs.freeze(under: rules) : try reader.inputs.freeze(under: rules),
      try await reader.inputs.source.facts(of: next).isNewer(
        than: timestamp(secondsSince1970: freeze.start - 1)) || freezes != .sinceItsStart
    {
      baseline.freeze = freeze
    }
    reader.takeAnswers()
    backlog = try await reader.read(waiting[...], after: baseline, history: history)
  }
}

extension BacklogSimulation {
  /// Returns the files that are live once a reconciler has followed a branch up to `inputs.tip`; nil if none of the
  /// last commits compiles. Git knows nothing of rejections and rollouts.
  ///
  /// - Parameters:
  ///   - next: the files of the commit that follows. If it adds configsync.yaml, nothing is live.
  ///   - depths: the numbers of commits to follow. The oldest one that compiles counts as live.
  ///   - prepare: gets each simulation before it starts.
  ///   - hasParents: returns false for the first commit of a shallow clone.
  static func liveFiles(
    by inputs: RunInputs, before next: SourceTree? = nil, depths: [Int],
    preparing prepare: (BacklogSimulation) -> Void,
    hasParents: (CommitFacts) async throws -> Bool
  ) async throws -> LiveFiles? {
    var live: LiveFiles?
    // Following from a refused commit can refuse the fix, so a longer run has to confirm it.
    for depth in depths where live != LiveFiles(inputs.tip) {
      var commits: [CommitID] = [inputs.tip]
      while commits.count < depth, case let facts = try await inputs.source.facts(of: commits[0]),
        let parent: CommitID = facts.parents.first, try await hasParents(facts)
      {
        commits.insert(parent, at: 0)
      }
      commits = try await inputs.source.sinceAdoption(commits)
      let hasSettings: Bool = try await inputs.source.tree(of: commits[0]).hasSettings
      if !hasSettings, next?.hasSettings == true { return nil }
      live = nil
      // Without settings there are no rules, so the latest commit that compiles is live.
      for index in hasSettings ? Array(commits.indices) : commits.indices.reversed()
      where try await inputs.files.compile(inputs.source.tree(of: commits[index])).keySpace != nil {
        let simulation = BacklogSimulation(inputs, after: LiveFiles(commits[index]))
        prepare(simulation)
        if hasSettings { try await simulation.replay(commits[(index + 1)...]) }
        live = simulation.files
        break
      }
      if commits.count < depth { break }
    }
    return live
  }
}
