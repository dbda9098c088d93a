import Compiler
import RecordModel

/// Gathers the facts for `Backlog`, and carries out its decision.
extension RolloutGate {
  enum Progress {
    case turn(CommitTurn)
    /// Records have changed or entries were released, so the gate must look again.
    case again
    case done
  }

  var finder: RevertFinder { RevertFinder(host: host, memory: memory) }

  func decide(
    after files: LiveFiles, under settings: RolloutSettings?, reporting finished: Observer
  ) async throws -> Progress {
    let found: RevertFinder.Result = try await finder.reverts(among: commits, under: settings)
    let reverts: [CommitID: IsolatedRevert] = found.valid.filter {
      !failedAmendments.contains($0.value.claim.facts.commit)
    }
    var backlog: Backlog = try await makeBacklog(after: files, reverts: reverts)
    // Consumers that keep newer values can't be canaries, so the store first returns to the commit that they have.
    if settings != nil,
      let index: Int = backlog.commits.firstIndex(where: { $0.id == host.actual.provenCommit })
    {
      backlog.provenCount = index + 1
      backlog.catchUpCount = index + 1
      backlog.replayCount = index + 1
    }
    var queue: RolloutQueue?
    var revisions: [[CommitID]] = []
    if let next: CommitID = commits.first,
      case .closed(let freeze) = try await freezeState(before: next)
    {
      backlog.isFrozen = true
      // Their authors expect them to pass the freeze, in which nothing else is validated.
      if backlog.policy == .always { try await reportRefusals(found.unauthorized, finished) }
      try await records.withdrawRollout(because: "changes are frozen until \(freeze.endText)")
    } else if outage == nil {
      var examined: RolloutQueue = try await builder.makeQueue(
        of: &backlog, under: settings ?? RolloutSettings(folders: [], steps: []), after: files)
      complete(&backlog, from: examined)
      let passed: [CommitID] =
        records.rollout?.phase == .passed ? records.rollout?.commits.map(\.commit) ?? [] : []
      revisions = examined.replacingCandidates(in: backlog.revisions(), except: Set(passed))
      if backlog.catchUpCount == 0 { examined.supersession = examined.findSupersession() }
      if let refusal: RolloutQueue.Refusal = examined.join(into: revisions) {
        builder.refused[refusal.facts.commit] = refusal.diagnostics
        return .again
      }
      queue = examined
    }
    let isDelayed: Bool =
      queue?.entries.first?.passesAtOnce == false && records.rollout?.phase != .passed
    switch backlog.nextStep(among: revisions, isDelayed: isDelayed) {
    case .rollBackFirst(let commit):
      guard let revert: IsolatedRevert = reverts[commit] else {
        preconditionFailure("only reverts have keys")
      }
      pendingRevert = revert.claim.facts.commit
      return .turn(try await turn(of: revert, in: backlog, under: settings))
    case .reapplyHead:
      return .turn(try await turn(reapplying: files.commit))
    case .apply, .wait:
      if let outage { throw outage }
      guard let queue else { return .done }
      impasse = revisions.isEmpty ? impasse(in: backlog, after: files) : nil
      return try await advance(queue, reporting: finished) ? .again : .done
    }
  }

  /// - Returns: false if there is nothing more to do.
  private func advance(_ queue: RolloutQueue, reporting finished: Observer) async throws -> Bool {
    try await host.noteBranch(includesRollback: !queue.entries.isEmpty)
    if queue.isStaged { return try await act(on: queue, finished) }
    guard !queue.entries.isEmpty else {
      try await reportRefusals(queue.refusals, finished)
      return false
    }
    release = unstagedRelease(of: queue)
    return true
  }

  // MARK: - Facts

  private func makeBacklog(after files: LiveFiles, reverts: [CommitID: IsolatedRevert]) async throws
    -> Backlog
  {
    var backlog = Backlog(commits: [])
    for commit in commits {
      var isRollback: Bool = reverts[commit] != nil
      if files.isAhead, !isRollback {
        isRollback = try await finder.claims(in: commit, after: files.commit).contains {
          $0.facts.commit == commit
        }
      }
      let mergesRejected: Bool = try await finder.joinsRevertWithRejected(commit)
      backlog.commits.append(
        Backlog.Commit(
          id: commit, isRollback: isRollback || mergesRejected, mergesRejected: mergesRejected,
          rollbackKeys: reverts[commit]?.keys))
    }
    if let next: CommitID = commits.first {
      backlog.policy = try await host.summary(of: next, by: host.makeJudge()).rollbacks
    }
    backlog.replayCount = backlog.commits.firstIndex { $0.id == replayEnd }.map { $0 + 1 } ?? 0
    switch host.actual.mode {
    case .overridden:
      backlog.catchUpCount = commits.count
      guard !failedAmendments.contains(files.commit) else { break }
      backlog.overridingKeys = try await builder.window.state(of: LiveFiles(files.commit))?.keys
    case .catchingUp(let time):
      for commit in commits {
        if try await host.source.facts(of: commit).isNewer(than: time) { break }
        backlog.catchUpCount += 1
      }
    case .following, .suspended, .rolledBack, .replaying: break
    }
    return backlog
  }

