import RecordModel

extension RolloutGate {
  /// The entries at the front of a queue that may go live, one turn each.
  struct Release {
    enum Cause {
      /// The entry changes no staged key, or returns to a recent state.
      case unstaged
      case passed(attempt: Int64?)
      /// A plan assumes that the rollout passes.
      case planned
    }

    let cause: Cause
    let queue: RolloutQueue
    var entries: ArraySlice<RolloutQueue.Entry>

    init(_ cause: Cause, count: Int, of queue: RolloutQueue) {
      self.cause = cause
      self.queue = queue
      entries = queue.entries.prefix(count)
    }

    /// Returns the gate's share of an entry's transaction; nil if the records no longer release it.
    func passage(of entry: RolloutQueue.Entry, after head: CommitID?, in records: GateRecords)
      throws -> GatePassage?
    {
      switch cause {
      case .unstaged:
        var edits: StoreTransaction = .nothing
        if records.isRead, queue.isStaged { edits.fences = [records.current.fence] }
        return GatePassage(outcome: entry.outcome(.reverted), edits: edits)
      case .planned: return GatePassage(outcome: entry.outcome(.passed), edits: .nothing)
      case .passed(let attempt):
        guard let record: RolloutRecord = records.rollout, record.phase == .passed,
          record.attempt == attempt,
          record.base == head, record.commits.first?.commit == entry.commit
        else { return nil }
        return try promotion(of: entry, from: record, in: records)
      }
    }

    /// Removes a commit from the passed rollout. The last one deletes the record and the candidate.
    private func promotion(
      of entry: RolloutQueue.Entry, from passed: RolloutRecord, in records: GateRecords
    ) throws -> GatePassage {
      var record: RolloutRecord = passed
      let listed: RolloutRecord.Commit = record.commits.removeFirst()
      record.base = entry.target.commit
      var outcome: RolloutOutcome? = entry.outcome(record.skip == nil ? .passed : .skipped)
      let approvers: [String] = listed.approvals.map(\.by).reduce(into: []) { names, name in
        if !names.contains(name) { names.append(name) }
      }
      outcome?.by = record.skip?.by ?? (approvers.isEmpty ? nil : approvers.joined(separator: ", "))
      outcome?.reason = record.skip?.reason
      let untried: [String] = record.untried?.filter(listed.folders.contains) ?? []
      if record.skip == nil, !untried.isEmpty { outcome?.untried = untried }
      // A skip may include commits that change the candidate's keys again. Canaries must not mix the two.
      if record.skip != nil { record.candidateKeys = 0 }
      var edits: StoreTransaction =
        record.commits.isEmpty
        ? records.removal(of: records.current) : try records.replacing(with: record)
      if record.skip != nil {
        edits.deletedRanges = records.removal(of: records.current).deletedRanges
      }
      if record.commits.isEmpty, record.skip != nil, record.skip == records.request {
        edits = edits.merging(try records.answering(.done))
      }
      return GatePassage(outcome: outcome, edits: edits)
    }
  }
}

extension RolloutQueue.Entry {
  /// The changed keys that no canary gets first.
  var unstagedKeys: [ConfigPath] {
    changes.filter { isWayBack || !staged.contains($0) }.compactMap { subject in
      if case .key(let path) = subject { path } else { nil }
    }
  }

  fileprivate func outcome(_ result: RolloutOutcome.Result) -> RolloutOutcome? {
    folders.isEmpty
      ? nil : RolloutOutcome(folders: folders.map(\.inside), before: base, result: result)
  }
}
