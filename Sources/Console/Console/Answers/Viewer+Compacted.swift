import RecordModel
import Records
import StoreModel

/// The answers about revisions that the store has compacted. Keys come from the records. A value comes from the
/// store while the key still has it, otherwise from the source's repository.
extension Viewer {
  /// A version of a key in its history.
  struct PastVersion {
    let revision: Int64
    let content: StoredItem.Content
  }

  private var history: HistoryReader {
    // The user or the console may have no access to the repository now.
    HistoryReader(of: records) { files, source in
      try? await repository(of: source)?.keys(of: files, only: filter(of: source))
    }
  }

  /// Returns the visible keys that a revision changed, and whether those are all.
  func knownChanges(
    at revision: Int64, entry: AuditEntry?
  ) async throws -> (changes: [KeyChange], isComplete: Bool) {
    let recorded: ChangedKeys? = entry.flatMap { knows($0.source) ? $0.changedKeys : nil }
    let isExact: Bool =
      recorded.map { $0.isComplete && !$0.listed.contains { $0.kind == .written } } ?? false
    if !isExact, let stored = try await changes(at: revision) { return (stored, true) }
    guard let recorded else { return ([], false) }
    let changes: [KeyChange] = recorded.listed.filter { visible.contains($0.key) }.map {
      KeyChange($0.key, existed: $0.kind != .added, exists: $0.kind != .removed)
    }
    return (changes, recorded.isComplete)
  }

  /// Returns the difference that a compacted revision made.
  ///
  /// - Throws: `ConsoleError.compacted` if the user sees no record of it.
  func recordedDifference(at revision: Int64) async throws -> Difference {
    guard let entry = try await entry(at: revision), knows(entry.source) else {
      throw ConsoleError.compacted
    }
    let (changes, isComplete) = try await knownChanges(at: revision, entry: entry)
    let keys: HistoryReader.CommitKeys = try await history.keys(around: entry)
    let note: String =
      "This revision was compacted. "
      + (keys.after == nil ? "Its keys come from its record." : "Its values come from Git.")
      + (isComplete ? "" : " Not all of its keys were recorded, so it may have changed more.")
    return Difference(
      changes: changes, from: revision - 1, to: .revision(revision), places: places(of: entry),
      list: ChangeList(files: files(of: entry), note: note), commitKeys: keys, entry: entry)
  }

  /// Returns the old and new values of some ascending changes of a compacted revision.
  func contents(
    of changes: [KeyChange], at revision: Int64, from keys: HistoryReader.CommitKeys
  ) async throws -> [(StoredItem.Content, StoredItem.Content)] {
    let names: [KeyBytes] = changes.map(\.key)
    var stored: [StoredItem?]? = try await unlessCompacted {
      try await items(of: names, at: revision)
    }
    if stored == nil { stored = try await items(of: names, at: now) }
    return zip(changes, stored ?? []).map { change, item in
      let new: StoredItem.Content =
        item.flatMap { $0.modRevision == revision ? $0.content : nil }
        ?? content(
          PastValue.compacted.recovering(change.key, from: keys.after), of: change.key, beside: item
        )
      return (
        change.existed
          ? content(
            PastValue.compacted.recovering(change.key, from: keys.before), of: change.key,
            beside: item) : .absent,
        change.exists ? new : .absent
      )
    }
  }

  /// Returns true if the store has compacted any history.
  ///
  /// - Parameter key: any visible key.
  func isCompacted(probing key: KeyBytes) async throws -> Bool {
    try await unlessCompacted { try await content(of: key, at: 1) } == nil
  }

  /// Returns the versions of a visible key that the records prove before a revision, latest first.
  func recordedVersions(
    of key: KeyBytes, before revision: Int64, limit: Int
  ) async throws -> (versions: [PastVersion], trail: KeyTrail) {
    let span: KeySpan = KeySpan(key: key)
    let names: [String] = sources.filter { $0.head?.applied?.mayHavePublished(span) ?? true }.map(
      \.name)
    let trail: KeyTrail = try await records.trail(
      of: key, before: revision, in: names, limit: limit, scanLimit: ConsoleLimits.scannedEntries)
    let live: StoredItem? = try await items(in: span, at: now, limit: 1).first
    let versions: [HistoryReader.Version] = try await history.versions(
      of: key, along: trail, before: revision, readableAt: now
    ) { revision in
      guard
        let item: StoredItem = try await unlessCompacted({
          try await items(in: span, at: revision, limit: 1)
        })?.first
      else { return [] }
      let bytes: [UInt8] =
        if case .bytes(let bytes) = item.content { bytes } else { PastValue.redacted }
      return [HistoryReader.Version(revision: item.modRevision, value: .stored(bytes))]
    }
    return (
      versions.map {
        PastVersion(
          revision: $0.revision,
          content: content($0.value, of: key, beside: $0.value.isFromGit ? live : nil))
      },
      trail
    )
  }

  /// - Parameter stored: a version in the store, which tells whether the store encrypts the key.
  private func content(_ value: PastValue, of key: KeyBytes, beside stored: StoredItem?)
    -> StoredItem.Content
  {
    guard let bytes: [UInt8] = value.bytes else { return value == .absent ? .absent : .compacted }
    return redacted(
      bytes == PastValue.redacted ? .sealed : .bytes(bytes), of: key,
      before: stored?.content ?? .absent
    ).content
  }
}
