import Compiler
import ConfigModel
import HostSystem

extension SourceRun {
  /// Derives the queue from the commits after the live one.
  ///
  /// Without a rollout, it stops at a first commit that needs none: nothing behind that commit can affect it.
  mutating func makeQueue(
    of commits: ArraySlice<CommitID>, under settings: RolloutSettings, after head: CommitID
  )
    async throws -> RolloutQueue
  {
    let live: PublishedState =
      commits.isEmpty ? PublishedState(.empty, Settings()) : try await liveState(of: head)
    var queue: RolloutQueue = RolloutQueue(
      settings: settings, head: head, live: live, foreign: actual.ownership.foreign)
    var judge: CommitJudge = makeJudge()
    var used: Set<GateMemory.Pair> = []
    for commit in commits {
      let isDecided: Bool = gate.rollout == nil && queue.entries.first?.passesAtOnce == true
      guard !isDecided, queue.entries.count < QueueLimits.lookahead else {
        queue.isComplete = false
        break
      }
      try Task.checkCancellation()
      Watchdog.noteProgress()
      used.insert(GateMemory.Pair(commit: commit, base: queue.base))
      do {
        try await add(commit, to: &queue, by: judge)
      } catch  where queue.entries.count >= max(1, gate.rollout?.commits.count ?? 0) {
        // A commit that can't be validated must not hold up earlier ones. It fails the run when it is first.
        try Task.checkCancellation()
        if case .stale? = error as? ReconcileError { throw error }
        queue.isComplete = false
        break
      }
      if queue.base == commit { judge.live.add(commit) }
    }
    if queue.isComplete {
      gate.memory.examinations = gate.memory.examinations.filter { used.contains($0.key) }
    }
    return queue
  }

  /// Validates a waiting commit against the one before it, without writing anything.
  ///
  /// - Returns: the result, and the compilation if the commit is valid.
  mutating func examine(
    _ facts: CommitFacts, after base: (commit: CommitID, state: PublishedState),
    live: PublishedState,
    by judge: CommitJudge
  ) async throws -> (result: GateMemory.Examination, compilation: Compilation?) {
    let start: Duration = clock.uptime()
    // These describe the live commit's secrets.
    let look: (next: Duration?, problem: String?) = (secrets.nextLook, report.secretProblem)
    defer {
      report.timings.compile += clock.uptime() - start
      (secrets.nextLook, report.secretProblem) = look
    }
    let verdict: CommitJudge.Verdict =
      if let catchUp = gate.catchUp, catchUp.commit == facts.commit { catchUp.verdict } else {
        try await judge.verdict(on: facts, after: base.commit)
      }
    if base.commit == actual.head { gate.verdict = (facts.commit, verdict) }
    switch try await validate(verdict) {
    case .invalid(let diagnostics, let given):
      let premises: [RefusalPremise] = premises(of: diagnostics, after: verdict, given: given)
      return (.invalid(diagnostics, premises: premises), nil)
    case .valid(let keys, let writes, _, _):
      let state: PublishedState = PublishedState(keys, verdict.compilation.settings)
      let changes: [MarkSubject] = state.changes(since: base.state).filter { subject in
        // A secret that was only encrypted again changes nothing for consumers.
        guard case .key(let path) = subject, keys[path]?.secret != nil, writes.values[path] == nil
        else { return true }
        return base.state.keys[path]?.secret == nil || !base.state.agrees(with: live, on: subject)
          || state.mark(of: subject) != live.mark(of: subject)
      }
      let isChanged: Bool = await settingsFile(of: facts.commit) != settingsFile(of: base.commit)
      var proposal: RolloutQueue.Proposal = RolloutQueue.Proposal(state: state, changes: changes)
      proposal.endsBatch = isChanged || state.access != base.state.access
      let puts: [ConfigPath] = changes.compactMap { subject in
        if case .key(let path) = subject, keys[path] != nil { path } else { nil }
      }
      proposal.exposure = verdict.compilation.settings.exposure(of: puts, to: base.state.access)
      return (.valid(proposal), verdict.compilation)
    }
  }

  /// Returns true if an entry has staged changes that a refused commit before it made.
  func carriesRefusedChanges(_ entry: RolloutQueue.Entry) async throws -> Bool {
    guard let parent = entry.facts.parents.first, parent != entry.base, !entry.staged.isEmpty else {
      return false
    }
    guard try await source.holds(parent), let before = try await compileState(of: parent) else {
      return true
    }
    return entry.staged.contains { before.agrees(with: entry.state, on: $0) }
  }

  private mutating func liveState(of head: CommitID) async throws -> PublishedState {
    let compiled: PublishedState? =
      directoryMismatch == nil ? try await state(ofApplied: head) : nil
    return compiled ?? PublishedState(guessedFrom: actual)
  }

  private mutating func add(_ commit: CommitID, to queue: inout RolloutQueue, by judge: CommitJudge)
    async throws
  {
    let facts: CommitFacts = try await summary(of: commit, by: judge).facts
    if let diagnostics = gate.refused[commit] { return queue.add(invalid: facts, diagnostics) }
    let rejection: RejectionRecord? = actual.rejections[commit]
    switch try await examination(of: facts, isRejected: rejection != nil, in: queue, by: judge) {
    case .compiled(let state):
      if let rejection { queue.add(rejected: facts, rejection, state) }
    case .invalid(let diagnostics, _): queue.add(invalid: facts, diagnostics)
    case .valid(let proposal):
      var entry: RolloutQueue.Entry = queue.entry(for: facts, proposal)
      entry.isWayBack = try await isWayBack(entry, in: queue)
      queue.add(entry)
    }
  }

  private mutating func examination(
    of facts: CommitFacts, isRejected: Bool, in queue: RolloutQueue, by judge: CommitJudge
  ) async throws -> GateMemory.Examination {
    let pair: GateMemory.Pair = GateMemory.Pair(commit: facts.commit, base: queue.base)
    switch gate.memory.examinations[pair] {
    case .compiled(let state)? where isRejected: return .compiled(state)
    case .valid(let proposal)?: return isRejected ? .compiled(proposal.state) : .valid(proposal)
    case .invalid(let diagnostics, let premises)? where !isRejected:
      if try await hold(premises) { return .invalid(diagnostics, premises: premises) }
    case .invalid?, .compiled?, nil: break
    }
    let result: GateMemory.Examination
    if isRejected {
      // An operator may reject a commit because its files can't be read. It then holds nothing, and later
      // commits are still staged.
      do { result = .compiled(try await compileState(of: facts.commit)) } catch {
        try Task.checkCancellation()
        return .compiled(nil)
      }
    } else {
      result = try await examine(
        facts, after: (queue.base, queue.baseState), live: queue.live, by: judge
      ).result
    }
    if gate.memory.examinations.count < QueueLimits.examinations {
      gate.memory.examinations[pair] = result
    }
    return result
  }

  /// Returns the bytes of a commit's configsync.yaml; nil if there is none, or if it can't be read.
  private func settingsFile(of commit: CommitID) async -> [UInt8]? {
    try? await source.tree(of: commit).file(at: Settings.fileName)?.bytes()
  }
}
