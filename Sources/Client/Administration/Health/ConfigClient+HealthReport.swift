package import ConfigSyncClient
package import RecordModel
package import Records
package import StoreModel

extension ConfigClient {
  /// Returns the health report for some sources, with the consumers, relays and backups that this
  /// user may read. The rest is listed as unchecked.
  ///
  /// - Parameter user: the caller's name, with which etcd lists its roles.
  package func healthReport(
    of cluster: ClusterHealth, sources: [SourceStatus], user: String?,
    consistency: ClientConsistency, now: Int64
  ) async throws -> HealthReport {
    let reports: ReadableReports = try await readableReports(user: user, consistency: consistency)
    var unchecked: [String] = reports.unchecked
    let backup: BackupRecord?? = try await unlessDenied { try await backupRecord(consistency) }
    if backup == nil { unchecked.append("backups (this user may not read \(BackupRecord.key))") }
    var origin = StoreOrigin()
    // The request needs a quorum, whose loss is a problem of its own.
    if cluster.hasLeader { origin = try await self.origin() }
    var consumers: [ConsumerRecord]? = reports.consumers
    if let known = consumers {
      consumers = try await addingCommits(to: known, consistency: consistency)
    }
    var report = HealthReport(
      cluster: cluster,
      records: .read(
        sources: sources.map { $0.afterRestore(in: origin, now: now) },
        consumers: consumers, relays: reports.relays, backup: backup ?? nil,
        rosters: try await addingCommits(to: reports.rosters(in: origin), consistency: consistency),
        strayProcesses: try await strayProcesses(in: reports, consistency: consistency)),
      now: now)
    for part in unchecked { report.noteUnchecked(part) }
    if cluster.hasLeader { await report.offerRemovals(where: mayDelete) }
    return report
  }

  /// Returns a line for each process on a withdrawn candidate, if this user may read the records of sources.
  package func strayProcesses(in reports: ReadableReports, consistency: ClientConsistency)
    async throws
    -> [String]
  {
    try await unlessDenied {
      try await RecordReader(EtcdRecordStore(self, reading: consistency)).strayProcesses(
        among: reports.startedOnCandidates)
    } ?? []
  }

  /// A store checks the permissions for a transaction even if its condition fails, as this one always does.
  private func mayDelete(_ key: String) async -> Bool {
    let probe = ClientTransaction(
      fences: [(Array(key.utf8), .max)], puts: [], deletes: [Array(key.utf8)])
    do {
      _ = try await commit(probe)
      return true
    } catch {
      return false
    }
  }

  /// Returns the rosters with the commits of their failures, if this user may read the records of sources.
  package func addingCommits(to rosters: [Roster], consistency: ClientConsistency = .linearizable)
    async throws -> [Roster]
  {
    try await unlessDenied {
      try await RecordReader(EtcdRecordStore(self, reading: consistency)).addingCommits(to: rosters)
    } ?? rosters
  }

  /// Returns the consumers with their commits, if this user may read the records of sources.
  package func addingCommits(
    to consumers: [ConsumerRecord], consistency: ClientConsistency = .linearizable
  ) async throws -> [ConsumerRecord] {
    try await unlessDenied {
      try await RecordReader(EtcdRecordStore(self, reading: consistency)).addingCommits(
        to: consumers)
    } ?? consumers
  }

  /// Reads as many of the consumers' and relays' records as this user may.
  ///
  /// - Parameter revision: 0 for the latest.
  package func readableReports(
    user: String?, consistency: ClientConsistency, at revision: Int64 = 0
  ) async throws
    -> ReadableReports
  {
    let everything: [UInt8] = Array(ReservedKeys.consumers().utf8)
    let all: [ClientItem]? = try await unlessDenied {
      try await range(.prefix(everything), at: revision, consistency).items
    }
    if let all { return ReadableReports(prefixes: [everything], items: all) }
    var reports = ReadableReports(
      prefixes: try await readablePrefixes(under: everything, user: user), items: [])
    for prefix in reports.prefixes {
      reports.items += try await range(.prefix(prefix), at: revision, consistency).items
    }
    return reports
  }

  /// Returns the ranges that the caller's roles let it read, with or without secrets, sorted.
  ///
  /// - Parameter user: the caller's name, which etcd needs.
  package func readableRanges(user: String?) async throws -> [KeySpan] {
    var held: [String]? = try await unlessDenied { try await roles(of: "configsync:self") }
    if held == nil, let user { held = try await unlessDenied { try await roles(of: user) } }
    var ranges: Set<KeySpan> = []
    let mark: String.UTF8View = AccessNames.secretless.utf8
    for role in held ?? [] {
      for grant in try await unlessDenied({ try await permissions(of: role) }) ?? []
      where grant.kind != .write {
        ranges.insert(
          KeySpan(
            key: Array(grant.key.trimmingPrefix(mark)),
            rangeEnd: Array(grant.end.trimmingPrefix(mark))))
      }
    }
    return ranges.sorted()
  }

  /// Returns the outermost prefixes below `parent` that the caller may read, sorted.
  private func readablePrefixes(under parent: [UInt8], user: String?) async throws -> [[UInt8]] {
    let prefixes: [[UInt8]] = try await readableRanges(user: user)
      .filter { $0.start.starts(with: parent) && $0 == KeySpan(prefix: $0.start) }.map(\.start)
    return prefixes.filter { inner in !prefixes.contains { $0 != inner && inner.starts(with: $0) } }
  }

  /// A relay refuses requests about roles as unsupported.
  private func unlessDenied<Value>(_ read: () async throws -> Value) async throws -> Value? {
    do {
      return .some(try await read())
    } catch let error as ClientError where [.permissionDenied, .unsupported].contains(error.cause) {
      return nil
    }
  }
}
