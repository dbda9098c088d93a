public import Compiler
public import RecordModel

/// Judges commits without a store, as the reconciler would: a valid commit counts as applied before
/// the next one is judged.
public struct CommitReview: Sendable {
  public enum Failure: Error, Hashable, CustomStringConvertible {
    case nothingNew(tip: CommitID, base: CommitID)

    public var description: String {
      switch self {
      case .nothingNew(let tip, let base):
        "\(tip.short) is already part of \(base.short): there are no new commits"
      }
    }
  }

  /// The numbers of commits that `liveCommit` replays. The oldest one that compiles counts as live.
  private static let replayDepths: [Int] = [20, 100]
  package static let thoroughDepths: [Int] = [80, 100]

  private let source: any ConfigSource
  private let cache: CompileCache
  private let cut: Set<CommitID>
  /// True if the reconciler requires signatures, whatever the repository says.
  package var requiresSignatures: Bool = false
  /// The commits that the reconciler skips, if the store is known.
  package var rejections: [CommitID: RejectionRecord] = [:]

  /// - Parameter cut: commits whose parents the source lacks, as in a shallow clone.
  public init(of source: some ConfigSource, cache: CompileCache, cut: Set<CommitID> = []) {
    self.source = source
    self.cache = cache
    self.cut = cut
  }

  /// Judges a commit.
  ///
  /// - Parameter base: the commit that the store holds. All commits after it are judged in order.
  ///   If it is nil, the newest earlier commit that compiles takes its place. That commit may have
  ///   been refused for another reason, such as its owners.
  /// - Returns: the result for `tip`. Its key space is nil if the reconciler would refuse the commit.
  /// - Throws: `Failure`; `ReconcileError.uncompiled` if it can't be found out whether the commit is
  ///   valid.
  public func judge(_ tip: CommitID, after base: CommitID?) async throws -> Compilation {
    guard let base else {
      let head: CommitID? = try await lastValid(before: tip)
      return try await verdict(on: tip, after: head, LiveHistory(assumingAncestorsOf: head))
    }
    let (compilation, judge, live) = try await replay(
      to: tip, after: base, LiveHistory(assumingAncestorsOf: base))
    guard compilation.keySpace == nil else { return compilation }
    // A check must not block a revert that would pass the refused commits before it.
    let facts: CommitFacts = try await source.facts(of: tip)
    guard
      let claim: RevertClaim = try await RevertClaim.all(in: facts, after: live, of: source).first,
      claim.facts == facts, claim.parent != live,
      try await judge.ruling(on: facts, after: live)?.rollbacks == .always,
      let revert: IsolatedRevert = try await judge.isolate(
        claim, on: judge.rolledBackFiles(of: live, before: source.facts(of: claim.parent))),
      revert.keys != nil
    else { return compilation }
    return revert.verdict.compilation
  }

  /// The way in which a commit would go live.
  package struct Forecast: Sendable {
    /// The reasons why it would wait, in the order in which the reconciler meets them.
    package var waits: [WaitReason] = []
    /// True if it is a rollback that publishes none of the commits that wait before it.
    package var isIsolated: Bool = false
    /// The diagnostics if it would be refused; otherwise nil.
    package var errors: [Diagnostic]?
  }

  /// Predicts what the reconciler does with the commit at the tip of its branch.
  ///
  /// - Parameter staging: returns the rollout settings, given those of the live commit.
  package func forecast(
    of tip: CommitID, after files: LiveFiles, history: LiveHistory, clock: ReconcilerClock,
    staging: @escaping (RolloutSettings?) -> RolloutSettings?
  ) async throws -> Forecast {
    var options = ReconcileOptions(requiresSignatures: requiresSignatures)
    options.takesUnchecked = true
    let simulation = BacklogSimulation(
      RunInputs(source: source, cache: cache, clock: clock, options: options, tip: tip),
      after: files, history: history)
    simulation.baseline.rejections = rejections
    simulation.staging = staging
    simulation.ignoresFreezes = false
    var forecast = Forecast()
    var reason: WaitReason = try await simulation.receive(newCommits(after: files.commit, to: tip))
    if simulation.rollbacks.contains(where: { $0.claim.facts.commit == tip }) {
      return Forecast(isIsolated: true)
    }
    if simulation.baseline.policy == .always,
      let own: WaitingCommit = simulation.backlog.commits.last
    {
      forecast.isIsolated = own.isRollback || own.denial != nil
    }
    if case .frozen = reason {
      forecast.waits.append(reason)
      simulation.ignoresFreezes = true
      reason = try await simulation.receive([])
    }
    guard simulation.baseline.files?.reverts.contains(tip) == false,
      let commit: WaitingCommit = simulation.backlog.commits.last
    else { return forecast }
    if commit.errors?.first?.code == .rolloutHeld, let hold = simulation.backlog.holds.all.first {
      forecast.waits.append(.failedRollout(hold.commit))
    } else {
      forecast.waits.append(reason)
      forecast.errors = commit.errors
    }
    return forecast
  }

