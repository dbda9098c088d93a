import Compiler
import RecordModel

/// Finds the people behind the changes that merge commits bring.
struct MergeAuthors {
  let source: any ConfigSource
  let cache: CompileCache

  /// Returns a commit with its `mergedAuthor`.
  ///
  /// - Parameter head: the live commit. After `git pull`, it is on the side of the second parent.
  func naming(_ facts: CommitFacts, after head: CommitID?) async -> CommitFacts {
    guard facts.parents.count > 1 else { return facts }
    var named: CommitFacts = facts
    // A name must not hold up a commit. At the end of a shallow clone, only the merger is known.
    named.mergedAuthor = try? await MergeAuthors(source: source.withoutFetching, cache: cache)
      .author(of: facts, after: head)
    return named
  }

  /// Returns the authors who count for `owners`, beside the merger.
  ///
  /// - Parameter signatures: nil unless signatures are required.
  func authorship(
    of pending: PendingCommits, since base: CommitID, signatures: [CommitID: SignatureVerdict]?
  ) async throws -> Authorship {
    // Some checks read the keys of other sources, such as that of copied secrets.
    guard cache.only.isAll else {
      return try await MergeAuthors(source: source, cache: cache.unfiltered).authorship(
        of: pending, since: base, signatures: signatures)
    }
    var found = Authorship()
    var authors: [CommitID: Authorship.Author] = [:]
    let approvers: [Approval: [String]] = try await pending.approvers(given: signatures)
    var commits: [CommitFacts] = []
    for step in pending.steps {
      for facts in try await pending.commits(of: step) {
        commits.append(facts)
        if facts.parents.count > 1, try await source.isCleanMerge(facts) { continue }
        let own = Authorship.Author(
          of: facts.commit,
          addresses: (facts.addresses(given: signatures) ?? [])
            + approvers[.commit(facts.commit), default: []])
        authors[facts.commit] = own
        found.all.append(own)
        for path in try await editedFiles(in: facts) { found.byFile[path, default: []].append(own) }
      }
    }
    let old: ValueProbe.Snapshot = try await snapshot(of: base)
    let new: ValueProbe.Snapshot = try await snapshot(of: pending.latest.facts.commit)
    let credits: [CommitRecord.Credit] = try await credits(
      in: pending.latest.facts, since: base, by: ValueProbe(applied: new, previous: old))
    for credit in credits {
      for key in credit.keys {
        found.byKey[ConfigPath(key: key), default: []].append(
          authors[credit.facts.commit]
            ?? Authorship.Author(
              of: credit.facts.commit, addresses: approvers[.commit(credit.facts.commit)] ?? []))
      }
    }
    let hidden = HiddenEdits(source: source, cache: cache, old: old, new: new)
    for (commit, keys) in try await hidden.find(before: credits, among: commits) {
      guard let author: Authorship.Author = authors[commit] else { continue }
      for key in keys { found.byKey[key]?.append(author) }
    }
    return found
  }

  private func author(of merge: CommitFacts, after head: CommitID?) async throws -> CommitFacts
    .Person?
  {
    var base: CommitID = merge.parents[0]
    if let head, head != base, try await !source.isAncestor(head, of: base) {
      base = merge.parents[1]
    }
    var writers: [CommitFacts.Person] = []
    for commit in try await source.commits(reachableFrom: merge.commit, butNotFrom: base).suffix(
      AuthorSearch.Budget.verdict.commits)
    {
      let facts: CommitFacts = try await source.facts(of: commit)
      if facts.parents.count < 2 { writers.append(facts.writer) }
    }
    guard Set(writers.map(\.email)).count > 1 else { return writers.last }
    let old: ValueProbe.Snapshot = try await snapshot(of: base)
    let probe = ValueProbe(applied: try await snapshot(of: merge.commit), previous: old)
    return try await credits(in: merge, since: base, by: probe).first {
      $0.facts.commit != merge.commit
    }?
    .facts.writer ?? writers.last
  }

  private func snapshot(of commit: CommitID) async throws -> ValueProbe.Snapshot {
    ValueProbe.Snapshot(compiling: try await source.tree(of: commit), cache: cache)
  }

  private func credits(in facts: CommitFacts, since base: CommitID, by probe: ValueProbe)
    async throws -> [CommitRecord.Credit]
  {
    let diff = KeySpaceDiff(from: probe.previous?.keys ?? .empty, to: probe.applied.keys)
    let changed = Set(diff.changes.map(\.key))
    var found = Provenance()
    try await AuthorSearch(
      source: source, cache: cache, uptime: { .zero }, probe: probe, live: base, budget: .verdict
    )
    .trace(changed, from: facts, into: &found)
    // One side of a clean merge may be known while the other is not.
    let unknown = Set(found.unknown.map(\.text))
    return found.credits.filter { unknown.isDisjoint(with: $0.keys) }
  }

  /// Returns the files in which a commit differs from any of its parents.
  private func editedFiles(in facts: CommitFacts) async throws -> [String] {
    let own: SourceTree = try await source.tree(of: facts.commit)
    var parents: [SourceTree] = []
    for parent in facts.parents { parents.append(try await source.tree(of: parent)) }
    return Set(
      (parents.isEmpty ? [SourceTree([])] : parents).flatMap { own.changes(since: $0).map(\.path) }
    ).sorted()
  }
}

extension CommitFacts {
  /// Returns the addresses that answer for a commit; nil if a required signature is missing.
  ///
  /// - Parameter signatures: nil unless signatures are required.
  func addresses(given signatures: [CommitID: SignatureVerdict]?) -> [String]? {
    switch signatures == nil ? .unchecked : signatures?[commit] {
    case .trusted(let signer): return signer.addresses
    case .missing, .untrusted, .bad, nil: return nil
    case .unchecked:
      // A committer counts only as the merger of a pull request, and not for rebasing someone's commit.
      let merge = MergeRecord(of: self)
      return [author, writer, merge.pullRequest == nil ? nil : merge.by].compactMap { $0?.email }
    }
  }
}
