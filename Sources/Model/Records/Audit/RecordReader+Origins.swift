import RecordModel
import StoreModel

/// The value that a revision gave a key.
package struct KeyVersion: Hashable, Sendable {
  package let key: [UInt8]
  package let revision: Int64

  package init(key: [UInt8], revision: Int64) {
    self.key = key
    self.revision = revision
  }
}

/// The origins of the keys that one revision wrote.
private struct OriginIndex {
  static let unknownAuthor: String = "the author could not be traced; use 'git blame'"

  private var listed: [[UInt8]: ChangeOrigin] = [:]
  private var rest: ChangeOrigin
  private var editors: [[UInt8]: [CommitFacts]] = [:]

  /// - Parameter later: the credits that were found after the revision was written.
  init(of entry: AuditEntry?, adding later: [CommitRecord.Credit]) {
    let whole = ChangeOrigin(of: entry)
    rest = whole
    guard let entry, let record: CommitRecord = entry.applied else { return }
    func origin(_ contribution: Contribution?) -> ChangeOrigin {
      var origin: ChangeOrigin = whole
      origin.contribution = contribution
      if contribution == nil { origin.gap = Self.unknownAuthor }
      return origin
    }
    switch record.provenance?.rest {
    case nil:
      var own: CommitFacts = record.facts
      own.mergedAuthor = nil
      rest = origin(Contribution(own))
    case .unchanged: rest = ChangeOrigin(rewriteAt: entry)
    case .unknown, .credited: rest = origin(nil)
    }
    for key in record.provenance?.unknown ?? [] { listed[Array(key.utf8)] = origin(nil) }
    // Of two authors whose edits Git has merged, the first is named.
    for credit in ((record.credits ?? []) + later).reversed() {
      let credited: ChangeOrigin = origin(Contribution(credit.facts, merge: credit.merge))
      if credit.keys.isEmpty { rest = credited }
      for key in credit.keys { listed[Array(key.utf8)] = credited }
    }
    for key in record.provenance?.unchanged ?? [] {
      listed[Array(key.utf8)] = ChangeOrigin(rewriteAt: entry)
    }
    for included in record.includes ?? [] where included.facts.parents.count == 1 {
      for key in included.keys ?? [] {
        editors[Array(key.utf8), default: []].append(included.facts)
      }
    }
  }

  subscript(key: [UInt8]) -> ChangeOrigin {
    var origin: ChangeOrigin = listed[key] ?? rest
    origin.otherEditors =
      editors[key]?.filter { $0.commit != origin.contribution?.facts.commit } ?? []
    return origin
  }
}

extension RecordReader {
  /// Returns the origin of each version. A value that was only written again, as by a drift
  /// correction, gets the commit that first made it live.
  ///
  /// - Parameters:
  ///   - entries: the entries of the versions' revisions.
  ///   - scanLimit: the number of a source's entries that are searched for such commits.
  package func origins(
    of versions: [KeyVersion], among entries: [Int64: AuditEntry], scanLimit: Int = .max
  ) async throws -> [ChangeOrigin] {
    var indexes: [Int64: OriginIndex] = [:]
    for (revision, entry) in entries { indexes[revision] = try await index(of: entry) }
    var origins: [ChangeOrigin] = versions.map {
      indexes[$0.revision]?[$0.key] ?? ChangeOrigin(of: nil)
    }
    // By source and position in `versions`: the key, and the revision by which it had its value.
    var open: [String: [Int: KeyVersion]] = [:]
    for (position, origin) in origins.enumerated() where origin.kind != .commit {
      guard let entry: AuditEntry = origin.entry else { continue }
      open[entry.source, default: [:]][position] = entry.original(of: versions[position].key)
    }
    for (source, wanted) in open {
      let found: [Int: ChangeOrigin] = try await firstOrigins(
        of: wanted, in: source, scanLimit: scanLimit)
      for position in wanted.keys {
        origins[position].contribution = found[position]?.contribution
        origins[position].otherEditors = found[position]?.otherEditors ?? []
        origins[position].gap = found[position].map(\.gap) ?? OriginIndex.unknownAuthor
      }
    }
    return origins
  }

  /// Returns the latest entry that made a commit live which has no revision of its own: one that was
  /// merged or refused, or that shares the revision of a later one.
  ///
  /// - Parameters:
  ///   - source: nil for all sources.
  ///   - limit: the number of entries that are searched; by default, `RecordLimits.page`.
  ///   - excluded: the sources that are not searched.
  package func entry(
    carrying prefix: String, of source: String? = nil, limit: Int? = nil, after revision: Int64 = 0
  ) async throws -> AuditEntry? {
    var cursor: AuditCursor = entries(.older, than: .max, of: source.map { [$0] }, pageSize: 8)
    for _ in 0..<(limit ?? RecordLimits.page) {
      guard let entry: AuditEntry = try await cursor.next(), entry.revision > revision else {
        break
      }
      guard let record: CommitRecord = entry.applied, record.files?.isAhead != false else {
        continue
      }
      // Records of 0.12.0 and earlier name merged and refused commits only in their credits.
      if record.included(prefix) != nil
        || record.contributions.contains(where: { $0.facts.commit.text.hasPrefix(prefix) })
      {
        return entry
      }
    }
    return nil
  }

  private func index(of entry: AuditEntry) async throws -> OriginIndex {
    guard entry.applied?.provenance?.hasUnknown == true else {
      return OriginIndex(of: entry, adding: [])
    }
    var later: [CommitRecord.Credit] = []
    for page in try await all(
      matching: RecordQuery(prefix: ReservedKeys.credits(at: entry.revision, of: entry.source)))
    {
      later += decode(page, as: [CommitRecord.Credit].self) ?? []
    }
    return OriginIndex(of: entry, adding: later)
  }

  private func firstOrigins(of versions: [Int: KeyVersion], in source: String, scanLimit: Int)
    async throws -> [Int: ChangeOrigin]
  {
    var open: [Int: KeyVersion] = versions
    var found: [Int: ChangeOrigin] = [:]
    var cursor: AuditCursor = writes(
      .older, than: (open.values.map(\.revision).max() ?? 0) + 1, of: source)
    for _ in 0..<scanLimit {
      guard !open.isEmpty, let entry: AuditEntry = try await cursor.next() else { break }
      let changes: ChangedKeys = entry.changedKeys
      let listed = Set(changes.listed.map(\.key))
      let index: OriginIndex? =
        open.values.contains { listed.contains($0.key) } ? try await index(of: entry) : nil
      for (position, version) in open where entry.revision <= version.revision {
        if let index, listed.contains(version.key) {
          let origin: ChangeOrigin = index[version.key]
          if origin.kind == .commit { found[position] = origin }
          open[position] = origin.kind == .commit ? nil : entry.original(of: version.key)
        } else if !changes.isComplete, version.key.starts(with: changes.prefix) {
          // This commit may have changed the key, so an older one could be a bystander.
          open[position] = nil
        }
      }
    }
    return found
  }
}

extension AuditEntry {
  /// Returns the revision by which a key had the value that this entry wrote again.
  fileprivate func original(of key: [UInt8]) -> KeyVersion {
    // No revision has a value that a restore has lost, so its author stays unknown.
    KeyVersion(
      key: key,
      revision: correction?.emergency.map { $0.lostCommit == nil ? $0.revision : 0 } ?? revision - 1
    )
  }
}
