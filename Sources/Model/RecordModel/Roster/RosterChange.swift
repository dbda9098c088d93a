/// A write to a roster. A consumer and a relay derive theirs with the same function.
package struct RosterChange: Sendable {
  /// The lease of an entry.
  package enum Lease: Sendable {
    case none
    /// The writer renews it while its instances run.
    case running
    /// It is named after this key, and each failure renews it.
    case failure(String)
  }

  package let key: String
  /// Nil to delete the key.
  package let entry: RecentInstance?

  /// Returns the changes that a record stands for; none if its process has never had keys.
  ///
  /// - Parameters:
  ///   - farewell: nil while the process runs.
  ///   - former: the keys that the process had accepted at the last write.
  package static func all(
    for record: ConsumerRecord, after farewell: ReportTable.Farewell?,
    formerKeys former: ConsumerRecord.Position? = nil, since start: RecentInstance.Start, now: Int64
  ) -> [RosterChange] {
    let versions: Set<String> = Set([former?.version, record.accepted?.version].compactMap(\.self))
    let entries = RecentInstance.entries(of: record, after: farewell, since: start, now: now)
    var verdict: [RosterChange] = []
    if let entry = RecentInstance.unresolved(
      of: record, after: farewell, formerKeys: former, since: start, now: now)
    {
      verdict = [RosterChange(key: entry.key, entry: entry)]
    } else if record.isHealthy, record.accepted?.revision != former?.revision,
      let ran = entries.first(where: { $0.state == .ran })
    {
      verdict = ran.unresolvedKeys.map { RosterChange(key: $0, entry: nil) }
    }
    return verdict
      + entries.flatMap { entry in
        var deleted: [String] = []
        // A finished run, or new keys, clear the program's failure. A server's clean exit doesn't.
        if entry.state == .completed || entry.state == .running && versions.count == 2 {
          deleted.append(entry.failureKey)
        }
        if ![.running, .ran, .onset].contains(entry.state), entry.isJob != true {
          deleted.append(entry.slotKey)
        }
        return [RosterChange(key: entry.key, entry: entry)]
          + deleted.map { RosterChange(key: $0, entry: nil) }
      }
  }

  /// Returns the change for a sink, which is missed until it is retired, however it ends.
  package static func permanent(_ record: ConsumerRecord, since start: Int64, now: Int64)
    -> RosterChange
  {
    var entry = RecentInstance(of: record, since: start, now: now)
    entry.isPermanent = true
    return RosterChange(key: entry.key, entry: entry)
  }
}

extension RecentInstance {
  package var lease: RosterChange.Lease {
    switch state {
    case .running where isPermanent != true: .running
    case .failed, .onset: .failure(failureKey)
    default: .none
    }
  }
}
