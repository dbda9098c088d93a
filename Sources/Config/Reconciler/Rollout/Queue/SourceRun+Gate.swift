import Compiler
import ConfigModel

/// With `rollout` settings, every commit reaches `settle` through this file, and `RolloutQueue` decides when.
extension SourceRun {
  typealias Observer = (CommitFacts, CommitResult) -> Void

  /// Returns the settings that stage the next commit: the reconciler's own, or else those of the live commit.
  ///
  /// - Parameter next: nil if there is no new commit.
  mutating func gateSettings(before next: CommitID?) async throws -> RolloutSettings? {
    guard !gate.isFirstSync, let head = actual.head else { return nil }
    if let own = gate.options.settings { return own }
    if let next {
      if let ruling = try await summary(of: next, by: makeJudge()).rollout { return ruling }
      // If the live commit's settings are gone, the new ones are better than none.
      guard options.acceptsLostHead, try await !source.holds(head) || directoryMismatch != nil
      else {
        return nil
      }
      return readSettings(try await source.tree(of: next))?.rollout
    }
    if gate.memory.declared?.commit != head {
      // Without a new commit nothing can go live, so unreadable settings do no harm.
      guard (try? await source.hasFetched(head)) == true,
        let tree = try? await source.tree(of: head)
      else { return gate.current.content?.settings }
      gate.memory.declared = (head, readSettings(tree)?.rollout)
    }
    return gate.memory.declared?.settings
  }

  /// Works on the commits until one goes live or all must wait.
  ///
  /// - Parameter commits: the commits after the live one; those that go live or are passed over are removed.
  /// - Returns: true if the live commit has changed, so that other settings may apply.
  mutating func passGate(
    _ commits: inout ArraySlice<CommitID>, under settings: RolloutSettings, _ finished: Observer
  ) async throws -> Bool {
    guard let head = actual.head else { return false }
    if !gate.isRead { try await readGate() }
    var conflicts: Int = 0
    while actual.head == head {
      do {
        if let next = commits.first, case .closed(let freeze) = try await freezeState(before: next)
        {
          try await withdrawRollout(because: "changes are frozen until \(freeze.endText)")
          return false
        }
        let queue: RolloutQueue = try await makeQueue(of: commits, under: settings, after: head)
        guard try await act(on: queue, finished) else { return false }
      } catch ReconcileError.fenced where conflicts < SourceRun.attempts {
        // The monitor and operators write the same records.
        conflicts += 1
        try await rereadGate()
      }
    }
    commits = commits.drop { $0 != actual.head }.dropFirst()
    return true
  }

  /// Carries out the queue's next action.
  ///
  /// - Returns: false if there is nothing more to do.
  private mutating func act(on queue: RolloutQueue, _ finished: Observer) async throws -> Bool {
    let freshness: RolloutQueue.Freshness = await freshness(of: queue)
    let staleTip: CommitID? = freshness == .current ? nil : tip
    try await forgetFailures { queue.hasReleased($0, staleTip: staleTip) }
    switch queue.action(in: try await situation(of: queue, freshness)) {
    case .applyFirst:
      let entry: RolloutQueue.Entry = queue.entries[0]
      var edits: StoreTransaction = .nothing
      if gate.isRead { edits.fences = [gate.current.fence] }
      try await admit(
        entry, of: queue, GatePassage(outcome: entry.outcome(.reverted), edits: edits), finished)
    case .promote: try await promote(queue, finished)
    case .supersede(let commits, let revert): try await supersede(commits, by: revert)
    case .withdraw: try await writeGate(removal(of: gate.current))
    case .start where options.plansAhead: try await planRollout(of: queue, finished)
    case .start:
      try await deleteRefusals(of: queue.entries)
      try await startRollout(of: queue)
    case .skip(let count): try await skip(Array(queue.entries.prefix(count)), of: queue)
    case .retry(let commits): try await liftHolds(of: commits, in: queue)
    case .refuseDecision(let reason): try await writeGate(answering(.refused, because: reason))
    case .wait:
      try await deleteRefusals(of: queue.entries)
      try await reportRefusals(queue.refusals, finished)
      try await listWaitingCommits(of: queue)
      // A single run does not wait for a rollout of commits that it lacks.
      if !options.isRepeated, gate.rollout != nil, queue.entries.isEmpty { report.rollout = nil }
      return false
    }
    return true
  }

  /// Finds out whether commits that the records name, and the queue lacks, are really gone from the branch.
  ///
  /// Only a fetch that begins after the records were read can show that, so a loop makes one in that case.
  private func freshness(of queue: RolloutQueue) async -> RolloutQueue.Freshness {
    guard options.staleness == nil else { return .outdated }
    guard options.isRepeated else { return options.acceptsRewrite ? .current : .unknown }
    var named: [CommitID] = gate.rollout?.commits.map(\.commit) ?? []
    named += [gate.current, gate.failed].compactMap { $0.content?.failure?.commit }
    if let request = gate.request { named.append(request.commit) }
    guard queue.isComplete, named.contains(where: { queue.positions[$0] == nil }) else {
      return .current
    }
    do {
      try await source.refresh()
      return try await source.tip() == tip ? .current : .outdated
    } catch {
      // The loop's next fetch reports the error.
      return .outdated
    }
  }

