import Compiler
import RecordModel
import Records

/// Starts rollouts, and verifies that a stored candidate is still the one to prove.
struct CandidateWriter {
  let host: any GateHost
  let memory: GateMemory
  let records: GateRecords
  let builder: QueueBuilder

  /// Writes the candidate of the next batch and the rollout's record, in one transaction.
  ///
  /// If a commit of the batch is no longer valid, nothing is written, and the next queue lacks it.
  func startRollout(of queue: RolloutQueue) async throws {
    var batch: [RolloutRecord.Commit] = await batch(of: queue)
    var parts: [StoreTransaction] = []
    for entry in queue.entries.prefix(batch.count) {
      guard let part = try await candidate(of: entry, in: queue) else { return }
      parts.append(part)
    }
    let versions: [String: String]? = try await secretVersions(
      in: queue.entries.prefix(batch.count))
    let claim: StoreTransaction.Fence = try await claimAttempt(at: queue.live.prefix)
    // The claim may have revealed a failure that the queue predates, and the fences below would accept it.
    guard batch.allSatisfy({ host.actual.rejections[$0.commit] == nil }) else {
      throw ReconcileError.fenced(source: host.actual.source)
    }
    while true {
      var edits: StoreTransaction = parts.prefix(batch.count).reduce(.nothing) { $0.merging($1) }
      var record: RolloutRecord = RolloutRecord(
        attempt: claim.modRevision, base: queue.head,
        prefix: CommitRecord.prefix(of: queue.live.prefix),
        commits: batch, settings: queue.settings.resolved(for: batch.flatMap(\.folders)),
        startedAt: host.now)
      record.list(waiting: queue.entries.dropFirst(batch.count))
      record.bakeSeconds = record.settings.steps.first?.bakeSeconds ?? 0
      record.candidateKeys = edits.puts.count + edits.secrets.count
      record.clearSecrets = clearSecrets(in: edits, under: queue.live.prefix)
      record.delegated = host.actual.delegated.stored
      record.secretVersions = versions
      record.freezeOverride = host.options.freezeOverride
      edits.fences = [claim, StoreTransaction.Fence(key: records.current.key, modRevision: 0)]
      edits.fences += batch.map { records.rejectionFence(of: $0.commit) }
      edits.puts.append((records.current.key, try ReservedKeys.encode(record)))
      edits.deletes = [claim.key]
      do {
        try await records.write(edits)
        return
      } catch ReconcileError.target(let failure)
        where [.tooLarge, .tooManyOperations].contains(failure.cause) && batch.count > 1
      {
        batch.removeLast(batch.count / 2)
      }
    }
  }

  /// Returns the commits that the next rollout takes.
  func batch(of queue: RolloutQueue) async -> [RolloutRecord.Commit] {
    let folder: [UInt8] = Array(ReservedKeys.consumers(of: queue.live.prefix.inside).utf8)
    // If the consumers are unknown, a batch of one is always right.
    guard queue.entries.count > 1, let items = try? await host.target.items(under: folder) else {
      return queue.entries.prefix(1).map(\.listed)
    }
    let records: [ConsumerRecord] = ConsumerRecord.all(
      in: items.map { ($0.key, $0.value, $0.lease) })
    let instances: [[String]: [ConsumerRecord]] = Dictionary(
      grouping: records.filter { $0.canary != nil }
    ) {
      [$0.instance, $0.firstPrefix ?? $0.prefix]
    }
    // The batch does not depend on the order of the instances.
    return queue.batch(seenBy: Array(instances.values))
  }

  /// Returns false if the source was suspended since the rollout began, or if another client has written
  /// or deleted a key of the candidate. The canaries have then not proven the commits.
  func isIntact(_ rollout: RolloutRecord) async throws -> Bool {
    // The monitor can't advance such a record, so nothing else would end it.
    guard rollout.settings.steps.indices.contains(rollout.step - 1) else { return false }
    guard host.actual.suspensionRevision < records.current.createRevision else {
      return rollout.skip != nil && host.actual.suspensionRevision < records.decision.modRevision
    }
    guard rollout.skip == nil else { return true }
    var revisions: [Int64] = []
    for span in records.candidateRanges(of: rollout) {
      for stored in try await host.reader.records.all(matching: RecordQuery(keysIn: span)) {
        if case .selection? = CandidateKey(stored.key) { continue }
        revisions.append(stored.modRevision)
      }
    }
    return revisions.count == rollout.candidateKeys
      && revisions.allSatisfy { $0 == records.current.createRevision }
  }

