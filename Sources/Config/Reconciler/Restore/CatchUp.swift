import Compiler
import RecordModel

/// The files that were live before the store was restored or lost.
struct CatchUp {
  var files: LiveFiles
  /// The commits between the store's head and those files, as far as they were validated.
  var commits: [WaitingCommit] = []
  /// True if a reconciler saw those files live, or earlier ones from which they need no rollout.
  var isRemembered: Bool = false
  /// True if consumers may have had later values.
  var mayLag: Bool = false
  /// The last later commit that may have been live, although it can't be validated now.
  var undecided: CommitID?
}

/// Derives a `CatchUp` from what a reconciler remembers, or else from Git.
struct CatchUpSearch {
  let inputs: RunInputs
  let validator: StoreValidator

  private var actual: ActualState { validator.store.actual }

  /// Returns the first revision of an empty store, which may replace one that has refused a change.
  func forEmptyStore() async throws -> CatchUp {
    let latest = CatchUp(files: LiveFiles(inputs.tip))
    let tree: SourceTree = try await inputs.source.tree(of: inputs.tip)
    let settings: Settings? = inputs.files.settings(in: tree)
    // Otherwise the latest commit is live whatever came before it.
    guard !inputs.options.lacksHistory,
      try settings?.looksBack != false || inputs.freeze(under: settings) != nil
        || compileValues(tree, cache: inputs.cache).keySpace == nil,
      let files: LiveFiles = try await liveFiles(after: ReconcileOptions.firstSyncCommits),
      try await inputs.source.tree(of: files.commit).file(at: Settings.fileName) != nil
    else { return latest }
    return CatchUp(files: files)
  }

  /// Checks the reviews of a history before it is replayed.
  func confirmReviews(ofLast count: Int) async throws {
    let tree: SourceTree = try await inputs.source.tree(of: inputs.tip)
    guard readSettings(tree)?.accounts.isEmpty == false else { return }
    _ = try await liveFiles(after: count)
  }

  /// Follows the last commits of the branch.
  ///
  /// - Throws: `ReconcileError.unconfirmed` if a review can't be confirmed. It may have held when the commit
  ///   was new, so the files before that commit may be outdated. `uncompiled` if the provider fails.
  private func liveFiles(after count: Int) async throws -> LiveFiles? {
    var simulation: BacklogSimulation?
    let files: LiveFiles? = try await BacklogSimulation.liveFiles(
      by: inputs, depths: [count],
      preparing: {
        $0.freezes = inputs.options.freezeOverride == nil ? .sinceItsStart : .ignored
        simulation = $0
      },
      hasParents: { try await inputs.source.holds($0.parents[0]) })
    switch simulation?.backlog.reviews.wait {
    case .unconfirmed(let message)?: throw ReconcileError.unconfirmed(message)
    case let wait?:
      throw ReconcileError.uncompiled(wait.message ?? "the Git provider has not answered")
    case nil: return files
    }
  }

  /// Returns the first revision of a rebuilt store.
  ///
  /// - Parameter isCurrent: false if another reconciler may have applied later commits.
  func forEmptyStore(remembering files: LiveFiles, isCurrent: Bool) async throws -> CatchUp {
    guard !isCurrent else { return CatchUp(files: files, isRemembered: true) }
    var history = LiveHistory(assuming: files)
    history.origin = .reconciler
    let simulation = BacklogSimulation(inputs, after: files, history: history, validator: validator)
    try await followCautiously(
      inputs.source.commits(after: files.commit, to: inputs.tip) ?? [], in: simulation)
    return CatchUp(
      files: simulation.files, isRemembered: true,
      mayLag: !simulation.backlog.commits.allSatisfy(\.wasNeverLive))
  }

  /// Returns the files that a restored store must return to.
  ///
  /// - Parameter rejections: those that the simulation obeys.
  func afterRestore(
    of live: LiveFiles, losing commits: [CommitID], rejections: [CommitID: RejectionRecord]
  ) async throws -> CatchUp {
    let simulation = BacklogSimulation(
      inputs, after: live, history: validator.store.history, validator: validator)
    simulation.askInBackground()
    simulation.baseline.rejections = rejections
    var isRemembered: Bool = false
    if let known: LiveFiles = actual.suspension?.lastLive?.files,
      let count: Int = ([live.commit] + commits).firstIndex(of: known.commit),
      ([known.commit] + known.reverts).allSatisfy({ rejections[$0] == nil }),
      try await inputs.files.tree(of: known) != nil
    {
      isRemembered = true
      try await simulation.replayRecorded(commits.prefix(count))
      simulation.advance(to: known)
      try await followCautiously(Array(commits.dropFirst(count)), in: simulation)
    } else {
      simulation.freezes = inputs.options.freezeOverride == nil ? .sinceItsStart : .ignored
      try await simulation.replay(commits)
    }
    return CatchUp(
      files: simulation.files, commits: simulation.passed, isRemembered: isRemembered,
      undecided: isRemembered
        ? nil : simulation.backlog.commits.last(where: \.mayHaveBeenValid)?.id)
  }

  /// Follows commits as long as they need neither a rollout nor the end of a freeze.
  private func followCautiously(_ commits: [CommitID], in simulation: BacklogSimulation)
    async throws
  {
    simulation.baseline.rejections = actual.rejections
    simulation.freezes = .enforced
    simulation.staging = { inputs.rollout.settings ?? $0 }
    try await simulation.follow(commits)
  }
}
