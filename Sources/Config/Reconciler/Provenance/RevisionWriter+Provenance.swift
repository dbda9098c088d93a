import Compiler
import RecordModel

extension RevisionWriter {
  /// Finds the commits that wrote the keys of a plan.
  ///
  /// - Complexity: nothing is compiled for a commit that directly follows the live one, if the
  ///   live keys are known.
  func provenance(
    of plan: Plan, publishing keys: KeySpace, in publication: Publication,
    _ application: Plan.Application
  ) async throws -> Provenance {
    let facts: CommitFacts = publication.facts
    var found = Provenance()
    guard !facts.parents.isEmpty else { return found }
    let written: [ConfigPath] = plan.puts.map(\.path) + plan.deletes
    // Readers look up unchanged keys in earlier records, which don't explain them in these cases.
    var previous: KeySpace?
    if application == .first, store.actual.mode != .overridden, !store.actual.isScopePending {
      previous = await previousKeys()
    }
    if let previous { found.unchanged = written.filter { previous[$0].hasValue(of: keys[$0]) } }
    let isDirect: Bool = previous != nil && facts.parents == [store.actual.head]
    guard !isDirect || !found.unchanged.isEmpty else { return found }
    let changed: Set<ConfigPath> = Set(written).subtracting(found.unchanged)
    var live: ValueProbe.Snapshot?
    // A force push may have removed the live commit.
    if let previous, !changed.isEmpty, let tree: SourceTree = await store.liveTree() {
      live = ValueProbe.Snapshot(tree: tree, keys: previous)
    }
    try await trace(
      changed, to: publication.files ?? LiveFiles(facts.commit), giving: keys, after: live,
      into: &found)
    return found
  }

  /// Credits each key to the last rollback that changed it, or else to the commit that wrote it.
  private func trace(
    _ changed: Set<ConfigPath>, to files: LiveFiles, giving keys: KeySpace,
    after live: ValueProbe.Snapshot?, into found: inout Provenance
  ) async throws {
    guard !changed.isEmpty else { return }
    guard let rollback: LiveFiles.Rollback = files.rollbacks.last else {
      let applied = ValueProbe.Snapshot(
        tree: try await inputs.source.tree(of: files.commit), keys: keys)
      return try await AuthorSearch(
        source: inputs.source.withoutFetching, cache: inputs.cache, uptime: inputs.clock.uptime,
        probe: ValueProbe(applied: applied, previous: live),
        live: live == nil ? nil : store.actual.head
      ).trace(changed, from: inputs.source.facts(of: files.commit), into: &found)
    }
    let earlier: LiveFiles = files.stages[files.rollbacks.count - 1]
    let before: KeySpace = try await inputs.files.keys(of: earlier) ?? .empty
    let own: Set<ConfigPath> = changed.filter { !before[$0].hasValue(of: keys[$0]) }
    try await trace(
      changed.subtracting(own), to: earlier, giving: before, after: live, into: &found)
    if let commit: CommitID = rollback.commit,
      let claim = try await RevertClaim(
        inputs.source.facts(of: commit), after: files.commit, of: inputs.source)
    {
      let origin: CommitFacts = claim.origins.last ?? claim.facts
      // After a `git pull`, the revert is on the merge's first parent, so nobody has merged it.
      var isMerged: Bool = false
      if origin != claim.facts, let first: CommitID = claim.facts.parents.first {
        isMerged = try await !inputs.source.isAncestor(origin.commit, of: first)
      }
      return found.credit(own, to: origin, through: isMerged ? MergeRecord(of: claim.facts) : nil)
    }
    // An emergency rollback brings back the values of earlier commits.
    let restored: KeySpace = try await inputs.files.keys(of: rollback.to) ?? .empty
    let known: Set<ConfigPath> = own.filter { restored[$0].hasValue(of: keys[$0]) }
    found.unknown += own.subtracting(known)
    try await trace(known, to: rollback.to, giving: restored, after: live, into: &found)
  }
}
