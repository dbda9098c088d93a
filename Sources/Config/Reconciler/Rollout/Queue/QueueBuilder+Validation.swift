import Compiler
import RecordModel

extension QueueBuilder {

  /// Makes sure that this run has validated each commit of an entry, and returns the last verdict.
  ///
  /// - Returns: nil if one is no longer valid. The next queue then lacks it.
  func confirm(_ entry: RolloutQueue.Entry, in queue: RolloutQueue) async throws -> CommitJudge
    .Verdict?
  {
    var judge: CommitJudge = host.makeJudge()
    let unapplied = queue.entries.drop { $0.base != host.actual.head }.prefix {
      $0.commit != entry.commit
    }
    for earlier in unapplied.flatMap(\.members) { judge.live.add(earlier.commit) }
    var base: CommitID = entry.base
    var last: CommitJudge.Verdict?
    for facts in entry.members {
      let verdict: CommitJudge.Verdict = try await verdict(on: facts, after: base, by: judge)
      guard verdict.compilation.keySpace != nil else {
        refused[facts.commit] = verdict.compilation.diagnostics
        return nil
      }
      judge.live.add(facts.commit)
      base = facts.commit
      last = verdict
    }
    return last
  }

  /// Returns the result for a commit after those in the queue, from the cache if it still holds.
  func examination(
    of facts: CommitFacts, isRejected: Bool, in queue: RolloutQueue, by judge: CommitJudge
  ) async throws -> GateMemory.Examination {
    let pair = GateMemory.Pair(commit: facts.commit, base: queue.base)
    if !isRejected, let diagnostics: [Diagnostic] = refused[facts.commit] {
      memory.examinations[pair] = nil
      return .invalid(diagnostics, premises: [])
    }
    switch memory.examinations[pair] {
    case .compiled(let state)? where isRejected: return .compiled(state)
    case .valid(let proposal)?: return isRejected ? .compiled(proposal.state) : .valid(proposal)
    case .invalid(let diagnostics, let premises, let keys)? where !isRejected:
      if try await host.hold(premises) {
        return .invalid(diagnostics, premises: premises, revertKeys: keys)
      }
    case .invalid?, .compiled?, nil: break
    }
    let result: GateMemory.Examination
    if isRejected {
      // An operator may reject a commit because its files can't be read. It then holds nothing, and later
      // commits are still staged.
      guard queue.isStaged,
        var state: PublishedState = try? await host.compileState(of: facts.commit)
      else {
        try Task.checkCancellation()
        return .compiled(nil)
      }
      state.keys = missing.applied(to: state.keys)
      result = .compiled(state)
    } else if queue.base == queue.head, missing.isEmpty,
      let known: [Diagnostic] = host.cachedRefusal(of: facts.commit)
    {
      return .invalid(known, premises: [])
    } else {
      result = try await examine(facts, in: queue, by: judge)
    }
    if memory.examinations.count < QueueLimits.examinations { memory.examinations[pair] = result }
    return result
  }

  private func verdict(on facts: CommitFacts, after base: CommitID, by judge: CommitJudge)
    async throws -> CommitJudge.Verdict
  {
    let pair = GateMemory.Pair(commit: facts.commit, base: base)
    if let known: CommitJudge.Verdict = verdicts[pair] { return known }
    let start: Duration = host.clock.uptime()
    defer { compileTime += host.clock.uptime() - start }
    let verdict: CommitJudge.Verdict = try await judge.verdict(on: facts, after: base)
    if verdicts.count < QueueLimits.examinations { verdicts[pair] = verdict }
    return verdict
  }

  private func examine(_ facts: CommitFacts, in queue: RolloutQueue, by judge: CommitJudge)
    async throws -> GateMemory.Examination
  {
    let verdict: CommitJudge.Verdict = try await verdict(on: facts, after: queue.base, by: judge)
    var diagnostics: [Diagnostic] = verdict.compilation.diagnostics
    var given: [RefusalPremise] = []
    // A commit that need not wait is checked against the store when it is applied.
    if let keys: KeySpace = verdict.compilation.keySpace, !queue.isStaged, host.actual.hold == nil {
      return .valid(await proposal(of: facts, verdict: verdict, keys: keys, in: queue))
    }
    switch try await host.preview(verdict) {
    case .invalid(let found, let premises): (diagnostics, given) = (found, premises)
    case .valid(let keys, let writes, _, _):
      var proposal: RolloutQueue.Proposal = await proposal(
        of: facts, verdict: verdict, keys: keys, in: queue)
      let (base, state) = (queue.baseState, proposal.state)
      if !missing.isEmpty {
        proposal.storedSecrets = Set(
          KeySpaceDiff(from: queue.live.keys, to: keys).changes.filter {
            $0.new?.secret != nil && writes.values[$0.key] == nil
          }.map(\.key))
      }
      // A secret that was only encrypted again changes nothing for consumers.
      proposal.changes.removeAll { subject in
        guard case .key(let path) = subject, keys[path]?.secret != nil, writes.values[path] == nil
        else { return false }
        return base.keys[path]?.secret != nil && base.agrees(with: queue.live, on: subject)
          && state.mark(of: subject) == queue.live.mark(of: subject)
      }
      return .valid(proposal)
    }
    return .invalid(
      diagnostics, premises: host.premises(of: diagnostics, after: verdict, given: given),
      revertKeys: try await revertKeys(
        of: facts, verdict: verdict, after: queue.base, in: judge.files))
  }

  private func proposal(
    of facts: CommitFacts, verdict: CommitJudge.Verdict, keys: KeySpace, in queue: RolloutQueue
  ) async -> RolloutQueue.Proposal {
    let settings: Settings = verdict.compilation.settings
    let state = PublishedState(missing.applied(to: keys), settings)
    let isChanged: Bool = await settingsFile(of: facts.commit) != settingsFile(of: queue.base)
    return RolloutQueue.Proposal(
      state: state, keys: keys, settings: settings, changes: state.changes(since: queue.baseState),
      revert: verdict.revert, endsBatch: isChanged || state.access != queue.baseState.access)
  }

  /// Returns the keys of `base` with only the change of a refused revert, which still shows what
  /// the branch has taken back. While a rollback is missing, any commit may be its revert.
  private func revertKeys(
    of facts: CommitFacts, verdict: CommitJudge.Verdict, after base: CommitID, in files: FileHistory
  ) async throws -> KeySpace? {
    guard let revert: CommitFacts = verdict.revert ?? (missing.isEmpty ? nil : facts),
      let parent: CommitID = revert.parents.first
    else { return nil }
    let isUnauthorized: Bool =
      facts.parents.contains(base)
      && verdict.isUnauthorized
    if isUnauthorized, missing.isEmpty { return nil }
    return try await files.keys(
      of: LiveFiles(base).adding(LiveFiles.Rollback(commit: revert.commit, parent: parent)))
  }

  /// Returns the bytes of a commit's configsync.yaml; nil if there is none, or if it can't be read.
  private func settingsFile(of commit: CommitID) async -> [UInt8]? {
    try? await host.source.tree(of: commit).file(at: Settings.fileName)?.bytes()
  }
}
