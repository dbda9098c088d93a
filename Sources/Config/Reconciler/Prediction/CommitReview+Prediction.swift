package import Compiler
package import RecordModel
import Records

extension CommitReview {
  /// The time at which a commit reaches the reconciler.
  package enum Arrival: Sendable {
    /// After the earlier commits have been handled, and their rollouts have passed, as for a pull request.
    case later
    /// Together with the commits that wait, as for a rollback.
    case now
  }

  /// The expected fate of the commit at the tip of a branch.
  package struct Prediction: Sendable {
    /// Its key space is nil if the reconciler would refuse the commit.
    package var compilation: Compilation
    /// The files that are live once the earlier commits have been handled, and those after this one.
    package let before: LiveFiles
    package let after: LiveFiles
    /// The reasons why it would wait, in the order in which the reconciler meets them.
    package var waits: [WaitReason] = []
    /// The reviews without which it would be refused.
    package var reviewNeeds: [ReviewNeed] = []
    /// True if it is a rollback that publishes none of the commits that wait before it.
    package var isIsolated: Bool = false
    /// The errors of a rollback whose author may not make it. Those of the branch can hide them.
    package var denial: [Diagnostic]?
    /// The earlier commit that has caused the first error; nil if that is the commit's own, or if there is none.
    package var blocker: CommitFacts?
    /// The errors that the commit has from earlier ones.
    package var inherited: [Diagnostic] = []
    /// True if the commit's files are valid, and only the store's records show that it will be refused.
    package var isHeld: Bool = false
    /// An earlier commit whose recorded refusal this one is assumed to fix.
    package var presumedFix: CommitFacts?

    /// The freeze that would hold the commit.
    package var freeze: Freeze? {
      if case .frozen(let freeze) = waits.first { freeze } else { nil }
    }
  }

  /// Validates a commit after all others that follow some live files.
  ///
  /// - Throws: `Failure`; `ReconcileError.uncompiled` if the result can't be determined.
  /// - Complexity: at most two validations for each waiting commit. With `.now`, none for a recorded refusal but the last.
  package func predict(_ tip: CommitID, on files: LiveFiles, arriving arrival: Arrival = .later)
    async throws -> Prediction
  {
    let commits = try await newCommits(after: files.commit, to: tip)
    guard !commits.isEmpty else { throw Failure.nothingNew(tip: tip, base: files.commit) }
    let simulation = simulation(to: tip, after: files)
    // Git alone doesn't say when a pull request is merged.
    simulation.freezes = facts == nil && arrival == .later ? .ignored : .predicted
    switch arrival {
    case .later: simulation.passRollouts(under: facts?.ownRollout)
    case .now:
      if let facts, facts.live?.commit == files.commit {
        simulation.staging = { facts.ownRollout ?? $0 }
        simulation.recorded.presume(commits)
      }
    }
    var before = try await simulation.deliver(commits, arrival)
    var waits: [WaitReason] = []
    if case .frozen = simulation.waitReason, simulation.isWaiting(tip) {
      waits = [simulation.waitReason]
      simulation.freezes = .ignored
      before = try await simulation.deliver(simulation.takeWaitingCommits(), arrival)
    }
    let own = simulation.backlog.commits.last ?? simulation.passed.last
    let first = simulation.rollbacks.last { $0.claim.facts.commit == tip }
    // A check must not block a revert that would pass the refused commits before it.
    let verdict = own?.revision?.verdict ?? first?.verdict
    let compilation =
      if let verdict { verdict.compilation } else { try await refusal(of: tip, as: own) }
    var prediction = Prediction(
      compilation: compilation, before: before,
      after: simulation.files, waits: waits,
      reviewNeeds: (first?.verdict ?? verdict)?.compilation.reviewNeeds ?? [],
      isIsolated: first != nil || simulation.backlog.commits.last?.isRollback == true
        || own?.denial != nil,
      denial: own?.denial)
    if simulation.isWaiting(tip) {
      prediction.waits.append(
        simulation.backlog.holder.map(WaitReason.held) ?? simulation.waitReason)
    }
    if verdict == nil {
      try await trace(&prediction, of: tip, in: simulation, after: files)
    } else if simulation.files == LiveFiles(tip) {
      prediction.presumedFix = simulation.recorded.firstCommit
    }
    return prediction
  }

  private func refusal(of tip: CommitID, as own: WaitingCommit?) async throws -> Compilation {
    guard let errors = own?.errors else {
      throw ReconcileError.uncompiled(
        "too many commits wait before \(tip.short), or one of them can't be validated")
    }
    var compilation = compileValues(try await source.tree(of: tip), cache: cache)
    compilation.keySpace = nil
    compilation.diagnostics = errors
    return compilation
  }

  /// Adds the earlier commit that is the cause of a refusal.
  private func trace(
    _ prediction: inout Prediction, of tip: CommitID, in simulation: BacklogSimulation,
    after files: LiveFiles
  ) async throws {
    let errors = prediction.compilation.diagnostics
    var holder = simulation.recorded.culprits[tip]
    if holder == nil, let rejected = simulation.backlog.holder {
      holder = try await MergeAuthors(source: source, cache: cache).naming(
        source.facts(of: rejected), after: files.commit)
    }
    prediction.isHeld = holder != nil
    (prediction.blocker, prediction.inherited) =
      holder == nil ? await origin(of: errors, in: simulation.backlog) : (holder, errors)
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

extension BacklogSimulation {
  /// Receives some commits, and returns the files that are live just before the last.
  fileprivate func deliver(_ commits: [CommitID], _ arrival: CommitReview.Arrival) async throws
    -> LiveFiles
  {
    let together = arrival == .now ? commits.count : 1
    try await follow(commits.dropLast(together))
    let before = files
    try await receive(commits.suffix(together))
    return before
  }
}
