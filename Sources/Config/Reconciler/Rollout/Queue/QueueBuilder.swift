import Compiler
import HostSystem
import RecordModel

/// Validates the waiting commits in order, and derives a `RolloutQueue` from the results. It writes nothing.
final class QueueBuilder {
  private let run: SourceRun
  private let records: GateRecords
  private let history: AppliedHistory
  var catchUp: SourceRun.CatchUp?
  /// The queued commits that turned out to be invalid when their turn came.
  var refused: [CommitID: [Diagnostic]] = [:]
  /// The last verdict against the live commit, which spares a second compilation.
  private var lastVerdict: (commit: CommitID, verdict: CommitJudge.Verdict)?

  init(for run: SourceRun, records: GateRecords) {
    self.run = run
    self.records = records
    history = AppliedHistory(run: run)
  }

  /// Returns a commit's verdict against the live commit, if it is known. It is valid for one use.
  func takeVerdict(on commit: CommitID) -> CommitJudge.Verdict? {
    defer { lastVerdict = nil }
    if catchUp?.commit == commit { return catchUp?.verdict }
    return lastVerdict?.commit == commit ? lastVerdict?.verdict : nil
  }

  /// Derives the queue from the commits after the live one.
  ///
  /// Without a rollout, it stops at a first commit that needs none: nothing behind that commit can affect it.
  func makeQueue(
    of commits: ArraySlice<CommitID>, under settings: RolloutSettings, after head: CommitID
  )
    async throws -> RolloutQueue
  {
    let live: PublishedState =
      commits.isEmpty ? PublishedState(.empty, Settings()) : try await liveState(of: head)
    var queue: RolloutQueue = RolloutQueue(
      settings: settings, head: head, live: live, foreign: run.actual.ownership.foreign)
    var judge: CommitJudge = run.makeJudge()
    var used: Set<GateMemory.Pair> = []
    for commit in commits {
      let isDecided: Bool = records.rollout == nil && queue.entries.first?.passesAtOnce == true
      guard !isDecided, queue.entries.count < QueueLimits.lookahead else {
        queue.isComplete = false
        break
      }
      try Task.checkCancellation()
      Watchdog.noteProgress()
      used.insert(GateMemory.Pair(commit: commit, base: queue.base))
      do {
        try await add(commit, to: &queue, by: judge)
      } catch  where queue.entries.count >= max(1, records.rollout?.commits.count ?? 0) {
        // A commit that can't be validated must not hold up earlier ones. It fails the run when it is first.
        try Task.checkCancellation()
        if case .stale? = error as? ReconcileError { throw error }
        queue.isComplete = false
        break
      }
      if queue.base == commit { judge.live.add(commit) }
    }
    if queue.isComplete {
      run.gateMemory.examinations = run.gateMemory.examinations.filter { used.contains($0.key) }
    }
    return queue
  }

