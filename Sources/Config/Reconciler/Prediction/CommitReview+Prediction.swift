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
    let holder: CommitFacts? = simulation.recorded.culprits[tip] ?? simulation.backlog.holder
    var prediction = Prediction(
      compilation: compilation, before: before, after: simulation.files, blocker: holder,
      isHeld: holder != nil)
    if holder == nil { prediction.blocker = try await origin(of: errors, in: simulation.backlog) }
    return prediction
  }

  /// Returns a rejected commit with a change that some keys have, and that is not live.
  ///
  /// A failed rollout doesn't count: it holds the later commits, unless they fix it.
  ///
  /// - Parameter tip: the latest commit that may be the rejected one.
  package func rejectedCommit(
    publishedBy result: KeySpace, upTo tip: CommitID, after live: CommitID
  ) async throws -> CommitFacts? {
    guard let facts, !facts.rejections.isEmpty, try await source.isAncestor(live, of: tip) else {
      return nil
    }
    let history = FileHistory(of: source, cache: cache)
    for commit in try await newCommits(after: live, to: tip).reversed() {
      guard let rejection: RejectionRecord = facts.rejections[commit], rejection.retriedFrom == nil,
        commit != facts.failedCommit,
        let now: KeySpace = try await history.keys(of: LiveFiles(live)),
        let new: KeySpace = try await history.keys(of: LiveFiles(commit))
      else { continue }
      let rejected: CommitFacts = try await source.facts(of: commit)
      let old: KeySpace =
        try await history.keys(of: LiveFiles(rejected.parents.first ?? live)) ?? now
      let isPublished: Bool = KeySpaceDiff(from: old, to: new).changes.contains {
        ValueEdit($0).separates(result.part(at: $0.key), from: now.part(at: $0.key))
      }
      if isPublished {
        return await MergeAuthors(source: source, cache: cache).naming(rejected, after: live)
      }
    }
    return nil
  }

  /// Returns a key to which some changes bring back a value that was rolled back; nil without the store's records.
  package func keyThatReturns(in changes: [KeySpaceDiff.Change]) async throws -> ConfigPath? {
    guard let history: LiveHistory = facts?.history(), !changes.isEmpty else { return nil }
    var open: [ConfigPath: KeySpaceDiff.Change] = Dictionary(changes.map { ($0.key, $0) }) { $1 }
    var found: ConfigPath?
    try await history.forEachChange(
      in: FileHistory(of: source, cache: cache), gap: .unknown
    ) {
      $0.mayChange { open[$0] != nil }
    } visit: { revision in
      // The last revision that took a value away decides whether it was rolled back.
      for past in revision.keys where open[past.key].map({ $0.undoesPart(of: past) }) == true {
        open[past.key] = nil
        if revision.state?.isRollback == true { found = found ?? past.key }
      }
      return found == nil && !open.isEmpty
    }
    return found
  }

  /// Returns the first of the commits before the last one that all have its first error.
  private func origin(of errors: [Diagnostic], in backlog: Backlog) async throws -> CommitFacts? {
    guard let error: Diagnostic = errors.first(where: { $0.severity == .error }) else { return nil }
    var found: CommitFacts?
    for commit in backlog.commits.dropLast().reversed() {
      var own: [Diagnostic] = commit.errors ?? []
      // A rejection hides the commit's other errors. Its files may be unreadable.
      if own.first?.code == .commitRejected,
        let tree: SourceTree = try? await source.tree(of: commit.id)
      {
        own = compileValues(tree, cache: cache).diagnostics
      }
      guard own.contains(where: error.isSameProblem) else { break }
      found = commit.facts
    }
    return found
  }
}

extension Backlog {
  /// The commit whose failed rollout holds the last one; nil if that is not held.
  fileprivate var holder: CommitFacts? {
    guard commits.last?.errors?.first?.code == .rolloutHeld else { return nil }
    return commits.first { $0.id == holds.all.first?.commit }?.facts
  }
}

extension KeySpaceDiff.Change {
  fileprivate func undoesPart(of earlier: KeySpaceDiff.Change) -> Bool {
    let edit = ValueEdit(earlier)
    return zip(
      edit.statuses(in: old.map { ValuePart($0) }), edit.statuses(in: new.map { ValuePart($0) })
    )
    .contains { $0 != .undone && $1 == .undone }
  }
}

extension Diagnostic {
  /// Compares two diagnostics without their lines, which other edits move.
  package func isSameProblem(as other: Diagnostic) -> Bool {
    (code, span.file, message) == (other.code, other.span.file, other.message)
  }
}
