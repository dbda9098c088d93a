import Compiler
import RecordModel
import Records

extension SourceReconciler {
  /// The most records of `CommitRecord.creditedBytes` for one revision. Further keys stay unknown.
  private static let creditPages: Int = 64
  /// The most keys in one credit, which keeps a record below the store's request limit.
  private static let creditKeys: Int = 200

  /// Finds and stores the authors that the first sync had no time for. It runs once for each source, and
  /// shares neither the cache nor the clone with `run`.
  package func completeAuthors(of name: String) async throws {
    var cursor: AuditCursor = StateReader(target: target, source: name).records.commits(
      .newer, than: 1, of: name, pageSize: 1)
    guard let entry: AuditEntry = try await cursor.next(), let record: CommitRecord = entry.applied,
      record.provenance?.hasUnknown == true,
      case let prefix = ReservedKeys.credits(at: entry.revision, of: name),
      try await target.item(prefix + "0") == nil
    else { return }
    let recordKey = Array((ReservedKeys.commits(of: name) + record.facts.commit.text).utf8)
    // The source may be removed during the search.
    guard let stored: StoredItem = try await target.item(recordKey) else { return }
    try await source.withWholeHistory { source in
      let cache: CompileCache = CompileCache().publishing(only: record.scope.only)
      let applied = ValueProbe.Snapshot(
        compiling: try await source.tree(of: record.facts.commit), cache: cache)
      var found = Provenance()
      try await AuthorSearch(
        source: source, cache: cache, uptime: clock.uptime,
        probe: ValueProbe(applied: applied, previous: nil), live: nil, budget: .background
      )
      .trace(
        Set(applied.keys.items.map(\.key)), from: source.facts(of: record.facts.commit),
        into: &found)
      // A shallow checkout has nothing to add, but a later reconciler's clone may.
      let known = Set((record.credits ?? []).map(\.facts.commit) + [record.facts.commit])
      guard found.credits.contains(where: { !known.contains($0.facts.commit) }) else { return }
      for (number, page) in Self.pages(of: found.credits).enumerated().reversed() {
        _ = try await target.commit(
          StoreTransaction(
            fences: [.init(key: recordKey, modRevision: stored.modRevision)],
            puts: [(Array("\(prefix)\(number)".utf8), try ReservedKeys.encode(page))]))
      }
    }
  }

  private static func pages(of credits: [CommitRecord.Credit]) -> [[CommitRecord.Credit]] {
    var pages: [[CommitRecord.Credit]] = []
    var room: Int = 0
    for credit in credits {
      for start in stride(from: 0, to: credit.keys.count, by: creditKeys) {
        var part: CommitRecord.Credit = credit
        part.keys = Array(credit.keys[start...].prefix(creditKeys))
        if room < Provenance.size(of: part) {
          guard pages.count < creditPages else { return pages }
          pages.append([])
          room = CommitRecord.creditedBytes
        }
        room -= Provenance.size(of: part)
        pages[pages.count - 1].append(part)
      }
    }
    return pages
  }
}

extension ReconcileReport {
  package var isFirstSync: Bool { initialFiles == nil && head != nil }
}
