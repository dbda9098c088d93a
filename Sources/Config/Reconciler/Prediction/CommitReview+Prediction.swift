package import Compiler
package import RecordModel
import Records

extension CommitReview {
  /// The expected fate of the commit at the tip of a branch, if running rollouts pass.
  package struct Prediction: Sendable {
    /// Its key space is nil if the reconciler would refuse the commit.
    package var compilation: Compilation
    /// The files that are live once the earlier commits have been handled, and those after this one.
    package let before: LiveFiles
    package let after: LiveFiles
    /// The earlier commit that has caused the first error; nil if that is the commit's own, or if there is none.
    package var blocker: CommitFacts?
    /// The errors that the commit has from earlier ones.
    package var inherited: [Diagnostic] = []
    /// True if the commit's files are valid, and only the store's records show that it will be refused.
    package var isHeld: Bool = false
    /// An earlier commit whose recorded refusal this one is assumed to fix.
    package var presumedFix: CommitFacts?
  }

  /// Validates a commit after all others that follow some live files.
  ///
  /// - Throws: `Failure`; `ReconcileError.uncompiled` if the result can't be determined.
  package func predict(_ tip: CommitID, on files: LiveFiles) async throws -> Prediction {
    let commits: [CommitID] = try await newCommits(after: files.commit, to: tip)
    guard !commits.isEmpty else { throw Failure.nothingNew(tip: tip, base: files.commit) }
    let simulation: BacklogSimulation = simulation(to: tip, after: files)
    simulation.passRollouts(under: facts?.ownRollout)
    try await simulation.follow(commits.dropLast())
    let before: LiveFiles = simulation.files
    try await simulation.follow([tip])
    let own: WaitingCommit? = simulation.backlog.commits.last ?? simulation.passed.last
    // A check must not block a revert that would pass the refused commits before it.
    if let verdict: CommitJudge.Verdict = own?.revision?.verdict
      ?? simulation.rollbacks.last(where: { $0.claim.facts.commit == tip })?.verdict
    {
      return Prediction(
        compilation: verdict.compilation, before: before, after: simulation.files,
        presumedFix: simulation.files == LiveFiles(tip) ? simulation.recorded.firstCommit : nil)
    }
    guard let errors: [Diagnostic] = own?.errors else {
      throw ReconcileError.uncompiled(
        "too many commits wait before \(tip.short), or one of them can't be validated")
    }
    var compilation: Compilation = compileValues(try await source.tree(of: tip), cache: cache)
    compilation.keySpace = nil
    compilation.diagnostics = errors
    var holder: CommitFacts? = simulation.recorded.culprits[tip]
    if holder == nil, let rejected: CommitID = simulation.backlog.holder {
      holder = try await MergeAuthors(source: source, cache: cache).naming(
        source.facts(of: rejected), after: files.commit)
    }
    var prediction = Prediction(
      compilation: compilation, before: before, after: simulation.files, blocker: holder,
      isHeld: holder != nil)
    prediction.inherited = errors
    if holder == nil {
      (prediction.blocker, prediction.inherited) = await origin(of: errors, in: simulation.backlog)
    }
    return prediction
  }

  /// Returns the current freeze, unless the commit at the tip of the branch is a rollback that passes it.
  package func freeze(holding tip: CommitID, on live: LiveFiles) async throws -> Freeze? {
    let rules: Settings? = try await FileHistory(of: source, cache: cache).settings(
      in: source.tree(of: live.commit))
    // The reconciler reports a time zone that it lacks, and this machine may lack others.
    guard let freeze: Freeze = try? clock.freeze(by: rules?.freezes ?? []) else { return nil }
    let waits: [WaitReason] = try await forecast(of: tip, after: live) { _ in nil }.waits
    return waits.contains(.frozen(freeze)) ? freeze : nil
  }

  /// Returns a key to which some changes bring back a value that was rolled back; nil without the store's records.
  package func keyThatReturns(in changes: [KeySpaceDiff.Change]) async throws -> ConfigPath? {
    try await facts?.history()?.rollbacks(
      cancelledBy: changes, in: FileHistory(of: source, cache: cache)
    ).first?.keys.first
  }

  /// Traces the errors of a backlog's last commit.
  ///
  /// - Returns: the first of the earlier commits that all have its first error, and the errors that its parent has too.
  private func origin(of diagnostics: [Diagnostic], in backlog: Backlog) async -> (
    commit: CommitFacts?, inherited: [Diagnostic]
  ) {
    let errors: [Diagnostic] = diagnostics.filter { $0.severity == .error }
    var found: CommitFacts?
    var inherited: [Diagnostic]?
    for commit in backlog.commits.dropLast().reversed() {
      var own: [Diagnostic] = commit.errors ?? []
      // A rejection hides the commit's other errors. Its files may be unreadable.
      if own.first?.code == .commitRejected,
        let tree: SourceTree = try? await source.tree(of: commit.id)
      {
        own = compileValues(tree, cache: cache).diagnostics
      }
      inherited = inherited ?? errors.filter { own.contains(where: $0.isSameProblem) }
      guard let first: Diagnostic = errors.first, own.contains(where: first.isSameProblem) else {
        break
      }
      found = commit.facts
    }
    return (found, inherited ?? [])
  }
}

extension Backlog {
  /// The rejected commit that holds the last one; nil if that is not held.
  fileprivate var holder: CommitID? {
    commits.last?.errors?.first?.code == .rolloutHeld ? holds.all.first?.commit : nil
  }
}
