import Compiler
import RecordModel
import Records

extension RevisionWriter {
  /// The number of revisions that are searched for the last one that a force push has kept. Older ones count as kept.
  private static let searchedStates: Int = 200

  /// Adds the facts from which readers get the outcome of this commit, and of those that a force push discards.
  ///
  /// - Precondition: the record has its lineage.
  /// - Returns: the commit after which the revision carries all others: the live one, or the last that a force push has kept.
  func addOutcomes(
    of publication: Publication, to record: inout CommitRecord
  ) async -> CommitID? {
    record.reach = await inputs.reach(
      of: publication.facts, after: store.actual.head,
      hasOwnRevision: publication.facts.parents.first == store.actual.head
        || store.actual.head == nil)
    guard let previous: CommitRecord = store.actual.amendment ?? store.actual.headRecord else {
      record.previousReversal = 0
      return store.actual.head
    }
    record.previousReversal =
      previous.isReversal
      ? store.actual.headRevision : previous.previousReversal ?? store.actual.headRevision
    guard record.lineage?.after == store.actual.headRevision else { return store.actual.head }
    let kept: (revision: Int64, commit: CommitID?) = await lastKeptState(
      by: publication.facts.commit)
    record.discardsAfter = kept.revision
    return kept.commit ?? store.actual.head
  }

  /// Returns the keys that are live before the revision; nil if they are unknown.
  func previousKeys() async -> KeySpace? {
    if let known: KeySpace = store.actual.published { return known }
    return await store.compileLive()?.keySpace
  }

  /// Returns the value of `CommitRecord.reverts`.
  ///
  /// - Parameter included: the other commits of the revision, among which a refused revert may be.
  func revertedCommits(
    of publication: Publication, carrying included: [IncludedCommit], publishing keys: KeySpace
  ) async -> [RevertedCommit]? {
    var named: [(commit: CommitID, revert: CommitID)] = []
    if let claim: RevertClaim = publication.claim {
      named = claim.named.map { ($0, claim.facts.commit) }
    }
    for id in [publication.facts.commit] + included.reversed().map(\.facts.commit) {
      let facts: CommitFacts? = try? await inputs.source.withoutFetching.facts(of: id)
      named += (facts?.claimedReverts ?? []).map { ($0, id) }
    }
    guard !named.isEmpty, let live: KeySpace = await previousKeys() else { return nil }
    var found: [RevertedCommit] = []
    for (commit, revert) in named.uniqued(by: \.commit).prefix(RevertedCommit.limit) {
      // A message may name any commit, and a rollback must not fail for its record.
      guard let facts: CommitFacts = try? await inputs.source.withoutFetching.facts(of: commit)
      else { continue }
      // Either side of a merge may be the one that is undone.
      for parent in facts.parents where found.last?.commit != commit {
        let changes = try? await CommitChanges(
          of: facts, since: parent, in: inputs.source, cache: inputs.cache)
        if let edits = changes?.edits(given: keys),
          let undone = RevertedCommit(commit, by: revert, edits: edits, from: live, to: keys)
        {
          found.append(undone)
        }
      }
    }
    return found.isEmpty ? nil : found
  }

  /// Adds the rollbacks that a revert or `resume --force` takes back. Other commits stand for themselves.
  func addCancellations(
    by publication: Publication, publishing keys: KeySpace, to record: inout CommitRecord
  ) async {
    guard publication.claim != nil || store.actual.mode == .overridden,
      let live = await store.compileLive()?.keySpace,
      // A revision must not fail for its record.
      let found = try? await store.history.rollbacks(
        cancelledBy: KeySpaceDiff(from: live, to: keys).changes, in: inputs.files), !found.isEmpty
    else { return }
    let added = found.map {
      CancelledRollback(revision: $0.revision, keys: KeyPatterns($0.keys.map(\.text)))
    }
    record.cancels = Array((added + (record.cancels ?? [])).prefix(CancelledRollback.limit))
  }

  /// Returns the latest revision whose commit is an ancestor of one that doesn't follow the live commit.
  private func lastKeptState(by commit: CommitID) async -> (revision: Int64, commit: CommitID?) {
    let source: any ConfigSource = inputs.source.withoutFetching
    var kept: Int64 = store.actual.headRevision
    for age in 0..<Self.searchedStates {
      guard let state: SourceTimeline.State = try? await store.timeline.state(age: age) else {
        break
      }
      // A commit that the source lacks is no ancestor.
      if (try? await source.isAncestor(state.files.commit, of: commit)) == true {
        return (state.revision, state.files.commit)
      }
      kept = state.revision - 1
    }
    return (kept, nil)
  }
}

extension RevertedCommit {
  /// Returns nil if the change from `live` to `keys` undoes none of the commit's edits.
  fileprivate init?(
    _ commit: CommitID, by revert: CommitID, edits: [(key: ConfigPath, edit: ValueEdit)],
    from live: KeySpace, to keys: KeySpace
  ) {
    let undone: [String] = edits.filter { key, edit in
      zip(edit.statuses(in: live.part(at: key)), edit.statuses(in: keys.part(at: key)))
        .contains { $0 == .present && $1 == .undone }
    }.map(\.key.text)
    guard !undone.isEmpty else { return nil }
    self.init(
      commit: commit, revert: revert, keys: KeyPatterns(undone),
      isPartial: edits.contains { $0.edit.statuses(in: keys.part(at: $0.key)).contains(.present) })
  }
}
