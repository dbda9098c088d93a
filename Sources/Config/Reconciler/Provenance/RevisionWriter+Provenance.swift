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
    if application == .first, store.actual.mode != .overridden {
      previous =
        if let known = store.actual.published { known } else { await store.compileLive()?.keySpace }
    }
    if let previous { found.unchanged = written.filter { previous[$0].hasValue(of: keys[$0]) } }
    let isDirect: Bool = previous != nil && facts.parents == [store.actual.head]
    guard !isDirect || !found.unchanged.isEmpty else { return found }
    var changed: Set<ConfigPath> = Set(written).subtracting(found.unchanged)
    let files: LiveFiles = publication.files ?? LiveFiles(facts.commit)
    var committed: KeySpace = keys
    for (stage, rollback) in zip(files.stages, files.rollbacks).reversed() where !changed.isEmpty {
      committed = try await inputs.files.keys(of: stage) ?? .empty
      let own: Set<ConfigPath> = changed.filter { !committed[$0].hasValue(of: keys[$0]) }
      changed.subtract(own)
      try await credit(own, to: rollback, after: files.commit, in: &found)
    }
    guard !changed.isEmpty else { return found }
    var live: ValueProbe.Snapshot?
    // A force push may have removed the live commit.
    if let previous, let tree: SourceTree = await store.liveTree() {
      live = ValueProbe.Snapshot(tree: tree, keys: previous)
    }
    let applied = ValueProbe.Snapshot(
      tree: try await inputs.source.tree(of: files.commit), keys: committed)
    try await AuthorSearch(
      source: inputs.source.withoutFetching, cache: inputs.cache, uptime: inputs.clock.uptime,
      probe: ValueProbe(applied: applied, previous: live),
      live: live == nil ? nil : store.actual.head
    ).trace(
      changed, from: files.commit == facts.commit ? facts : inputs.source.facts(of: files.commit),
      into: &found)
    return found
  }

  private func credit(
    _ keys: Set<ConfigPath>, to rollback: LiveFiles.Rollback, after head: CommitID,
    in found: inout Provenance
  ) async throws {
    guard let commit: CommitID = rollback.commit,
      let claim = try await RevertClaim(
        inputs.source.facts(of: commit), after: head, of: inputs.source)
    else {
      found.unknown += keys
      return
    }
    let origin: CommitFacts = claim.origins.last ?? claim.facts
    found.credit(
      keys, to: origin, through: origin == claim.facts ? nil : MergeRecord(of: claim.facts))
  }
}
