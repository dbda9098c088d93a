import Compiler
import RecordModel

/// A revert's change, made to the live files without the commits that wait before it.
struct IsolatedRevert {
  let claim: RevertClaim
  let files: LiveFiles
  let tree: SourceTree
  let changes: [KeySpaceDiff.Change]
  let undoing: Undoing
  let verdict: CommitJudge.Verdict

  /// The resulting keys; nil if the revert may never go first.
  var keys: KeySpace? { undoing.undoesRollback ? nil : verdict.compilation.keySpace }
}

extension CommitJudge {
  /// Applies a revert's change to the live files, and validates the result under their rules.
  ///
  /// - Returns: nil if the values don't confirm the claim.
  func isolate(_ claim: RevertClaim, on base: LiveFiles) async throws -> IsolatedRevert? {
    // A merge by line gives the files that Git would, so a merge by key comes last.
    if let revert: IsolatedRevert = try await isolate(claim, on: base, mergingByKey: nil) {
      return revert
    }
    return try await isolate(claim, on: base, mergingByKey: true)
  }

  /// - Parameter mergesByKey: see `LiveFiles.Rollback.mergesByKey`.
  private func isolate(_ claim: RevertClaim, on base: LiveFiles, mergingByKey mergesByKey: Bool?)
    async throws -> IsolatedRevert?
  {
    func isolate(_ change: LiveFiles.Rollback) async throws -> IsolatedRevert? {
      var marked: LiveFiles.Rollback = change
      marked.mergesByKey = mergesByKey
      return try await self.isolate(marked, of: claim, on: base)
    }
    if let own: IsolatedRevert = try await isolate(claim.change) { return own }
    // A manual fix that still waits leaves the revert less to change, or nothing. The commit then
    // has to contain the whole rollback that it names, and add nothing else.
    guard let undone: CommitID = claim.origins.last?.claimedReverts.first,
      try await source.holds(undone),
      case let parent = try await source.facts(of: undone).parents.first,
      let earlier: CommitID = claim.origins.last?.claimedBase ?? parent,
      let whole: IsolatedRevert = try await isolate(
        LiveFiles.Rollback(commit: claim.facts.commit, undoing: undone, since: earlier)),
      let old: KeySpace = try await knownKeys(of: claim.parent),
      let new: KeySpace = try await knownKeys(of: claim.facts.commit),
      let result: KeySpace = try files.compile(whole.tree).keySpace
    else { return nil }
    let hasAll: Bool = whole.changes.allSatisfy { change in
      ValueEdit(from: result.part(at: change.key), to: change.old.map { ValuePart($0) }).isUndone(
        in: new.part(at: change.key))
    }
    return hasAll && RollbackMatch(from: old, to: new) { _ in true }.onlyRestores(result)
      ? whole : nil
  }

  private func isolate(_ change: LiveFiles.Rollback, of claim: RevertClaim, on base: LiveFiles)
    async throws -> IsolatedRevert?
  {
    guard base.rollbackCount < LiveFiles.rollbackLimit,
      let before: SourceTree = try await files.tree(of: base),
      let old: KeySpace = try files.compile(before).keySpace,
      let tree: SourceTree = try await files.applying(change, to: before),
      let new: KeySpace = try files.compile(tree).keySpace,
      let undoing: Undoing = try await live.undoing(
        from: before, to: new, claimedBy: claim, in: files)
    else { return nil }
    let pending = try await PendingCommits(
      upTo: claim.facts, after: nil, base: claim.parent, in: source)
    let checked: SignatureCheck? = try await signatures(of: pending, after: base.commit)
    var facts: CommitFacts = claim.facts
    facts.trailers = claim.trailers
    let history = CommitHistory(of: facts, signedBy: checked?.signer, baseline: .parent) {
      $0 == 1 ? before : nil
    }
    func judge(_ change: LiveFiles.Rollback, giving tree: SourceTree) async throws -> IsolatedRevert
    {
      var evidence = Evidence(
        about: pending, signatures: checked, claim: claim, restoring: Restoration(undoing), by: self
      )
      var verdict = try await Verdict(
        of: evidence.verdict(on: tree, after: history), signatures: checked)
      try await checkReviews(of: pending, adding: [], isAlone: true, in: &verdict)
      return IsolatedRevert(
        claim: claim, files: base.adding(change), tree: tree,
        changes: KeySpaceDiff(from: old, to: new).changes, undoing: undoing, verdict: verdict)
    }
    // Policies and permissions come along only if the undone revisions changed them in just that way.
    let withRules: SourceTree = try await files.restoringRules(
      of: [(change.from, change.to)], in: tree)
    let rules: [String] = withRules.changes(since: tree).map(\.path)
    guard !rules.isEmpty,
      try await files.restoringRules(of: undoing.steps, in: tree).changes(since: withRules).isEmpty
    else { return try await judge(change, giving: tree) }
    var whole: LiveFiles.Rollback = change
    whole.restoresRules = true
    let revert: IsolatedRevert = try await judge(whole, giving: withRules)
    if revert.keys != nil || rules.contains(Settings.accessFileName) { return revert }
    return try await judge(change, giving: tree)
  }

  /// Returns the keys of a commit, as far as its errors allow.
  func knownKeys(of commit: CommitID) async throws -> KeySpace? {
    compileValues(try await source.tree(of: commit), cache: cache).knownKeys
  }
}

extension IsolatedRevert {
  /// Returns true if a later commit has a reverted value again. A missing key proves nothing,
  /// since an error may hide it.
  func isTakenBack(in keys: KeySpace) -> Bool {
    changes.contains {
      keys[$0.key] != nil && ValueEdit($0).statuses(in: keys.part(at: $0.key)).contains(.undone)
    }
  }

  /// Returns true if some other changes edit a field, item or line that the revert edits too.
  func overlaps(_ others: [KeySpaceDiff.Change]) -> Bool {
    let byKey: [ConfigPath: KeySpaceDiff.Change] = Dictionary(others.map { ($0.key, $0) }) { $1 }
    return changes.contains { own in
      byKey[own.key].map { ValueEdit(own).overlaps(ValueEdit($0)) } == true
    }
  }
}