  /// Makes a revert's change to the live files, and validates the result.
  ///
  /// - Returns: nil unless the commit says that it is a revert, and its values confirm that.
  package func rollback(in commit: CommitID, on files: LiveFiles, history: LiveHistory) async throws
    -> (result: Compilation, undoing: Undoing)?
  {
    try await isolate(commit, on: files, history: history).map {
      ($0.verdict.compilation, $0.undoing)
    }
  }

  private func isolate(_ commit: CommitID, on files: LiveFiles, history: LiveHistory) async throws
    -> IsolatedRevert?
  {
    let claims: [RevertClaim] = try await RevertClaim.all(
      in: source.facts(of: commit), after: files.commit, of: source)
    guard let claim: RevertClaim = claims.first else { return nil }
    return try await makeJudge(history).isolate(claim, on: files)
  }

  /// Judges the commits up to `tip`, and returns its result and the commit that is live before it.
  private func replay(to tip: CommitID, after base: CommitID, _ history: LiveHistory) async throws
    -> (compilation: Compilation, judge: CommitJudge, live: CommitID)
  {
    let commits: [CommitID] = try await newCommits(after: base, to: tip)
    guard let last: CommitID = commits.last else { throw Failure.nothingNew(tip: tip, base: base) }
    var live: CommitID = base
    var history: LiveHistory = history
    for commit in commits.dropLast() where rejections[commit] == nil {
      guard try await verdict(on: commit, after: live, history).keySpace != nil else { continue }
      live = commit
      history.add(commit)
    }
    return (try await verdict(on: last, after: live, history), makeJudge(history), live)
  }

  /// Returns the commit that is live once a reconciler has followed a branch up to `tip`; nil if none
  /// of the last commits compiles. Rejections and rollouts are unknown without the store.
  ///
  /// - Parameter isThorough: true to look further back, for a refusal that leaves no error in the later commits.
  package func liveCommit(at tip: CommitID, isThorough: Bool = false) async throws -> CommitID? {
    var live: CommitID?
    // A replay that starts at a refused commit can refuse the fix, so a longer one has to confirm it.
    for depth in isThorough ? CommitReview.thoroughDepths : CommitReview.replayDepths
    where live != tip {
      var commits: [CommitID] = [tip]
      while commits.count < depth, !cut.contains(commits[0]),
        let parent: CommitID = try await source.facts(of: commits[0]).parents.first
      {
        commits.insert(parent, at: 0)
      }
      live = try await replay(commits)
      if commits.count < depth { break }
    }
    return live
  }

  private func replay(_ commits: [CommitID]) async throws -> CommitID? {
    var live: CommitID?
    for commit in commits {
      let tree: SourceTree = try await source.tree(of: commit)
      // Before its first configsync.yaml, a repository may not have been a source at all.
      if let known = live, try await source.tree(of: known).file(at: Settings.fileName) != nil {
        let history = LiveHistory(assumingAncestorsOf: known)
        if try await verdict(on: commit, after: known, history).keySpace != nil { live = commit }
      } else if compileValues(tree, cache: cache).keySpace != nil {
        live = commit
      }
    }
    return live
  }

  /// Returns the commits after `base`, oldest first. If the branch does not contain `base`, they are
  /// the commits that `base` does not contain.
  private func newCommits(after base: CommitID, to tip: CommitID) async throws -> [CommitID] {
    if let commits = try await source.commits(after: base, to: tip) { return commits }
    var new: [CommitID] = []
    for commit in try await source.firstParents(from: tip, until: nil) {
      if try await source.isAncestor(commit, of: base) { break }
      new.append(commit)
    }
    return new.reversed()
  }

  /// Returns the newest earlier commit that compiles; nil if there is none.
  ///
  /// - Throws: `ReconcileError.uncompiled` if a failure of this machine, or a commit that the source
  ///   lacks, leaves that undecided: older rules must not take the place of newer ones.
  private func lastValid(before tip: CommitID) async throws -> CommitID? {
    let earlier = try await source.firstParents(
      from: tip, until: nil, limit: CommitJudge.historySearch + 1)
    for commit in earlier.dropFirst() {
      let compilation = compileValues(try await source.tree(of: commit), cache: cache)
      if compilation.keySpace != nil { return commit }
      let limit = compilation.diagnostics.first { $0.code == .limitJsonnet }
      if let finding = compilation.unknown ?? limit {
        throw ReconcileError.uncompiled(
          "can't compile the previous commit \(commit.short): \(finding.message)")
      }
    }
    guard !earlier.contains(where: cut.contains) else {
      throw ReconcileError.uncompiled(
        "this shallow clone has no valid commit before \(tip.short); run 'git fetch --deepen 50'"
      )
    }
    return nil
  }

  func verdict(on commit: CommitID, after head: CommitID?, _ live: LiveHistory) async throws
    -> Compilation
  {
    try await makeJudge(live).verdict(on: source.facts(of: commit), after: head).compilation
  }

  private func makeJudge(_ live: LiveHistory) -> CommitJudge {
    CommitJudge(
      source: source, cache: cache, requiresSignatures: requiresSignatures, takesUnchecked: true,
      acceptsLostHead: false, live: live)
  }
}