  /// Adds the facts that are known once the commits have been validated.
  private func complete(_ backlog: inout Backlog, from queue: RolloutQueue) {
    // An operator may have overridden a bad value, which a commit before its revert would bring back.
    var overrides: [ConfigPath: KeySpace.Item?] = [:]
    for case .key(let path) in queue.entries.dropFirst().flatMap(\.changes) {
      guard var item: KeySpace.Item = queue.live.keys[path], item.secret == nil,
        !host.actual.locked.contains(path),
        case let stored = host.actual.items[path], stored?.holds(item.value) != true
      else { continue }
      item.value = stored?.plaintext?.exposed ?? []
      overrides.updateValue(stored == nil ? nil : item, forKey: path)
    }
    backlog.live = KeySpace(
      items: queue.live.keys.items.applying(overrides.sorted { $0.key < $1.key }))
    backlog.catchUpCount = catchUpEnd(in: backlog, isStaged: queue.isStaged).map { $0 + 1 } ?? 0
  }

  /// Returns the index of the commit that a catch-up must reach; nil if there is none.
  private func catchUpEnd(in backlog: Backlog, isStaged: Bool) -> Int? {
    let range: ArraySlice<Backlog.Commit> = backlog.commits.prefix(backlog.catchUpCount)
    // A catch-up ends at its last valid commit. If that has since failed its rollout, no older one may take its place.
    let end: Int? = range.lastIndex {
      $0.standing == .valid
        || isStaged && host.actual.rejectionRevisions[$0.id] ?? 0 > host.actual.suspensionRevision
    }
    // Nor may it end before the commit that consumers had, even if that can't be applied right now.
    if let proven: Int = range.firstIndex(where: {
      $0.id == host.actual.provenCommit && $0.standing != .rejected
    }) {
      return max(end ?? proven, proven)
    }
    guard let end, host.actual.restore != nil else { return end }
    if let unopened: Int = range[end...].lastIndex(where: \.lacksSecret) { return unopened }
    guard backlog.policy == .always else { return end }
    // A revert behind a broken commit may have been live, and the value that it undid must not return.
    let reverts: [CommitID] = range.map(\.id).filter { memory.claims[$0]?.isEmpty == false }
    return backlog.lastRevert(undoingCommitAt: end, among: Set(reverts)) ?? end
  }

  /// Returns the reason why valid commits wait, unless a refusal or suspension shows it.
  private func impasse(in backlog: Backlog, after files: LiveFiles) -> String? {
    guard host.actual.hold == nil else { return nil }
    if let revert: CommitID = files.reverts.last, backlog.commits.last?.includesRollbacks != true {
      return
        "the rollback \(revert.short) is live, but is not on the branch. Push it, or discard it with 'configsync resume --force --reason TEXT'"
    }
    guard backlog.commits.last?.standing == .valid,
      backlog.commits.contains(where: {
        $0.standing == .valid && ($0.mergesRejected || !$0.isRollback)
      })
    else { return nil }
    return
      "commits wait, because a rollback must not publish the rejected commit before it. Revert the rejected commit"
  }

  // MARK: - Amendments

  private func turn(
    of revert: IsolatedRevert, in backlog: Backlog, under settings: RolloutSettings?
  ) async throws -> CommitTurn {
    let facts: CommitFacts = try await host.summary(
      of: revert.claim.facts.commit, by: host.makeJudge()
    ).facts
    var turn = CommitTurn(
      facts: facts, verdict: revert.verdict, files: revert.files, revert: revert.claim.origin)
    if backlog.isFrozen {
      turn.freezeOverride = CommitRecord.Override(
        by: facts.changeAuthor.name, reason: "rollbacks: always")
    }
    // If only a freeze is in the way, the result is the commit itself.
    if commits.first == facts.commit, host.actual.liveFiles?.isAhead == false,
      try await revert.tree.changes(since: host.source.tree(of: facts.commit)).isEmpty
    {
      turn.files = nil
    }
    guard let settings else { return turn }
    let folders: [String] = revert.stagedFolders(under: settings)
    var passage = GatePassage(
      outcome: folders.isEmpty
        ? nil : RolloutOutcome(folders: folders, before: revert.files.commit, result: .reverted),
      edits: .nothing)
    // A candidate could hide the rollback from its canaries. Other teams' rollouts continue.
    let tried: [String] =
      records.rollout.map { $0.commits.flatMap(\.folders) + $0.prefixes.map(\.prefix) } ?? []
    if revert.changes.contains(where: { change in
      tried.contains { change.key.inside.utf8.starts(with: $0.utf8) }
    }) {
      passage.edits = records.removal(of: records.current)
    }
    turn.passage = passage
    return turn
  }

  private func turn(reapplying head: CommitID) async throws -> CommitTurn {
    let compilation: Compilation = try await host.makeJudge().files.compile(
      host.source.tree(of: head))
    return CommitTurn(
      facts: try await host.source.facts(of: head),
      verdict: CommitJudge.Verdict(compilation: compilation, signatures: []), files: LiveFiles(head)
    )
  }
}
