import Checkout
import Compiler
import ConfigSyncClient
import GitSource
import Operations
import Reconciler
import RecordModel
import Records
import StoreModel
import Synchronization

/// The wait for the store, which precedes that for consumers.
extension WaitCommand {
  /// Returns the revision; nil if the store does not have it yet.
  func reached(_ client: ConfigClient, _ progress: Progress) async throws -> Int64? {
    if isTime { return try await client.revision(named: revision, of: source) }
    switch try await checkout(in: client, progress)?.progress(
      of: revision, in: client.records(), now: ReconcilerClock.system.now())
    {
    case .served(let applied):
      if progress.clone?.hasRemote == true {
        printError("configsync: note: the cluster is 'configsync dev'")
      }
      return applied
    case .failed(let reason): throw CommandFailure(.no, printableLine(reason))
    case .waiting(let reason):
      noteEventually(reason, progress)
      return nil
    case nil: return try await reachedInOrder(client, progress)
    }
  }

  /// Returns nil unless the commit's source is that of `configsync dev`.
  private func checkout(in client: ConfigClient, _ progress: Progress) async throws
    -> FollowedCheckout?
  {
    if let known: FollowedCheckout? = progress.checkout.withLock({ $0 }) { return known }
    guard mayBeCommit else { return nil }
    let statuses: [SourceStatus] = try await CommitTracker(
      of: revision, in: source, records: client.records(), clone: nil
    ).statuses()
    let found: FollowedCheckout? = statuses.lazy.compactMap {
      FollowedCheckout(of: $0, clone: progress.clone)
    }.first
    if statuses.contains(where: { $0.head != nil }) {
      progress.checkout.withLock { $0 = .some(found) }
    }
    return found
  }

  /// Does the same as `reached` for sources whose branches only advance.
  private func reachedInOrder(_ client: ConfigClient, _ progress: Progress) async throws -> Int64? {
    let commit: Substring = revision.prefix(9)
    let tracker: CommitTracker = try await tracker(of: revision, in: client, clone: progress.clone)
    let fate: CommitFate =
      mayBeCommit
      ? try await tracker.fate(searching: progress.nextSearchLimit()) {
        await isInSync($0, client, progress)
      } : .pending
    switch fate {
    case .staged(let rollout):
      let id: CommitID? = rollout.record.commits.map(\.commit).first {
        $0.text.hasPrefix(revision.lowercased())
      }
      note("\(commit) is staged, not live: \(rollout.description(of: id))", progress)
      return nil
    case .undecided(let other):
      let problems: String? = try await client.records().status(of: other)?.obstacles
      note(
        "source \(other) follows the same repository and has not applied \(commit)"
          + (problems.map { ": " + $0 } ?? "") + ". To wait for one source, pass --source", progress
      )
      return nil
    case .queued:
      note("\(commit) is queued behind the rollout of an earlier commit", progress)
      return nil
    case .rolloutFailed(let rollout):
      throw CommandFailure(.no, printableLine("\(commit) is not live: \(rollout.description())"))
    case .live(let applied): return applied
    case .superseded(let applied):
      printError("configsync: the store has later commits than \(commit)")
      return applied
    case .refused:
      let finding: String? = try await tracker.statuses().flatMap(\.openRefusals).first {
        $0.record.facts.commit.text.hasPrefix(revision.lowercased())
      }?.firstFinding
      throw CommandFailure(
        .no,
        printableLine(
          "the commit \(commit) was refused: " + (finding.map { $0 + "; " } ?? "")
            + "'configsync show \(commit)' has the details"))
    case .withdrawn:
      throw CommandFailure(.no, "the commit \(commit) was undone by an emergency rollback")
    case .removed:
      throw CommandFailure(.no, "the commit \(commit) was removed when the branch was rewritten")
    case .stopped(let reason):
      throw CommandFailure(
        .no, "the store has a later commit, and its source is stopped: \(printableLine(reason))")
    case .pending:

      guard let number = Int64(revision), String(number) == revision else {
        try await explainAbsence(from: tracker.statuses(), client, progress)
        return nil
      }
      progress.obstacle.withLock { $0 = "the store has not reached \(revision)" }
      let now: Int64 = try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision
      return number <= now ? number : nil
    }
  }

  /// Says what `status` knows about sources that have not seen the commit.
  private func explainAbsence(
    from sources: [SourceStatus], _ client: ConfigClient, _ progress: Progress
  ) async throws {
    // The commit may have arrived since the last look.
    guard !sources.contains(where: { $0.head?.commit.text == revision }) else { return }
    let start: String = "the store has not reached \(revision.prefix(9)): "
    let obstacles: [String] = sources.compactMap(\.obstacles)
    var states: [String] = []
    for status in sources {
      let poll: String? = try await status.lastPoll(
        now: ReconcilerClock.system.now(), secondsSinceRenewal: client.secondsSinceRenewal)
      let branch: String =
        status.branch.flatMap { $0 == "HEAD" ? progress.clone?.defaultBranch : $0 } ?? "its branch"
      let position = BranchPosition(of: revision, for: status, in: progress.clone)
      let advice: String =
        if let step: String = position?.advice,
          status.reconciler != nil || position?.isUnmerged == true
        {
          ", and " + step
        } else if status.reconciler == nil {
          ", and has no reconciler, so run 'configsync apply'"
        } else if position == nil, poll ?? "" > progress.startTime {
          ". Check that the commit is pushed to \(branch)"
        } else {
          ", and waits for its next poll; 'configsync sync' polls at once"
        }
      states.append(
        "source \(status.name) is at \(status.head?.commit.short ?? "no commit")" + advice)
    }
    let text: String =
      start
      + (sources.isEmpty
        ? "it has no source\(source.map { " '\($0)'" } ?? "") yet; see 'configsync source list'"
        : (obstacles.isEmpty ? states : obstacles).joined(separator: "; "))
    noteEventually(text, progress)
  }

  /// Prints an obstacle only if it outlasts an ordinary poll.
  private func noteEventually(_ text: String, _ progress: Progress) {
    progress.obstacle.withLock { $0 = text }
    if .now > progress.start + Self.quietPeriod { note(text, progress) }
  }

  private func isInSync(_ name: String, _ client: ConfigClient, _ progress: Progress) async -> Bool
  {
    if let known: Bool = progress.syncs.withLock({ $0[name] }) { return known }
    note(
      "source \(name) follows the same repository and has not applied \(revision.prefix(9)). Outside a clone, only a sync can show whether it has to",
      progress)
    // A user who may not ask for a sync keeps waiting.
    let result: SyncRecord.Result? = try? await client.sync(
      name, by: cluster.operatorName, timeout: Delivery.syncTimeout)
    progress.syncs.withLock { $0[name] = result?.outcome == .synced }
    return result?.outcome == .synced
  }
}
