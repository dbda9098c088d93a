import Compiler
import RecordModel
import Records

/// Starts rollouts, and verifies that a stored candidate is still the one to prove.
struct CandidateWriter {
  let inputs: RunInputs
  let store: SourceStore
  let secrets: SecretSync
  let records: GateRecords
  let memory: ReconcilerMemory

  /// Writes the candidate of a batch and the rollout's record, in one transaction.
  func startRollout(of revisions: [PendingRevision], under staging: Staging, at prefix: ConfigPath)
    async throws
  {
    guard let head: CommitID = revisions.first?.base else {
      preconditionFailure("a first commit is never staged")
    }
    var batch: [RolloutRecord.Commit] = await batch(of: revisions, under: staging, at: prefix)
    var parts: [StoreTransaction] = []
    for revision in revisions.prefix(batch.count) {
      parts.append(try await candidate(of: revision, at: prefix))
    }
    let versions: [String: String]? = try await secretVersions(in: revisions.prefix(batch.count))
    let claim: StoreTransaction.Fence = try await claimAttempt(at: prefix)
    // The claim may have revealed a failure that the backlog predates, and the fences below would accept it.
    guard batch.allSatisfy({ store.actual.rejections[$0.commit] == nil }) else {
      throw ReconcileError.fenced(source: store.actual.source)
    }
    while true {
      var edits: StoreTransaction = parts.prefix(batch.count).reduce(StoreTransaction()) {
        $0.merging($1)
      }
      var record: RolloutRecord = RolloutRecord(
        attempt: claim.modRevision, base: head,
        prefix: CommitRecord.prefix(of: prefix),
        commits: batch, settings: staging.settings.resolved(for: batch.flatMap(\.folders)),
        startedAt: inputs.now)
      record.list(waiting: revisions.dropFirst(batch.count))
      record.bakeSeconds = record.settings.steps.first?.bakeSeconds ?? 0
      record.candidateKeys = edits.puts.count + edits.secrets.count
      record.clearSecrets = clearSecrets(in: edits, under: prefix)
      record.deletedKeys = deletedKeys(in: edits)
      record.delegated = store.actual.delegated.stored
      record.secretVersions = versions
      record.freezeOverride = inputs.options.freezeOverride
      record.reviewOverride = try await inputs.reviewOverride(after: store.actual.head)
      edits.fences = [claim, StoreTransaction.Fence(key: records.current.key, modRevision: 0)]
      edits.fences += batch.map { store.actual.rejectionFence(of: $0.commit) }
      edits.fences.append(store.actual.scopeFence)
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
  func batch(of revisions: [PendingRevision], under staging: Staging, at prefix: ConfigPath) async
    -> [RolloutRecord.Commit]
  {
    // If the consumers are unknown, a batch of one is always right.
    guard revisions.count > 1,
      let records: [ConsumerRecord] = try? await store.target.consumers(of: prefix)
    else {
      return revisions.prefix(1).map(\.listed)
    }
    let instances: [[String]: [ConsumerRecord]] = Dictionary(
      grouping: records.filter { $0.canary != nil }
    ) {
      [$0.instance, $0.firstPrefix ?? $0.prefix]
    }
    // The batch does not depend on the order of the instances.
    return staging.batch(of: revisions, seenBy: Array(instances.values))
  }

  /// Returns false if the source was suspended since the rollout began, or if another client has written
  /// or deleted a key of the candidate. The canaries have then not proven the commits.
  func isIntact(_ rollout: RolloutRecord) async throws -> Bool {
    // The monitor can't advance such a record, so nothing else would end it.
    guard rollout.settings.steps.indices.contains(rollout.step - 1) else { return false }
    guard store.actual.suspensionRevision < records.current.createRevision else {
      return rollout.skip != nil && store.actual.suspensionRevision < records.decision.modRevision
    }
    guard rollout.skip == nil else { return true }
    var revisions: [Int64] = []
    for span in rollout.candidateSpans {
      for stored in try await store.reader.records.all(matching: RecordQuery(keysIn: span)) {
        if case .selection? = CandidateKey(stored.key) { continue }
        revisions.append(stored.modRevision)
      }
    }
    return revisions.count == rollout.candidateKeys
      && revisions.allSatisfy { $0 == records.current.createRevision }
  }

  /// Returns true if an external secret in the candidate was rotated. The rollout then starts again.
  func hasOutdatedSecrets(_ rollout: RolloutRecord, in revisions: [PendingRevision]) async throws
    -> Bool
  {
    guard let staged: [String: String] = rollout.secretVersions, rollout.phase != .passed,
      inputs.clock.uptime()
        >= min(memory.nextSecretCheck, secrets.stage.nextLook ?? memory.nextSecretCheck)
    else { return false }
    let current: [String: String] =
      try await secretVersions(in: revisions.prefix(rollout.commits.count)) ?? [:]
    if current.contains(where: { staged[$0.key] ?? $0.value != $0.value }) { return true }
    memory.nextSecretCheck = inputs.clock.uptime() + secrets.stage.access.refresh
    return false
  }

  /// Returns the versions of the external secrets in the keys that a batch changes; nil if there are none.
  private func secretVersions(in batch: ArraySlice<PendingRevision>) async throws
    -> [String: String]?
  {
    guard let last: PendingRevision = batch.last else { return nil }
    let keys = Set(batch.flatMap(\.changes).compactMap(\.key)).filter {
      last.state.keys[$0]?.secret != nil
    }
    guard !keys.isEmpty else { return nil }
    let opened: OpenedKeys = await secrets.open(last.verdict.compilation)
    return opened.record(of: keys.contains).flatMap { $0.versions.isEmpty ? nil : $0.versions }
  }

  /// Deletes the failed rollout and any stray keys of a candidate, and draws the number of the next attempt.
  ///
  /// - Returns: the condition that no other reconciler has done the same since. Its revision is the number.
  private func claimAttempt(at prefix: ConfigPath) async throws -> StoreTransaction.Fence {
    let key: [UInt8] = Array((ReservedKeys.source(store.actual.source) + "attempt").utf8)
    var edits: StoreTransaction = try records.keepingFailure()
    edits.fences = [records.current.fence]
    edits.puts.append((key, []))
    edits.deletes = [records.current.key]
    edits.deletedRanges = CandidateKeys.spans(of: prefix, except: store.actual.delegated)
    do {
      return StoreTransaction.Fence(key: key, modRevision: try await records.write(edits))
    } catch ReconcileError.target(let failure) where failure.cause == .permissionDenied {
      throw ReconcileError.target(
        .refused(
          "a staged rollout needs read and write permission on the prefix "
            + "'\(CandidateKeys.prefix)\(prefix.inside)'", cause: .permissionDenied))
    }
  }

  private func candidate(of revision: PendingRevision, at prefix: ConfigPath) async throws
    -> StoreTransaction
  {
    let compilation: Compilation = await secrets.publishable(revision.verdict.compilation)
    let opened: [ConfigPath: Plaintext] = await secrets.open(compilation).values
    var edits = StoreTransaction()
    // If the commit moves the source, its new keys have no consumers within the live prefix.
    for subject in revision.changes where subject.belongs(to: prefix) {
      let mark: TypeMark? = revision.state.mark(of: subject)
      guard case .key(let path) = subject else {
        let change: CandidateChange = mark == nil ? .delete : .put([], mark: mark)
        edits.puts.append((CandidateKeys.change(ofFolder: subject.liveKey), change.stored))
        continue
      }
      let key: [UInt8] = CandidateKeys.change(ofKey: subject.liveKey)
      let item: KeySpace.Item? = compilation.keySpace?[path]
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

  private func deletedKeys(in candidate: StoreTransaction) -> [String]? {
    let keys: [[UInt8]] = candidate.puts.compactMap { key, value in
      guard value == CandidateChange.delete.stored, case .change(let live) = CandidateKey(key)
      else { return nil }
      return live
    }
    guard !keys.isEmpty, keys.joined().count <= RolloutRecord.deletedKeyBytes else { return nil }
    return keys.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Returns the keys whose candidates may be unencrypted secrets, or their prefix if they are too many.
  private func clearSecrets(in candidate: StoreTransaction, under prefix: ConfigPath) -> [String] {
    guard secrets.stage.access.allowsUnencrypted else { return [] }
    let keys: [String] = candidate.secrets.map {
      String(decoding: $0.key.dropFirst(CandidateKeys.prefix.utf8.count), as: UTF8.self)
    }
    return keys.reduce(0) { $0 + $1.utf8.count } <= ChangesRecord.namedBytes
      ? keys : [prefix.inside]
  }
}
