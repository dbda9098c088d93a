import Compiler
import HostSystem
import RecordModel

/// Lists the commits that a revision carries, with the edits of each that go live.
struct CarriedCommits {
  let inputs: RunInputs
  /// The keys that the revision publishes, and those of them that it changes.
  let keys: KeySpace
  let changed: Set<String>
  let credits: [CommitRecord.Credit]
  /// Returns the keys that are live before the revision. It is called only if the revision carries a commit.
  let previousKeys: () async -> KeySpace?

  /// - Parameter head: the live commit; nil before the first.
  func list(in publication: Publication, after head: CommitID?) async -> [IncludedCommit] {
    let own: CommitID = publication.facts.commit
    var commits: [CommitID] = publication.included.map(\.commit)
    // The commits before a restored revert still wait.
    let last: CommitID = publication.revert == nil ? publication.files?.commit ?? own : own
    // A shallow clone may end within a merged branch.
    if let base: CommitID = publication.revert?.parent ?? head, publication.facts.parents != [base],
      last != base
    {
      commits =
        (try? await inputs.source.withoutFetching.commits(reachableFrom: last, butNotFrom: base))
        ?? commits
    }
    if publication.revert == nil { commits += publication.files?.reverts ?? [] }
    let valid: [CommitID: CommitFacts] = Dictionary(publication.included.map { ($0.commit, $0) }) {
      $1
    }
    let deadline: Duration =
      inputs.clock.uptime() + (AuthorSearch.Budget.revision.duration ?? .zero)
    var found: [IncludedCommit] = []
    var bytes: Int = 0
    commits.removeAll { $0 == own }
    let previous: KeySpace = commits.isEmpty ? .empty : await previousKeys() ?? keys
    for commit in commits.suffix(IncludedCommit.limit).reversed() {
      Watchdog.noteProgress()
      guard let facts: CommitFacts = try? await inputs.source.withoutFetching.facts(of: commit)
      else { continue }
      var included = IncludedCommit(valid[commit] ?? facts, fate: .replaced, keys: nil)
      if inputs.clock.uptime() <= deadline, bytes < IncludedCommit.keyBytes {
        try? await compare(&included, with: own)
        included.skipped = await skippedKeys(of: facts, after: head, replacing: previous)
        included.reach = await inputs.reach(of: facts, after: head)
      }
      let lists: [[String]?] = [
        included.keys, included.skipped?.entries, included.reach?.keys?.entries,
      ]
      bytes += lists.flatMap { $0 ?? [] }.reduce(0) { $0 + $1.utf8.count }
      if bytes > IncludedCommit.keyBytes { included.keys = nil }
      if valid[commit] != nil { included.fate = nil }
      found.append(included)
    }
    return found.reversed()
  }

  /// See `IncludedCommit.skipped`.
  private func skippedKeys(
    of facts: CommitFacts, after head: CommitID?, replacing previous: KeySpace
  ) async -> KeyPatterns? {
    await inputs.changes(of: facts, after: head)?.edits(given: previous).map { edits in
      KeyPatterns(
        edits.filter {
          !$0.edit.isPresent(inAnyOf: [keys.part(at: $0.key), previous.part(at: $0.key)])
        }
        .map(\.key.text))
    }
  }

  /// Fills in the keys and the fate of a commit.
  private func compare(_ included: inout IncludedCommit, with applied: CommitID) async throws {
    guard let parent: CommitID = included.facts.parents.first else { return }
    let before: SourceTree = try await inputs.source.withoutFetching.tree(of: parent)
    let after: SourceTree = try await inputs.source.tree(of: included.facts.commit)
    let later = Set(try await inputs.source.tree(of: applied).changes(since: after).map(\.path))
    if later.isDisjoint(with: after.changes(since: before).map(\.path)) { included.fate = .kept }
    let old: Compilation = try inputs.files.compile(before)
    let new: Compilation = try inputs.files.compile(after)
    guard let oldKeys: KeySpace = old.knownKeys, let newKeys: KeySpace = new.knownKeys else {
      return
    }
    let edits: [(key: String, statuses: [ValueEdit.Status])] = KeySpaceDiff(
      from: oldKeys, to: newKeys
    ).changes
      .filter { !old.isUnknown($0.key) && !new.isUnknown($0.key) }
      .map { ($0.key.text, ValueEdit($0).statuses(in: keys.part(at: $0.key))) }
    if !edits.isEmpty, old.unknownPrefixes == new.unknownPrefixes,
      edits.allSatisfy({ Set($0.statuses).isSubset(of: [.present]) })
    {
      included.fate = .kept
    }
    // The credits have the keys of unparsed files. A merge's edits are those of the commits that it brings.
    var own = Set(credits.filter { $0.facts.commit == included.facts.commit }.flatMap(\.keys))
    if included.facts.parents.count == 1 {
      own.formUnion(edits.filter { $0.statuses.contains(.present) }.map(\.key))
    }
    included.keys = own.intersection(changed).sorted()
  }
}