  /// Returns true if an external secret in the candidate was rotated. The rollout then starts again.
  func hasOutdatedSecrets(_ rollout: RolloutRecord, in queue: RolloutQueue) async throws
    -> Bool
  {
    guard let staged: [String: String] = rollout.secretVersions, rollout.phase != .passed,
      host.clock.uptime()
        >= min(
          memory.nextSecretCheck, host.secrets.nextLook ?? memory.nextSecretCheck)
    else { return false }
    let current: [String: String] =
      try await secretVersions(in: queue.entries.prefix(rollout.commits.count)) ?? [:]
    if current.contains(where: { staged[$0.key] ?? $0.value != $0.value }) { return true }
    memory.nextSecretCheck = host.clock.uptime() + host.secrets.access.refresh
    return false
  }

  /// Returns the versions of the external secrets in the keys that a batch changes; nil if there are none.
  private func secretVersions(in batch: ArraySlice<RolloutQueue.Entry>) async throws
    -> [String: String]?
  {
    guard let last: RolloutQueue.Entry = batch.last else { return nil }
    var keys: Set<ConfigPath> = []
    for case .key(let path) in batch.flatMap(\.changes) where last.state.keys[path]?.secret != nil {
      keys.insert(path)
    }
    guard !keys.isEmpty else { return nil }
    let opened: OpenedKeys = try await host.openSecrets(of: last.target.commit)
    return opened.record(of: keys.contains).flatMap { $0.versions.isEmpty ? nil : $0.versions }
  }

  /// Deletes the failed rollout and any stray keys of a candidate, and draws the number of the next attempt.
  ///
  /// - Returns: the condition that no other reconciler has done the same since. Its revision is the number.
  private func claimAttempt(at prefix: ConfigPath) async throws -> StoreTransaction.Fence {
    let key: [UInt8] = Array((ReservedKeys.source(host.actual.source) + "attempt").utf8)
    var edits: StoreTransaction = try records.keepingFailure()
    edits.fences = [records.current.fence]
    edits.puts.append((key, []))
    edits.deletes = [records.current.key]
    edits.deletedRanges = CandidateKeys.spans(of: prefix, except: host.actual.delegated)
    do {
      return StoreTransaction.Fence(key: key, modRevision: try await records.write(edits))
    } catch ReconcileError.target(let failure) where failure.cause == .permissionDenied {
      throw ReconcileError.target(
        .refused(
          "a staged rollout needs read and write permission on the prefix "
            + "'\(CandidateKeys.prefix)\(prefix.inside)'", cause: .permissionDenied))
    }
  }

  /// Validates an entry again, and returns the puts of its candidate; nil if it has become invalid.
  private func candidate(
    of entry: RolloutQueue.Entry, in queue: RolloutQueue
  ) async throws -> StoreTransaction? {
    guard let verdict: CommitJudge.Verdict = try await builder.confirm(entry, in: queue) else {
      return nil
    }
    if case .invalid(let diagnostics, _) = try await host.preview(verdict) {
      builder.refused[entry.target.commit] = diagnostics
      return nil
    }
    let opened: [ConfigPath: Plaintext] = try await host.openSecrets(of: entry.target.commit).values
    var edits: StoreTransaction = .nothing
    // If the commit moves the source, its new keys have no consumers within the live prefix.
    for subject in entry.changes where subject.belongs(to: queue.live.prefix) {
      let mark: TypeMark? = entry.state.mark(of: subject)
      guard case .key(let path) = subject else {
        let change: CandidateChange = mark == nil ? .delete : .put([], mark: mark)
        edits.puts.append((CandidateKeys.change(ofFolder: subject.liveKey), change.stored))
        continue
      }
      let key: [UInt8] = CandidateKeys.change(ofKey: subject.liveKey)
      let item: KeySpace.Item? = entry.state.keys[path]
      if item?.secret == nil {
        let change: CandidateChange = item.map { .put($0.value, mark: mark) } ?? .delete
        edits.puts.append((key, change.stored))
      } else if let value = opened[path] {
        edits.secrets.append(
          (key, Plaintext(CandidateChange.put(value.exposed, mark: mark).stored)))
      } else {
        throw ReconcileError.uncompiled(
          "can't decrypt the secret of '\(path.text)' for the rollout")
      }
    }
    return edits
  }

  /// Returns the keys whose candidates may be unencrypted secrets, or their prefix if they are too many.
  private func clearSecrets(in candidate: StoreTransaction, under prefix: ConfigPath) -> [String] {
    guard host.secrets.access.allowsUnencrypted else { return [] }
    let keys: [String] = candidate.secrets.map {
      String(decoding: $0.key.dropFirst(CandidateKeys.prefix.utf8.count), as: UTF8.self)
    }
    return keys.reduce(0) { $0 + $1.utf8.count } <= ChangesRecord.namedBytes
      ? keys : [prefix.inside]
  }
}
