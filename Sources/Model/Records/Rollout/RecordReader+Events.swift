package import RecordModel

extension RecordReader {
  /// Returns the failures of a commit's rollouts and the decisions about them, oldest first.
  package func rolloutEvents(of entry: AuditEntry?) async throws -> [RolloutEvent] {
    guard let source: String = entry?.source, let commit: CommitID = entry?.facts?.commit else {
      return []
    }
    let prefix: String = ReservedKeys.events(of: commit, in: source)
    var events: [(revision: Int64, event: RolloutEvent)] = []
    for stored in try await all(matching: RecordQuery(prefix: prefix)) {
      guard
        let revision = Int64(
          String(decoding: stored.key.dropFirst(prefix.utf8.count), as: UTF8.self)),
        let event: RolloutEvent = try? ReservedKeys.decode(from: stored.value)
      else {
        reportCorrupt(String(decoding: stored.key, as: UTF8.self))
        continue
      }
      events.append((revision, event))
    }
    // A rejection gets its event only when a retry deletes it.
    if let stored = try await decodeSigned(
      all(matching: RecordQuery(key: ReservedKeys.rejections(of: source) + commit.text))
    ).first,
      case .rejection(_, let rejection) = stored.content
    {
      events.append((stored.createRevision, RolloutEvent(rejection)))
    }
    // An abort through the reconciler has both a rejection and an event of its own.
    return events.sorted { $0.revision < $1.revision }.map(\.event).filter {
      $0.kind != .aborted || $0.isVerified == nil
    }
  }
}
