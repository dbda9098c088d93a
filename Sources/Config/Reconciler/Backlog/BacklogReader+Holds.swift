import Compiler
import RecordModel

extension BacklogReader {
  /// Adds the hold of a rejected commit of the branch.
  func hold(
    _ id: CommitID, for rejection: RejectionRecord, after chain: Chain, in backlog: inout Backlog
  ) async throws {
    var staged: HoldList.Hold?
    // An operator may reject a commit because its files can't be read. It then holds nothing.
    if let settings: RolloutSettings = backlog.baseline.staging,
      var state = try? await state(of: LiveFiles(id)),
      try await mayHaveBeenTried(id, rejection, after: chain, in: backlog)
    {
      state.keys = try await missing(chain.rollbacks, in: id, keys: state.keys).applied(
        to: state.keys)
      let texts: HoldList.Texts = try await texts(of: backlog.holds.files, in: id)
      staged = backlog.holds.stagedPart(
        of: id, rejection, with: state, texts, after: (chain.base, chain.state), under: settings)
    }
    backlog.holds.add(
      staged: staged, own: try await ownChange(of: id, rejection, after: chain.base, live: backlog))
  }

  /// Returns false for an invalid commit that an operator has rejected. No canary had the changes that it carries.
  private func mayHaveBeenTried(
    _ id: CommitID, _ rejection: RejectionRecord, after chain: Chain, in backlog: Backlog
  ) async throws -> Bool {
    guard rejection.isByOperator else { return true }
    let facts: CommitFacts = try await facts(of: id, after: backlog.baseline.files?.commit)
    switch try await result(for: facts, after: chain, live: backlog.live) {
    case .valid: return true
    case .invalid, .doubted: return false
    }
  }

  /// Adds the holds of the rejected commits that a merge brings in, as that of `git pull` does.
  func holdMergedRejections(of merge: CommitFacts, in backlog: inout Backlog) async throws {
    let rejections: [CommitID: RejectionRecord] = backlog.baseline.rejections.filter {
      $0.value.isByOperator && $0.value.retriedFrom == nil
    }
    guard merge.parents.count > 1, !rejections.isEmpty else { return }
    for id in try await inputs.source.commits(
      reachableFrom: merge.commit, butNotFrom: merge.parents[0])
    where id != merge.commit {
      guard let rejection: RejectionRecord = rejections[id],
        try await !inputs.source.isAncestor(
          id, of: backlog.baseline.files?.commit ?? merge.parents[0])
      else { continue }
      backlog.holds.add(staged: nil, own: try await ownChange(of: id, rejection, live: backlog))
    }
  }

  /// Returns the error if a hold keeps a valid commit from going live.
  func passHolds(_ revision: PendingRevision, in backlog: inout Backlog) async throws -> Diagnostic?
  {
    var state: PublishedState = revision.state
    try await openRejectedSecrets(of: &backlog.holds, in: &state, for: revision)
    let texts: HoldList.Texts = try await texts(of: backlog.holds.files, in: revision.commit)
    return backlog.holds.pass(revision.commit, with: state, texts, isWayBack: revision.isWayBack)
  }

