import RecordModel
import Records
import StoreModel

extension Viewer {
  struct ConsumerRow: Encodable {
    enum State: String, CaseIterable, Encodable { case rejected, behind, running }

    var instance: String
    var prefix: String
    var state: State
    var accepted: ConsumerRecord.Position?
    var rejected: Int64?
    var reason: String?
    /// The revision of the commit whose keys were rejected; nil if several came after the accepted keys.
    var rejectedCommit: Int64?
    var commits: ConsumerCommits?
    /// The staged commit for which the instance is a canary.
    var canary: CommitID?

    init(_ record: ConsumerRecord, _ state: State) {
      (instance, prefix, self.state) = (oneLine(record.instance, bytes: 200), record.prefix, state)
      (accepted, rejected, reason) = (
        record.accepted, record.rejected?.revision, record.reason.map { oneLine($0) }
      )
      commits = record.commits
      canary = record.candidate?.commit
      if let commits, record.accepted == nil || commits.suspects.count == 1 && !commits.hasMore {
        rejectedCommit = commits.suspects.first?.revision
      }
    }
  }

  struct ConsumerList: Encodable {
    var totals: [String: Int]
    /// The first instances: those that have rejected the revision, then those behind it.
    var consumers: [ConsumerRow]
    /// The offset of the next page of all consumers; nil if there is none.
    var next: Int?
  }

  struct RelayList: Encodable {
    var relays: [RelayRecord]
    /// The number of all relays, of which the list may have only the first.
    var count: Int
  }

  /// Answers `relays`: those whose record the user may read, the lagging ones first.
  func relays() async throws -> RelayList {
    let items: [StoredItem] = try await consumerItems(at: now)
    let relays: [RelayRecord] = relayRecords(in: items)
      .sorted { $0.lagSeconds > $1.lagSeconds }
    return RelayList(
      relays: try relays.prefix(ConsoleLimits.folders).fitting(), count: relays.count)
  }

  func healthRecords() async throws -> HealthReport.Reading {
    let items: [StoredItem] = try await consumerItems(at: now)
    let key = KeySpan(key: Array(BackupRecord.key.utf8))
    let backup: [StoredItem] =
      readable.contains(key.start) ? try await reader.items(in: key, at: now, limit: 1) : []
    let consumers: [ConsumerRecord] = consumerRecords(in: items)
    let rosters = rosters(in: items, beside: consumers)
    let started: [ConsumerRecord] = ConsumerRecord.startedOnCandidates(
      in: items.map { ($0.key, $0.content.bytes, $0.lease) }
    ).filter { job in
      readable.contains(Array(job.prefix.utf8))
        && sources.contains { $0.name == job.candidate?.source }
    }
    return .read(
      sources: sources.map(\.status),
      consumers: try await addingCommits(to: consumers),
      relays: relayRecords(in: items),
      backup: backup.first.map { BackupRecord(stored: $0.content.bytes) },
      rosters: try await records.addingCommits(to: rosters, of: sources.map(\.name)),
      strayProcesses: try await records.strayProcesses(among: started))
  }

  func instanceReports(at revision: Int64) async throws -> InstanceReports {
    let items = try await consumerItems(at: revision)
    let consumers = consumerRecords(in: items)
    return InstanceReports(consumers: consumers, rosters: rosters(in: items, beside: consumers)) {
      key in
      readable.covers(KeySpan(prefix: ReservedKeys.consumers(of: key.inside).utf8))
    }
  }

  private func rosters(in items: [StoredItem], beside consumers: [ConsumerRecord]) -> [Roster] {
    Roster.all(
      in: items.filter {
        !ledger.origin.hasEnded(key: $0.key, value: $0.content.bytes, modRevision: $0.modRevision)
      }.map { ($0.key, $0.content.bytes, $0.createRevision, $0.modRevision) },
      consumers: consumers
    ).filter { readable.contains(Array($0.prefix.utf8)) }
  }

  private func relayRecords(in items: [StoredItem]) -> [RelayRecord] {
    RelayRecord.all(in: items.map { ($0.key, $0.content.bytes) }) {
      readable.covers(KeySpan(prefix: $0.utf8))
    }
  }

  /// Returns the readable records of consumers whose keys are readable, too: a reason may quote one.
  func consumerRecords() async throws -> [ConsumerRecord] {
    consumerRecords(in: try await consumerItems(at: now))
  }

  /// Returns the readable keys of the consumers' folder.
  func consumerItems(at revision: Int64) async throws -> [StoredItem] {
    var items: [StoredItem] = []
    for span in readable.within(KeySpan(prefix: ReservedKeys.consumers().utf8)).spans {
      items += try await reader.items(in: span, at: revision, limit: ConsoleLimits.records + 1)
      guard items.count <= ConsoleLimits.records else {
        throw ConsoleError(
          .unavailable, "The store has more than \(ConsoleLimits.records) consumers.")
      }
    }
    return items
  }

  /// Returns the records among the keys of the consumers' folder whose prefixes are readable.
  func consumerRecords(in items: [StoredItem]) -> [ConsumerRecord] {
    ConsumerRecord.all(
      in: items.sorted { $0.createRevision > $1.createRevision }.map {
        ($0.key, $0.content.bytes, $0.lease)
      }
    )
    .filter { readable.covers(KeySpan(prefix: $0.prefix.utf8)) }
  }

  /// Answers `consumers?revision&key`: the consumers of a key, or of any that the revision has changed.
  func consumers(_ query: Query) async throws -> ConsumerList {
    if let offset: Int = query["offset"].flatMap({ Int($0) }) {
      return try await allConsumers(from: offset)
    }
    let (revision, records) = try await (
      revision(query["revision"]), addingCommits(to: consumerRecords().filter(\.counts))
    )
    var keys = query["key"].map { [Array($0.utf8)] } ?? []
    if keys.isEmpty, !records.isEmpty {
      keys = try await knownChanges(at: revision, entry: entry(at: revision)).changes.map(\.key)
    }
    let scopes = Dictionary(grouping: records) { $0.key ?? $0.prefix }
    let concerned = Set(scopes.filter { keys.contains(where: $0.value[0].follows(key:)) }.keys)
    let goal: Adoption.Goal = Adoption.Goal(changedAt: revision)
    let byState = Dictionary(grouping: records.filter { concerned.contains($0.key ?? $0.prefix) }) {
      record -> ConsumerRow.State in
      switch goal.standing(of: record) {
      case .ready: .running
      case .rejecting: .rejected
      case .behind: .behind
      }
    }
    let rows = ConsumerRow.State.allCases.flatMap { state in
      (byState[state] ?? []).map { ConsumerRow($0, state) }
    }
    return ConsumerList(
      totals: Dictionary(
        uniqueKeysWithValues: byState.map { ($0.rawValue, $1.map(\.weight).reduce(0, +)) }),
      consumers: try rows.prefix(ConsoleLimits.folders).fitting())
  }
}
