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

  /// The numbers of commits that `liveFiles` follows.
  private static let replayDepths: [Int] = [20, 100]
  package static let thoroughDepths: [Int] = [80, 100]

  package var source: any ConfigSource
  private let view: SourceView
  private let cut: Set<CommitID>
  /// See `ReconcileOptions.presumedApprovers`.
  package var presumedApprovers: [CommitID: [String]] = [:]
  package var reviews: Reviews = .presumed
  /// See `ReconcileOptions.unreviewed`.
  package var unreviewed: Set<CommitID> = []

  /// - Parameter cut: commits whose parents the source lacks, as in a shallow clone.
  package init(of source: some ConfigSource, as view: SourceView, cut: Set<CommitID> = []) {
    self.source = source
    self.view = view
    self.cut = cut
  }

  package var cache: CompileCache { view.cache }
  package var facts: SourceFacts? { view.facts }
  package var clock: ReconcilerClock { view.clock }
  package var requiresSignatures: Bool { view.requiresSignatures }

  /// Judges a commit.
  ///
  /// - Parameter base: the commit that the store holds. All commits after it are judged in order.
  ///   If it is nil, the live files are derived from the earlier commits.
  /// - Returns: the result for `tip`. Its key space is nil if the reconciler would refuse the commit.
  /// - Throws: `Failure`; `ReconcileError.uncompiled` if it can't be found out whether the commit is
  ///   valid.
  public func judge(_ tip: CommitID, after base: CommitID?) async throws -> Compilation {
    if let base { return try await judge(tip, on: LiveFiles(base)) }
    let facts: CommitFacts = try await source.facts(of: tip)
    if let parent: CommitID = facts.parents.first {
      if let live: LiveFiles = try await liveFiles(at: parent, before: source.tree(of: tip)) {
        return try await judge(tip, on: live)
      }
      if !cut.isEmpty, try await source.sinceAdoption([parent, tip]).first == parent {
        throw ReconcileError.uncompiled(
          "this shallow clone has no valid commit before \(tip.short); run 'git fetch --deepen 50'")
      }
    }
    return try await CommitJudge(
      inputs: inputs(to: tip), live: LiveHistory(assumingAncestorsOf: nil)
    ).verdict(on: facts, after: nil).compilation
  }

  /// Judges a commit after all others that follow some live files.
  package func judge(_ tip: CommitID, on files: LiveFiles) async throws -> Compilation {
    try await predict(tip, on: files).compilation
  }

  /// Returns an unstaged key that would have a temporary value if the commits after `base` were pushed at once.
  package func draft(upTo tip: CommitID, after base: CommitID) async throws -> ConfigPath? {
    let simulation = BacklogSimulation(inputs(to: tip), after: LiveFiles(base))
    try await simulation.receive(newCommits(after: base, to: tip))
    guard let last: PendingRevision = simulation.revisions.last else { return nil }
    for revision in simulation.revisions {
      for case .key(let path) in revision.changes
      where !revision.state.agrees(with: last.state, on: .key(path))
        && revision.verdict.compilation.settings.rollout?.stagedFolder(of: .key(path)) == nil
      {
        return path
      }
    }
    return nil
  }

  /// Makes a revert's change to the live files, and validates the result.
  ///
  /// - Returns: nil unless the commit says that it is a revert, and its values confirm that.
  package func rollback(in commit: CommitID, on files: LiveFiles, history: LiveHistory) async throws
    -> (result: Compilation, undoing: Undoing)?
  {
    guard
      let claim = try await RevertClaim(source.facts(of: commit), after: files.commit, of: source)
    else { return nil }
    return try await CommitJudge(inputs: inputs(to: commit), live: history).isolate(
      claim, on: files
    ).map {
      ($0.verdict.compilation, $0.undoing)
    }
  }

  /// Returns true if a commit says that it is a revert, and only returns keys to recently live values.
  package func isRollback(_ commit: CommitID, after files: LiveFiles) async throws -> Bool {
    let history = LiveHistory(assuming: files)
    if try await rollback(in: commit, on: files, history: history) != nil { return true }
    let past = FileHistory(of: source, cache: cache)
    guard
      let claim = try await RevertClaim(source.facts(of: commit), after: files.commit, of: source),
      let live = try await past.tree(of: files), let old = try past.compile(live).keySpace,
      let new = try await past.keys(of: LiveFiles(commit)),
      let search = RollbackSearch(from: old, in: live, to: new)
    else { return false }
    return try await history.restoration(completing: search, claimedBy: claim, in: past)?.confirms(
      claim) == true
  }

  /// Returns the commits behind each claim to be a revert among those that wait.
  package func claimedReverts(upTo tip: CommitID, after head: CommitID) async throws
    -> [CommitFacts]
  {
    var found: [CommitFacts] = []
    for commit in try await newCommits(after: head, to: tip) {
      found +=
        try await RevertClaim(source.facts(of: commit), after: head, of: source)?.origins ?? []
    }
    return found
  }

  /// Returns the files that are live once a reconciler has followed a branch up to `tip`; nil if none
  /// of the last commits compiles.
  ///
  /// - Parameter isThorough: true to look further back, for a refusal that leaves no error in the later commits.
  package func liveFiles(at tip: CommitID, before next: SourceTree? = nil, isThorough: Bool = false)
    async throws -> LiveFiles?
  {
    try await BacklogSimulation.liveFiles(
      by: inputs(to: tip), before: next,
      depths: isThorough ? Self.thoroughDepths : Self.replayDepths,
      preparing: { $0.passRollouts(under: nil) }, hasParents: { !cut.contains($0.commit) })
  }

  /// Returns a simulation that has all the facts that the review has.
  func simulation(to tip: CommitID, after files: LiveFiles) -> BacklogSimulation {
    // The records describe only the files that the store has.
    let history: LiveHistory? = facts?.live == files ? facts?.history() : nil
    let simulation = BacklogSimulation(inputs(to: tip), after: files, history: history)
    simulation.baseline.rejections = facts?.rejections ?? [:]
    return simulation
  }

  /// Returns the commits after `base`, oldest first. If the branch does not contain `base`, they are
  /// the commits that `base` does not contain.
  func newCommits(after base: CommitID, to tip: CommitID) async throws -> [CommitID] {
    if let commits = try await source.commits(after: base, to: tip) { return commits }
    var new: [CommitID] = []
    for commit in try await source.firstParents(from: tip, until: nil) {
      if try await source.isAncestor(commit, of: base) { break }
      new.append(commit)
    }
    return new.reversed()
  }

  func inputs(to tip: CommitID) -> RunInputs {
    var options = ReconcileOptions(requiresSignatures: requiresSignatures)
    options.takesUnchecked = true
    options.presumedApprovers = presumedApprovers
    options.storedFacts = facts
    options.unreviewed = unreviewed
    return RunInputs(
      source: source, cache: cache, clock: clock, options: options, reviews: reviews, tip: tip)
  }
}
