import RecordModel

extension RolloutGate {
  private var window: RevertWindow { RevertWindow(host: host, memory: memory) }

  /// Passes an operator's rejection on to the commit that has its values after an amend or a rebase.
  ///
  /// - Returns: true if it has rejected a commit, so that the queue is outdated.
  func transferRejection(in queue: RolloutQueue) async throws -> Bool {
    guard queue.entries.contains(where: { !$0.staged.isEmpty }) else { return false }
    let failed: [CommitID] = [records.current, records.failed].compactMap {
      $0.content?.failure?.commit
    }
    let recent = host.actual.rejectionRevisions.filter {
      $0.value > host.actual.headRevision || failed.contains($0.key)
    }
    for (commit, _) in recent.sorted(by: { ($0.value, $0.key.text) > ($1.value, $1.key.text) })
      .prefix(QueueLimits.batch)
    {
      guard queue.positions[commit] == nil, var rejection = host.actual.rejections[commit],
        rejection.isByOperator,
        rejection.retriedFrom == nil,
        let heir: RolloutQueue.Entry = try await heir(of: commit, in: queue)
      else { continue }
      var edits = StoreTransaction(
        fences: [heir.commit, commit].map(records.rejectionFence), puts: [], deletes: [])
      edits.puts.append((edits.fences[0].key, try ReservedKeys.encode(rejection)))
      rejection.retriedFrom = heir.commit
      edits.puts.append((edits.fences[1].key, try ReservedKeys.encode(rejection)))
      for stored in [records.current, records.failed] {
        guard var record: RolloutRecord = stored.content, record.failure?.commit == commit else {
          continue
        }
        record.failure?.commit = heir.commit
        record.commits = record.commits.map { $0.commit == commit ? heir.listed : $0 }
        edits.fences.append(stored.fence)
        edits.puts.append((stored.key, try ReservedKeys.encode(record)))
      }
      try await records.write(edits)
      try await host.rereadRejections()
      return true
    }
    return false
  }

  /// Returns the first entry that stages a value which a commit outside the branch introduced.
  private func heir(of commit: CommitID, in queue: RolloutQueue) async throws
    -> RolloutQueue.Entry?
  {
    guard try await host.source.hasFetched(commit),
      try await !host.source.isAncestor(commit, of: host.tip),
      let rejected: PublishedState = try await window.state(of: LiveFiles(commit)),
      let parent: CommitID = try await host.source.facts(of: commit).parents.first
    else { return nil }
    let change = SuspectChange(
      before: try await window.state(of: LiveFiles(parent)) ?? queue.live, after: rejected)
    let subjects: [MarkSubject] = rejected.changes(since: change.before)
    for entry in queue.entries
    where !entry.isWayBack
      && subjects.contains(where: {
        entry.staged.contains($0) && change.isCarried(by: entry.state, in: $0)
      })
    {
      if try await !host.source.isAncestor(entry.commit, of: commit) { return entry }
    }
    return nil
  }
}
