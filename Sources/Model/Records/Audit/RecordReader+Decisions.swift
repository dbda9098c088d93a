package import RecordModel

/// A decision in the audit trail.
package struct Decision: Sendable {
  package let source: String
  package let revision: Int64
  package var record: DecisionRecord
  /// False if the store has not authenticated the operator, as etcd never does.
  package var isVerified: Bool
}

extension RecordReader {
  /// Returns the decisions in a range of revisions, latest first. It has at least the latest `limit`.
  package func decisions(of sources: [String], in revisions: ClosedRange<Int64>, limit: Int)
    async throws -> [Decision]
  {
    try await collect(from: sources) { source -> [Decision] in
      func read(_ range: RecordQuery) async throws -> [StoredRecord] {
        var query: RecordQuery = range
        query.minModRevision = revisions.lowerBound
        query.maxModRevision = revisions.upperBound
        return try await all(matching: query).sorted { $0.modRevision > $1.modRevision }
      }
      var found: [(stored: StoredRecord, record: DecisionRecord, isVerified: Bool?)] =
        try await read(RecordQuery(prefix: ReservedKeys.trail(of: source))).compactMap { stored in
          decode(stored, as: DecisionRecord.self).map { (stored, $0, nil) }
        }
      // The reconciler records what it has carried out. Earlier releases and scripts write only the suspension.
      let others: [StoredRecord] =
        try await read(RecordQuery(prefix: ReservedKeys.source(source) + "events/")).reversed()

        + read(RecordQuery(key: ReservedKeys.suspension(of: source)))
      var taken = Set(found.map(\.stored.modRevision))
      var rejections = Set(found.compactMap(\.record.rejection))
      for stored in others {
        guard let (record, isVerified) = decision(in: stored),
          record.rejection.map({ rejections.insert($0).inserted }) ?? true,
          record.action == .abort && isVerified != nil || taken.insert(stored.modRevision).inserted
        else { continue }
        found.append((stored, record, isVerified))
      }
      var decisions: [Decision] = []
      for (stored, record, isVerified) in found.sorted(by: {
        $0.stored.modRevision > $1.stored.modRevision
      }).prefix(limit) {
        var decision = Decision(
          source: source, revision: stored.modRevision, record: record,
          isVerified: isVerified ?? false)
        if isVerified == nil {
          (decision.record.by, decision.isVerified) = try await signer(
            of: stored, claiming: record.by)
        }
        decisions.append(decision)
      }
      return decisions
    }.sorted { $0.revision > $1.revision }
  }

  /// Compares the name in a record with the user who has written it.
  package func signer(of stored: StoredRecord, claiming name: String) async throws -> (
    name: String, isVerified: Bool
  ) {
    let user: String? = try await store.author(of: stored.key, at: stored.modRevision)
    // The reconciler writes rejections for the console's users, and suspends a restored source.
    if user != nil, user != name, let key: RecordKey = stored.name,
      key.kind == .rejected || name == "configsync",
      let head = try await head(of: key.source),
      try await store.author(of: Array(ReservedKeys.head(of: key.source).utf8), at: head.revision)
        == user
    {
      return (name, false)
    }
    return (signature(claiming: name, by: user), user != nil)
  }

  /// Decodes records, and checks the names of operators in them.
  func decodeSigned(_ records: [StoredRecord]) async throws -> [SourceRecord] {
    var result: [SourceRecord] = []
    for stored in records {
      guard var record: SourceRecord = decode(stored) else { continue }
      switch record.content {
      case .suspension(var suspension):
        suspension.by = try await signer(of: stored, claiming: suspension.by).name
        record.content = .suspension(suspension)
      case .rejection(let commit, var rejection) where rejection.isByOperator:
        rejection.by = try await signer(of: stored, claiming: rejection.by).name
        record.content = .rejection(of: commit, rejection)
      case .correction(var correction):
        guard let claimed: String = correction.emergency?.by else { break }
        let (name, isVerified) = try await signer(of: stored, claiming: claimed)
        correction.emergency?.by = name
        correction.emergency?.isVerified = isVerified
        record.content = .correction(correction)
      default: break
      }
      result.append(record)
    }
    return result
  }

  /// - Returns: `isVerified` is nil if the operator has written the record.
  private func decision(in stored: StoredRecord) -> (record: DecisionRecord, isVerified: Bool?)? {
    switch decode(stored)?.content {
    case .suspension(let state) where state.emergency == nil:
      return (
        DecisionRecord(
          state.isSuspended ? .suspend : .resume, by: state.by, reason: state.reason,
          time: state.time), nil
      )
    default:
      let actions: [RolloutEvent.Kind: DecisionRecord.Action] = [
        .approved: .approve, .skipped: .skip, .retried: .retry, .aborted: .abort,
      ]
      guard stored.name == nil, let event = decode(stored, as: RolloutEvent.self),
        let action = actions[event.kind]
      else { return nil }
      let commit: CommitID? = String(decoding: stored.key, as: UTF8.self).split(separator: "/")
        .dropLast().last.flatMap { CommitID($0) }
      return (
        DecisionRecord(action, of: commit, by: event.by, reason: event.reason, time: event.time),
        event.isVerified ?? false
      )
    }
  }
}

extension DecisionRecord {
  /// The fields by which the copies of one rejection are recognized; nil for other decisions.
  fileprivate var rejection: [String?]? {
    [.reject, .abort].contains(action) ? [commit?.text, time, reason] : nil
  }
}