  /// Validates a waiting commit against the one before it, without writing anything.
  ///
  /// - Returns: the result, and the compilation if the commit is valid.
  func examine(
    _ facts: CommitFacts, after base: (commit: CommitID, state: PublishedState),
    live: PublishedState,
    by judge: CommitJudge
  ) async throws -> (result: GateMemory.Examination, compilation: Compilation?) {
    let start: Duration = run.clock.uptime()
    // These describe the live commit's secrets.
    let look: (next: Duration?, problem: String?) = (run.secrets.nextLook, run.report.secretProblem)
    defer {
      run.report.timings.compile += run.clock.uptime() - start
      (run.secrets.nextLook, run.report.secretProblem) = look
    }
    let verdict: CommitJudge.Verdict =
      if let catchUp, catchUp.commit == facts.commit { catchUp.verdict } else {
        try await judge.verdict(on: facts, after: base.commit)
      }
    if base.commit == run.actual.head { lastVerdict = (facts.commit, verdict) }
    switch try await run.validate(verdict) {
    case .invalid(let diagnostics, let given):
      let premises: [RefusalPremise] = run.premises(of: diagnostics, after: verdict, given: given)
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
    guard try await run.source.holds(parent), let before = try await run.compileState(of: parent)
    else {
      return true
    }
    return entry.staged.contains { before.agrees(with: entry.state, on: $0) }
  }

  /// Leaves out a service that waits for its first keys, since it can't be a canary. A prefix stays
  /// staged if its consumers exit during the rollout.
  private func followedPrefixes(under prefix: ConfigPath) async throws -> Set<String> {
    var items: [StoredItem] = []
    do {
      items = try await run.target.items(
        under: Array(ReservedKeys.consumers(of: prefix.inside).utf8))
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      // Staging is the safe assumption, and the rollout then reports the missing permission.
      return [prefix.inside]
    }
    let running: [ConsumerRecord] = ConsumerRecord.all(
      in: items.map { ($0.key, $0.value, $0.lease) })
    return Set(
      running.filter { $0.accepted != nil }.map(\.prefix)
        + (records.rollout?.commits.flatMap(\.folders) ?? []))
  }

  private func liveState(of head: CommitID) async throws -> PublishedState {
    let compiled: PublishedState? =
      run.directoryMismatch == nil ? try await history.state(ofApplied: head) : nil
    return compiled ?? PublishedState(guessedFrom: run.actual)
  }

  private func add(_ commit: CommitID, to queue: inout RolloutQueue, by judge: CommitJudge)
    async throws
  {
    let facts: CommitFacts = try await run.summary(of: commit, by: judge).facts
    if let diagnostics = refused[commit] { return queue.add(invalid: facts, diagnostics) }
    let rejection: RejectionRecord? = run.actual.rejections[commit]
    switch try await examination(of: facts, isRejected: rejection != nil, in: queue, by: judge) {
    case .compiled(let state):
      if let rejection { queue.add(rejected: facts, rejection, state) }
    case .invalid(let diagnostics, _): queue.add(invalid: facts, diagnostics)
    case .valid(let proposal):
      if queue.followed == nil, queue.createsPrefix(proposal) {
        queue.followed = try await followedPrefixes(under: queue.live.prefix)
      }
      var entry: RolloutQueue.Entry = queue.entry(for: facts, proposal)
      entry.isWayBack = try await history.isWayBack(entry, in: queue)
      if !entry.isWayBack { try await openAbortedSecrets(in: &entry, &queue) }
      queue.add(entry)
    }
  }

  /// Decrypts the aborted secrets whose ciphertext an entry changes, since their values may be the same.
  private func openAbortedSecrets(in entry: inout RolloutQueue.Entry, _ queue: inout RolloutQueue)
    async throws
  {
    for (index, hold) in queue.holds.enumerated() where hold.rejection.isByOperator {
      var paths: Set<ConfigPath> = []
      for case .key(let path) in hold.subjects
      where hold.state.keys[path]?.secret != nil
        && !entry.state.agrees(with: hold.state, on: .key(path))
      {
        paths.insert(path)
      }
      guard !paths.isEmpty else { continue }
      if !paths.isSubset(of: hold.state.plaintexts.keys) {
        queue.note(plaintexts: try await plaintexts(of: paths, in: hold.commit), ofHold: index)
      }
      entry.state.plaintexts.merge(try await plaintexts(of: paths, in: entry.commit)) { $1 }
    }
  }

  private func plaintexts(of paths: Set<ConfigPath>, in commit: CommitID) async throws
    -> [ConfigPath: Plaintext]
  {
    let nextLook: Duration? = run.secrets.nextLook
    defer { run.secrets.nextLook = nextLook }
    let compilation: Compilation = compileValues(
      try await run.source.tree(of: commit), cache: run.cache)
    return await run.secrets.open(compilation, of: run.actual.source).values.filter {
      paths.contains($0.key)
    }
  }

  private func examination(
    of facts: CommitFacts, isRejected: Bool, in queue: RolloutQueue, by judge: CommitJudge
  ) async throws -> GateMemory.Examination {
    let pair: GateMemory.Pair = GateMemory.Pair(commit: facts.commit, base: queue.base)
    switch run.gateMemory.examinations[pair] {
    case .compiled(let state)? where isRejected: return .compiled(state)
    case .valid(let proposal)?: return isRejected ? .compiled(proposal.state) : .valid(proposal)
    case .invalid(let diagnostics, let premises)? where !isRejected:
      if try await run.hold(premises) { return .invalid(diagnostics, premises: premises) }
    case .invalid?, .compiled?, nil: break
    }
    let result: GateMemory.Examination
    if isRejected {
      // An operator may reject a commit because its files can't be read. It then holds nothing, and later
      // commits are still staged.
      do { result = .compiled(try await run.compileState(of: facts.commit)) } catch {
        try Task.checkCancellation()
        return .compiled(nil)
      }
    } else {
      result = try await examine(
        facts, after: (queue.base, queue.baseState), live: queue.live, by: judge
      ).result
    }
    if run.gateMemory.examinations.count < QueueLimits.examinations {
      run.gateMemory.examinations[pair] = result
    }
    return result
  }

  /// Returns the bytes of a commit's configsync.yaml; nil if there is none, or if it can't be read.
  private func settingsFile(of commit: CommitID) async -> [UInt8]? {
    try? await run.source.tree(of: commit).file(at: Settings.fileName)?.bytes()
  }
}
