package import RecordModel
import StoreModel

extension RecordReader {
  /// The number of entries that are searched for the commits of all consumers together.
  private static let consumerEntries: Int = 100
  /// The most commits that are listed for one rejection.
  private static let suspects: Int = 5

  /// The consumers of one prefix at the same revisions.
  private struct Standing: Hashable {
    let prefix: String
    let key: String?
    let accepted: Int64
    let rejected: Int64
    /// The revision after which the cause of the rejection lies.
    let lastGood: Int64

    func isChanged(by keys: ChangedKeys) -> Bool {
      keys.match(KeySpan(prefix: prefix.utf8)) == .yes
        || key.flatMap { keys.kind(of: Array($0.utf8)) } != nil
    }
  }

  /// Returns the consumers with their `commits`.
  ///
  /// - Parameter sources: nil for all.
  package func addingCommits(to consumers: [ConsumerRecord], of sources: [String]? = nil)
    async throws -> [ConsumerRecord]
  {
    let standings: [Standing] = Self.standings(of: consumers)
    var open = Set(standings.filter { max($0.accepted, $0.rejected) > 0 })
    var found: [Standing: ConsumerCommits] = [:]
    var oldest: Int64 = .max
    var cursor: AuditCursor = entries(.older, than: .max, of: sources, pageSize: 4)
    for _ in 0..<Self.consumerEntries where !open.isEmpty {
      guard let entry: AuditEntry = try await cursor.next() else {
        open = []
        break
      }
      oldest = entry.revision

      let keys: ChangedKeys = entry.changedKeys
      for standing in open
      where entry.revision > max(standing.accepted, standing.rejected)
        && standing.isChanged(by: keys)
      {
        found[standing, default: ConsumerCommits()].behindSince = entry.time
      }
      for standing in open where entry.revision <= max(standing.accepted, standing.rejected) {
        if let commit = ConsumerCommits.Commit(entry, under: standing.prefix),
          Self.note(
            commit, changing: keys, for: standing, in: &found[standing, default: ConsumerCommits()])
        {
          open.remove(standing)
        }
      }
    }
    for standing in open.sorted(by: { ($0.accepted, $0.prefix) < ($1.accepted, $1.prefix) }).prefix(
      Self.consumerEntries)
    {
      if standing.rejected > 0, oldest > standing.lastGood {
        found[standing, default: ConsumerCommits()].hasMore = true
      }
      guard standing.accepted > 0,
        let source: String = try await owner(of: Array((standing.prefix + "_").utf8)),
        sources?.contains(source) ?? true
      else { continue }
      var older: AuditCursor = commits(
        .older, than: min(standing.accepted, .max - 1) + 1, of: source, pageSize: 1)
      found[standing, default: ConsumerCommits()].running = try await older.next().flatMap {
        ConsumerCommits.Commit($0, under: standing.prefix)
      }
    }
    for standing in standings.uniqued(by: \.self).prefix(Self.consumerEntries) {
      guard let running = found[standing]?.running,
        await hasManualWrite(in: standing, after: running.revision)
      else { continue }
      found[standing]?.running = nil
    }
    return zip(consumers, standings).map { consumer, standing in
      var consumer: ConsumerRecord = consumer
      consumer.commits = found[standing]
      return consumer
    }
  }

  /// Returns the rosters with the `commits` of their failures.
  package func addingCommits(to rosters: [Roster], of sources: [String]? = nil) async throws
    -> [Roster]
  {
    let all: [ConsumerRecord] = rosters.flatMap(\.failures).map(\.record)
    guard !all.isEmpty else { return rosters }
    var records: ArraySlice<ConsumerRecord> = try await addingCommits(to: all, of: sources)[...]
    // A process has failed on all its prefixes together, so a change to one of them makes other keys.
    let outdated = Set(
      records.filter { $0.commits?.behindSince != nil }.map { [$0.instance, $0.accepted?.since] })
    return rosters.map { roster in
      var known: Roster = roster
      for index in known.failures.indices { known.failures[index].record = records.removeFirst() }
      known.failures.removeAll {
        outdated.contains([$0.record.instance, $0.record.accepted?.since])
      }
      return known
    }
  }

  private static func standings(of consumers: [ConsumerRecord]) -> [Standing] {
    // An instance that has just started has accepted nothing, but its rejecting peers know what last worked.
    let peers: [String: Int64] = Dictionary(
      consumers.compactMap { record in
        record.rejected == nil ? nil : record.accepted.map { (record.prefix, $0.revision) }
      }, uniquingKeysWith: min)
    return consumers.map {
      Standing(
        prefix: $0.prefix, key: $0.key, accepted: $0.accepted?.revision ?? 0,
        rejected: $0.rejected?.revision ?? 0,
        lastGood: $0.accepted?.revision ?? peers[$0.prefix] ?? 0)
    }
  }

  /// Returns true if the accepted keys are known to include a manual write, so that no commit describes them.
  private func hasManualWrite(in standing: Standing, after revision: Int64) async -> Bool {
    guard standing.accepted > revision, !ReservedKeys.prefix.hasPrefix(standing.prefix) else {
      return false
    }
    var query = RecordQuery(prefix: standing.prefix)
    query.content = .keys
    query.limit = 1
    query.order = .newestFirst
    query.minModRevision = revision + 1
    query.maxModRevision = standing.accepted
    // The user may be allowed to read only the records.
    guard let latest: Int64 = try? await store.records(matching: query).records.first?.modRevision
    else { return false }
    return (try? await entries(at: [latest]).isEmpty) ?? false
  }

  /// Takes the next older commit, and returns true if the search is over.
  private static func note(
    _ commit: ConsumerCommits.Commit, changing keys: ChangedKeys, for standing: Standing,
    in found: inout ConsumerCommits
  ) -> Bool {
    guard
      keys.match(KeySpan(prefix: standing.prefix.utf8)) != .no
        || standing.key.flatMap({ keys.kind(of: Array($0.utf8)) }) != nil
    else { return false }
    guard commit.revision > standing.lastGood else {
      if standing.accepted > 0 { found.running = commit }
      return true
    }
    if found.suspects.count < suspects {
      found.suspects.append(commit)
    } else {
      // The first commit after the accepted one is the likeliest cause.
      if standing.accepted > 0 { found.suspects[suspects - 1] = commit }
      found.hasMore = true
    }
    return found.hasMore && standing.accepted == 0
  }
}

extension ConsumerCommits.Commit {
  /// - Returns: nil for an entry that gave no key a new value from Git.
  fileprivate init?(_ entry: AuditEntry, under prefix: String) {
    if let record: CommitRecord = entry.applied {
      let credit: CommitRecord.Credit? =
        record.credits?.first { $0.keys.contains { $0.hasPrefix(prefix) } }
        ?? record.credits?.first(where: \.keys.isEmpty)
      self.init(
        revision: entry.revision, commit: record.facts.commit,
        author: (credit?.facts ?? record.mainContribution.facts).changeAuthor.name,
        title: record.facts.title, source: entry.source)
    } else if let record: CorrectionRecord = entry.correction,
      let emergency: EmergencyRecord = record.emergency
    {
      self.init(
        revision: entry.revision, commit: record.commit, author: emergency.by,
        title: ChangeOrigin.Kind.emergency.label, source: entry.source)
    } else {
      return nil
    }
  }
}
