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
  )
    async throws -> Provenance
  {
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
    let changed: Set<ConfigPath> = Set(written).subtracting(found.unchanged)
    guard !changed.isEmpty else { return found }
    if let revert: CommitFacts = publication.revert {
      found.credit(changed, to: revert, through: revert == facts ? nil : MergeRecord(of: facts))
      return found
    }
    var live: ValueProbe.Snapshot?
    // A force push may have removed the live commit.
    if let previous, let tree: SourceTree = await store.liveTree() {
      live = ValueProbe.Snapshot(tree: tree, keys: previous)
    }
    let applied = ValueProbe.Snapshot(
      tree: try await inputs.source.tree(of: facts.commit), keys: keys)
    try await AuthorSearch(
      source: inputs.source.withoutFetching, cache: inputs.cache, uptime: inputs.clock.uptime,
      probe: ValueProbe(applied: applied, previous: live),
      live: live == nil ? nil : store.actual.head
    ).trace(changed, from: facts, into: &found)
    return found
  }
}