  private func situation(of queue: RolloutQueue, _ freshness: RolloutQueue.Freshness) async throws
    -> RolloutQueue.Situation
  {
    var situation: RolloutQueue.Situation = RolloutQueue.Situation(
      rollout: gate.rollout, freshness: freshness, decision: gate.request)
    if let rollout = gate.rollout { situation.isIntact = try await isIntact(rollout) }
    if let request = gate.request, request.action == .skip,
      let entry = queue.entries.first(where: { $0.commit == request.commit })
    {
      situation.carriesRefused = try await carriesRefusedChanges(entry)
    }
    return situation
  }

  // MARK: - Going live

  /// Applies the commits of the passed rollout. Each transaction removes its commit from the record, and the
  /// last one deletes the record and the candidate.
  private mutating func promote(_ queue: RolloutQueue, _ finished: Observer) async throws {
    let attempt: Int64? = gate.rollout?.attempt
    for entry in queue.entries {
      guard var record = gate.rollout, record.phase == .passed, record.attempt == attempt,
        record.base == actual.head, record.commits.first?.commit == entry.commit
      else { return }
      let listed: RolloutRecord.Commit = record.commits.removeFirst()
      record.base = entry.commit
      var outcome: RolloutOutcome? = entry.outcome(record.skip == nil ? .passed : .skipped)
      let approvers: [String] = listed.approvals.map(\.by).reduce(into: []) { names, name in
        if !names.contains(name) { names.append(name) }
      }
      outcome?.by = record.skip?.by ?? (approvers.isEmpty ? nil : approvers.joined(separator: ", "))
      outcome?.reason = record.skip?.reason
      // A skip may include commits that change the candidate's keys again. Canaries must not mix the two.
      if record.skip != nil { record.candidateKeys = 0 }
      var edits: StoreTransaction =
        record.commits.isEmpty ? removal(of: gate.current) : try replacing(with: record)
      if record.skip != nil { edits.deletedRanges = removal(of: gate.current).deletedRanges }
      if record.commits.isEmpty, record.skip != nil, record.skip == gate.request {
        edits = edits.merging(try answering(.done))
      }
      guard try await admit(entry, of: queue, GatePassage(outcome: outcome, edits: edits), finished)
      else { return }
      try await readGate()
    }
  }

  /// Notes the next rollout in a plan, and continues as if it had passed.
  private mutating func planRollout(of queue: RolloutQueue, _ finished: Observer) async throws {
    let batch: [RolloutRecord.Commit] = await batch(of: queue)
    report.plannedRollouts.append(PlannedRollout(commits: batch, settings: queue.settings))
    for entry in queue.entries.prefix(batch.count) {
      let passage: GatePassage = GatePassage(outcome: entry.outcome(.passed), edits: .nothing)
      guard try await admit(entry, of: queue, passage, finished) else { return }
    }
  }

  /// Validates an entry against the live commit, and applies it.
  ///
  /// - Returns: false if it is no longer valid, or if a freeze has begun.
  @discardableResult
  private mutating func admit(
    _ entry: RolloutQueue.Entry, of queue: RolloutQueue, _ passage: GatePassage,
    _ finished: Observer
  ) async throws -> Bool {
    guard case .open(let override) = try await freezeState(before: entry.commit) else {
      return false
    }
    let position: Int = queue.positions[entry.commit] ?? 0
    try await reportRefusals(
      queue.refusals.filter { queue.positions[$0.facts.commit] ?? 0 < position }, finished)
    var verdict: CommitJudge.Verdict? =
      gate.verdict?.commit == entry.commit ? gate.verdict?.verdict : nil
    if gate.catchUp?.commit == entry.commit { verdict = gate.catchUp?.verdict }
    gate.verdict = nil
    gate.memory.examinations[GateMemory.Pair(commit: entry.commit, base: entry.base)] = nil
    let result: CommitResult = try await settle(
      entry.facts, by: makeJudge(), validated: verdict, over: override, through: passage)
    report.count(result, of: entry.commit)
    finished(entry.facts, result)
    if case .refused(let diagnostics) = result {
      gate.refused[entry.commit] = diagnostics
      gate.reported.insert(entry.commit)
      return false
    }
    gate.memory.remember(entry.state, of: entry.commit)
    gate.memory.unrefused.remove(entry.commit)
    return true
  }

  private enum FreezeState {
    case open(over: CommitRecord.Override?)
    case closed(Freeze)
  }

  private mutating func freezeState(before commit: CommitID) async throws -> FreezeState {
    let windows: [FreezeWindow] = try await summary(of: commit, by: makeJudge()).freezes
    guard let freeze = try clock.freeze(by: windows) else { return .open(over: nil) }
    if let override = options.freezeOverride ?? gate.rollout?.freezeOverride {
      return .open(over: override)
    }
    report.freeze = freeze
    return options.plansAhead ? .open(over: nil) : .closed(freeze)
  }

  private mutating func reportRefusals(_ refusals: [RolloutQueue.Refusal], _ finished: Observer)
    async throws
  {
    for refusal in refusals where !gate.reported.contains(refusal.facts.commit) {
      let result: CommitResult = try await refuse(refusal.facts, refusal.diagnostics)
      gate.reported.insert(refusal.facts.commit)
      gate.memory.unrefused.remove(refusal.facts.commit)
      report.count(result, of: refusal.facts.commit)
      finished(refusal.facts, result)
    }
  }
}

extension RolloutQueue.Entry {
  fileprivate func outcome(_ result: RolloutOutcome.Result) -> RolloutOutcome? {
    folders.isEmpty
      ? nil : RolloutOutcome(folders: folders.map(\.inside), before: base, result: result)
  }
}
