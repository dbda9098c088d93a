import Compiler
import RecordModel

/// Asks `SourceConcern` about the commits of a run, and remembers its answers for those that wait.
///
/// The answer only decides what is announced and listed, so a commit concerns the source if the question fails.
struct UnrelatedCommits {
  let inputs: RunInputs
  let store: SourceStore
  let cache: BacklogCache

  /// Nil if every commit concerns the source. Nothing is announced for a plan.
  private var concern: SourceConcern? {
    guard !inputs.scope.only.isAll, !inputs.options.plansAhead, store.actual.head != nil else {
      return nil
    }
    let view = SourceView(
      facts: SourceFacts(of: store.actual, inputs: inputs),
      requiresSignatures: inputs.options.requiresSignatures, clock: inputs.clock,
      cache: inputs.cache)
    return SourceConcern(of: CommitReview(of: inputs.source, as: view))
  }

  /// Returns true if a waiting commit doesn't concern the source.
  func contains(_ commit: CommitID) async -> Bool {
    guard let concern else { return false }
    cache.enter(store.actual.liveFiles)
    if let known: Bool = cache.unrelated[commit] { return known }
    guard cache.unrelated.count < BacklogLimits.examinations,
      let isConcerned: Bool = try? await concern.includes(commit)
    else { return false }
    cache.unrelated[commit] = !isConcerned
    return !isConcerned
  }

  /// Returns the commits of a revision that don't concern the source. The last one also answers for all that it carries.
  func commits(of publication: Publication) async -> Set<CommitID> {
    guard let concern, publication.files == nil, let head: CommitID = store.actual.head else {
      return []
    }
    var found: Set<CommitID> = []
    for facts in publication.included + [publication.facts] {
      let bases: [CommitID] =
        facts.parents.prefix(1)
        + (facts == publication.facts && facts.parents.first != head ? [head] : [])
      found.insert(facts.commit)
      for base in bases
      where (try? await concern.includes(valid: facts.commit, since: base)) != false {
        found.remove(facts.commit)
      }
    }
    return found
  }

  /// Returns the latest waiting commit that concerns the source; nil if there is none.
  func latestConcerning() async -> CommitID? {
    guard concern != nil, let live: LiveFiles = store.actual.liveFiles,
      let waiting: [CommitID] = try? await inputs.source.commits(after: live.commit, to: inputs.tip)
    else { return inputs.tip }
    for commit in waiting.reversed()
    where store.actual.rejections[commit] == nil && !live.reverts.contains(commit) {
      if await !contains(commit) { return commit }
    }
    return nil
  }
}
