import Compiler
import RecordModel

/// The conditions under which the gate stages commits, and the cleanup when it no longer does.
extension RolloutGate {
  /// Returns the settings that stage the next commit: the reconciler's own, or else those of the live commit.
  ///
  /// - Parameter next: nil if there is no new commit.
  func settings(before next: CommitID?) async throws -> RolloutSettings? {
    guard !isFirstSync, let head = host.actual.head else { return nil }
    if let own = host.rolloutOptions.settings { return own }
    if let next {
      if let ruling = try await host.summary(of: next, by: host.makeJudge()).rollout {
        return ruling
      }
      // If the live commit's settings are gone, the new ones are better than none.
      guard host.options.acceptsLostHead,
        try await !host.source.holds(head) || host.directoryMismatch != nil
      else {
        return nil
      }
      return readSettings(try await host.source.tree(of: next))?.rollout
    }
    if memory.declared?.commit != head {
      // Without a new commit nothing can go live, so unreadable settings do no harm.
      guard (try? await host.source.hasFetched(head)) == true,
        let tree = try? await host.source.tree(of: head)
      else { return records.current.content?.settings }
      memory.declared = (head, readSettings(tree)?.rollout)
    }
    return memory.declared?.settings
  }

  /// Withdraws the rollout of a suspended source.
  func suspend() async throws {
    guard try await settings(before: nil) != nil || mayHaveLeftovers else { return }
    try await records.read()
    try await records.withdrawRollout(because: "the source is suspended")
  }

  /// Keeps a run from bypassing the rollout settings of a daemon's config file, even while that daemon is down.
  ///
  /// - Throws: `ReconcileError.stagedElsewhere`.
  func checkForForeignGate() async throws {
    guard host.rolloutOptions.defersToDaemon, host.rolloutOptions.settings == nil,
      !host.options.plansAhead,
      let item: StoredItem = try await host.target.item(
        Array(ReservedKeys.registration(of: host.actual.source).utf8)),
      // A corrupt registration says nothing, and the daemon replaces it.
      let registration: RegistrationRecord = try? ReservedKeys.decode(from: item.value),
      registration.hasOwnRollout == true, registration.retirement == nil
    else { return }
    throw ReconcileError.stagedElsewhere(source: host.actual.source)
  }

  /// Deletes the records of a source that has no rollout settings any more.
  func close() async throws {
    if !records.isRead, mayHaveLeftovers { try await records.read() }
    try await records.withdrawRollout(because: "the source has no rollout settings")
    try await records.forgetFailures { _ in true }
  }

  /// Returns the commits after the live one, and withdraws a rollout that a rewrite has removed from the branch.
  func newCommits() async throws -> [CommitID] {
    let commits: [CommitID]
    do {
      commits = try await host.commits()
    } catch let error as ReconcileError where error.unknownHead != nil {
      // Until the loop has fetched again, the source may only be behind.
      guard error.unknownHead == host.options.confirmedHead else { throw error }
      try await records.read()
      // An operator may have accepted the rewrite, and be rolling out the new branch.
      if try await !isOnBranch(records.rollout?.commits.last?.commit) {
        try await records.withdrawRollout(because: "the branch was rewritten")
      }
      throw error
    }
    guard host.options.acceptsRewrite, commits == [host.tip], let head = host.actual.head,
      try await settings(before: host.tip) != nil,
      try await !host.source.isAncestor(head, of: host.tip)
    else { return commits }
    // An accepted rewrite yields only the tip. New commits must not restart its rollout, or escape its hold.
    try await records.read()
    guard let record = records.current.content, record.base == head,
      let first = record.commits.first?.commit, try await isOnBranch(first),
      let later = try await host.source.commits(after: first, to: host.tip)
    else { return commits }
    return [first] + later
  }

  /// True if the reconciler's own settings may have staged a commit before they were removed. Only a loop
  /// checks, and only with a comparison of all keys, so that a commit costs no further request.
  private var mayHaveLeftovers: Bool {
    host.options.isRepeated && host.options.looksForDrift && !isFirstSync
  }

  private func isOnBranch(_ commit: CommitID?) async throws -> Bool {
    guard let commit, try await host.source.hasFetched(commit) else { return false }
    return try await host.source.isAncestor(commit, of: host.tip)
  }

}
