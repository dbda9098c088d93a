package import RecordModel
package import StoreModel

/// A source's rollout record, with the revisions on which its transitions are fenced.
package struct StoredRollout: Hashable, Sendable {
  package var source: String
  package var record: RolloutRecord
  package var revision: Int64
  /// The live commit; nil if the source has none.
  package var head: CommitID?
  package var headRevision: Int64
  package var isSuspended: Bool
  package var suspensionRevision: Int64

  package var fences: [StoreTransaction.Fence] {
    [
      StoreTransaction.Fence(key: key, modRevision: revision),
      StoreTransaction.Fence(ReservedKeys.head(of: source), at: headRevision),
      StoreTransaction.Fence(ReservedKeys.suspension(of: source), at: suspensionRevision),
    ]
  }

  private var key: [UInt8] { Array(ReservedKeys.rollout(of: source).utf8) }

  /// Returns the transaction that replaces the record.
  package func replacing(with next: RolloutRecord) throws -> StoreTransaction {
    StoreTransaction(fences: fences, puts: [(key, try ReservedKeys.encode(next))])
  }

  /// Returns the transaction that withdraws the candidate, rejects the failed commit, and marks the record as
  /// failed.
  ///
  /// The commit must be one of the batch that is not live. While a passed batch is applied, those are the
  /// commits after `head`.
  ///
  /// - Parameters:
  ///   - time: the current time in the format of RFC 3339.
  ///   - rest: the rollout of the batch's earlier commits, if it continues with the same candidate.
  package func failing(
    _ failure: RolloutRecord.Failure, reason: String, time: String,
    continuingWith rest: RolloutRecord? = nil
  ) throws -> StoreTransaction {
    var rejection = RejectionRecord(
      by: failure.by ?? RejectionRecord.monitor, reason: reason, time: time)
    rejection.signal = failure.signal
    rejection.includes = record.commits.first { $0.commit == failure.commit }?.group?.prefix {
      $0 != failure.commit
    }
    let failed: RolloutRecord = record.failed(failure, reason: reason)
    var transaction: StoreTransaction = try replacing(with: rest ?? failed)
    try transaction.put(rejection, at: ReservedKeys.rejections(of: source) + failure.commit.text)
    if rest == nil {
      transaction.deletedRanges = record.candidateSpans
    } else {
      try transaction.put(failed, at: ReservedKeys.failedRollout(of: source))
    }
    return transaction
  }

  /// Returns the transaction that deletes the candidate and the record, and rejects no commit.
  package func withdrawing() -> StoreTransaction {
    StoreTransaction(fences: fences, deletes: [key], ranges: record.candidateSpans)
  }
}

extension StoredRollout {
  /// Reads a source's rollout; nil if it has none, which takes one request.
  ///
  /// - Throws: `StoreFailure`, or `ReconcileError.record` if a record is corrupt.
  package static func read(
    of source: String, from target: any ConfigTarget
  ) async throws -> StoredRollout? {
    let key: String = ReservedKeys.rollout(of: source)
    guard let item: StoredItem = try await target.item(key) else { return nil }
    guard let record: RolloutRecord = try? ReservedKeys.decode(from: item.value),
      !record.commits.isEmpty, record.step >= 1, record.step <= record.settings.steps.count
    else { throw ReconcileError.record(key: key) }
    let head: StoredItem? = try await target.item(ReservedKeys.head(of: source))
    let suspension: StoredItem? = try await target.item(ReservedKeys.suspension(of: source))
    // A corrupt suspension stops the source, too.
    let isSuspended: Bool? = suspension.map {
      (try? ReservedKeys.decode(SuspensionRecord.self, from: $0.value))?.isSuspended ?? true
    }
    return StoredRollout(
      source: source, record: record, revision: item.modRevision,
      head: head.flatMap { CommitID(String(decoding: $0.value, as: UTF8.self)) },
      headRevision: head?.modRevision ?? 0, isSuspended: isSuspended ?? false,
      suspensionRevision: suspension?.modRevision ?? 0)
  }
}

extension RolloutRecord {
  /// The ranges that hold the candidate and its selections.
  package var candidateSpans: [KeySpan] {
    CandidateKeys.spans(of: ConfigPath(key: prefix).folder, except: DelegatedPrefixes(delegated))
  }

  /// Returns the rollout of the commits before one; nil if there are none, or if they have not started.
  func continuing(before commit: CommitID) -> RolloutRecord? {
    guard lease != nil, let index = commits.firstIndex(where: { $0.commit == commit }), index > 0
    else { return nil }
    var rest: RolloutRecord = self
    rest.deferred = commits[index...] + (deferred ?? [])
    rest.commits.removeSubrange(index...)
    rest.phase = .baking
    rest.reason = nil
    rest.stalledSeconds = 0
    return rest
  }

  /// Returns the record after a failure.
  func failed(_ failure: Failure, reason: String) -> RolloutRecord {
    var failed: RolloutRecord = self
    failed.phase = .failed
    failed.failure = failure
    failed.reason = oneLine(reason)
    failed.lease = nil
    return failed
  }
}

extension CandidateKeys {
  /// Returns the ranges of the candidate of a source with this prefix.
  ///
  /// A source of keys without a leading slash has two, since the candidates of all other sources are
  /// between them.
  package static func spans(of folder: ConfigPath, except delegated: DelegatedPrefixes) -> [KeySpan]
  {
    let whole = KeySpan(prefix: (prefix + folder.inside).utf8)
    // A filter may have narrowed the folder.
    let inner: [String] = delegated.all.filter { $0.utf8.starts(with: folder.inside.utf8) }
    let gaps: [KeySpan] = (inner + (folder == .bareRoot ? ["/"] : [])).map {
      KeySpan(prefix: (prefix + $0).utf8)
    }.sorted()
    let starts: [[UInt8]] = [whole.start] + gaps.compactMap(\.end)
    let ends: [[UInt8]?] = gaps.map(\.start) + [whole.end]
    return zip(starts, ends).map { KeySpan(from: $0, to: $1) }
  }
}