  /// Returns the part of an operator's rejected commit that is not live; nil if its files can't be read.
  ///
  /// An error in the commit or in its parent hides only the keys that it concerns.
  ///
  /// - Parameter base: the last valid commit before it; nil for the live one.
  func ownChange(
    of id: CommitID, _ rejection: RejectionRecord, after base: CommitID? = nil,
    live backlog: Backlog
  ) async throws -> HoldList.Hold? {
    guard rejection.isByOperator else { return nil }
    var parent: CommitID? = try await inputs.source.facts(of: id).parents.first
    // A commit that has inherited a rejection may only carry the change, from a refused commit before it.
    if backlog.baseline.rejections.contains(where: {
      $0 != id && $1.retriedFrom == id && ($1.time, $1.reason) == (rejection.time, rejection.reason)
    }) {
      parent = base ?? backlog.baseline.files?.commit ?? parent
    }
    var results: [Compilation] = []
    for commit in [id, parent].compactMap(\.self) {
      let tree: SourceTree? = try? await inputs.source.tree(of: commit)
      try Task.checkCancellation()
      guard let tree else { return nil }
      results.append(compileValues(tree, cache: inputs.cache))
    }
    let state = PublishedState(results[0].knownKeys ?? .empty, results[0].settings)
    var before = PublishedState(
      results.dropFirst().first?.knownKeys ?? .empty, results[results.count - 1].settings)
    var subjects: [MarkSubject] = state.changes(since: before).filter {
      !state.agrees(with: backlog.live, on: $0) && $0.key.map(results[0].hides) != true
    }
    // Where the parent's value is unknown, the live one stands in.
    if results.count > 1, results[1].keySpace == nil {
      subjects.removeAll { $0.key == nil }
      let hidden: [ConfigPath] = subjects.compactMap(\.key).filter(results[1].hides)
      before.keys = KeySpace(
        items: before.keys.items.applying(hidden.map { (key: $0, value: backlog.live.keys[$0]) }))
    }
    var hold = HoldList.Hold(
      commit: id, rejection: rejection, base: parent, before: before, state: state,
      subjects: subjects)
    hold.edits = try await edits(
      of: ruleFiles.union(results[0].unreadFiles), from: parent, to: id,
      live: backlog.baseline.files?.commit)
    return hold
  }

  func texts(of paths: Set<String>, in commit: CommitID?) async throws -> HoldList.Texts {
    var tree = SourceTree([])
    if let commit, !paths.isEmpty, try await inputs.source.holds(commit) {
      tree = try await inputs.source.tree(of: commit)
    }
    return Dictionary(
      uniqueKeysWithValues: paths.map { ($0, .text((try? tree.file(at: $0)?.bytes()) ?? [])) })
  }

  /// The files of a source's rules, without an access.yaml that it doesn't apply.
  private var ruleFiles: Set<String> {
    inputs.options.storedFacts?.ignoresAccess ?? inputs.scope.ignoresAccess
      ? [Settings.fileName] : [Settings.fileName, Settings.accessFileName]
  }

  /// Returns the edits of some files that are not live.
  private func edits(
    of paths: Set<String>, from parent: CommitID?, to commit: CommitID, live: CommitID?
  ) async throws -> [String: ValueEdit] {
    let old: HoldList.Texts = try await texts(of: paths, in: parent)
    let current: HoldList.Texts = try await texts(of: paths, in: live)
    var edits: [String: ValueEdit] = [:]
    for (path, text) in try await texts(of: paths, in: commit) {
      let edit = ValueEdit(from: old[path], to: text)
      if edit.separates(text, from: current[path]) { edits[path] = edit }
    }
    return edits
  }

  /// Decrypts the rejected secrets whose ciphertext a commit changes, since their values may be the same.
  private func openRejectedSecrets(
    of holds: inout HoldList, in state: inout PublishedState, for revision: PendingRevision
  ) async throws {
    for (index, hold) in holds.all.enumerated() where hold.rejection.isByOperator {
      let held: [MarkSubject] = hold.subjects.filter {
        !revision.isWayBack || !hold.staged.contains($0)
      }
      let paths = Set(held.compactMap(\.key)).filter {
        hold.state.keys[$0]?.secret != nil && !state.agrees(with: hold.state, on: .key($0))
      }
      guard !paths.isEmpty else { continue }
      if !paths.isSubset(of: hold.state.plaintexts.keys) {
        holds.all[index].state.plaintexts.merge(try await plaintexts(of: paths, in: hold.commit)) {
          $1
        }
        holds.all[index].before.plaintexts.merge(
          try await plaintexts(of: paths, in: hold.base ?? hold.commit)
        ) { $1 }
      }
      state.plaintexts.merge(try await plaintexts(of: paths, in: revision.commit)) { $1 }
    }
  }

  private func plaintexts(of paths: Set<ConfigPath>, in commit: CommitID) async throws
    -> [ConfigPath: Plaintext]
  {
    try await validator?.secrets.open(commit).values.filter { paths.contains($0.key) } ?? [:]
  }
}
