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
    HistoryReader(of: records, through: self) { files, source in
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
    guard let entry, let recorded else { return ([], false) }
    return (history.recordedChanges(of: entry).map(KeyChange.init), recorded.isComplete)
  }

  /// Returns the difference that a compacted revision made.
  ///
  /// - Throws: `ConsoleError.compacted` if the user sees no record of it.
  func recordedDifference(at revision: Int64) async throws -> Difference {
    guard let entry = try await entry(at: revision), knows(entry.source) else {
      throw ConsoleError.compacted
    }
    let (changes, isComplete) = try await history.changes(at: revision, entry: entry)
    let keys: HistoryReader.CommitKeys = try await history.keys(around: entry)
    let note: String =
      "This revision was compacted. "
      + (keys.after == nil ? "Its keys come from its record." : "Its values come from Git.")
      + (isComplete ? "" : " Not all of its keys were recorded, so it may have changed more.")
    return Difference(
      changes: changes.map(KeyChange.init), from: revision - 1, to: .revision(revision),
      places: places(of: entry),
      list: ChangeList(files: files(of: entry), note: note), commitKeys: keys, entry: entry)
  }

  /// Returns the old and new values of some ascending changes of a compacted revision.
  func contents(
    of changes: [KeyChange], at revision: Int64, from keys: HistoryReader.CommitKeys
  ) async throws -> [(StoredItem.Content, StoredItem.Content)] {
    let recorded: [PastChange] = changes.map {
      PastChange(
        key: $0.key, old: $0.existed ? .compacted : .absent, new: $0.exists ? .compacted : .absent)
    }
    let past: [PastChange] = try await history.addingValues(to: recorded, at: revision) { keys }
    let stored: [StoredItem?] = try await oldestItems(of: changes.map(\.key), from: revision)
    return zip(past, stored).map { change, item in
      (
        content(change.old, of: change.key, beside: item),
        content(change.new, of: change.key, beside: change.new.isFromGit ? item : nil)
      )
    }
  }

  /// Reads some ascending keys as of a revision or, if that is compacted, as they are now.
  private func oldestItems(of keys: [KeyBytes], from revision: Int64) async throws -> [StoredItem?]
  {
    if let stored = try await unlessCompacted({ try await items(of: keys, at: revision) }) {
      return stored
    }
    return try await items(of: keys, at: now)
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
    )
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

extension Viewer: VisibleStore {
  func isVisible(_ key: [UInt8]) -> Bool { visible.contains(key) }

  /// Without a list of keys, it examines only the first `ConsoleLimits.scannedKeys`.
  func survivors(of revision: Int64, in span: KeySpan, among keys: [[UInt8]]?) async throws
    -> [PastChange]
  {
    let found: [StoredItem] =
      if let keys { try await oldestItems(of: keys, from: revision).compactMap(\.self) } else {
        try await items(in: span, at: now, limit: ConsoleLimits.scannedKeys)
      }
    return found.filter { $0.modRevision == revision }.map {
      PastChange(
        key: $0.key, old: $0.createRevision == revision ? .absent : .compacted, new: $0.pastValue)
    }
  }

  func versions(of key: [UInt8], asOf revision: Int64) async throws -> [HistoryReader.Version] {
    let found: [StoredItem]? = try await unlessCompacted {
      try await items(in: KeySpan(key: key), at: revision, limit: 1)
    }
    return (found ?? []).map {
      HistoryReader.Version(revision: $0.modRevision, value: $0.pastValue)
    }
  }
}

extension StoredItem {
  fileprivate var pastValue: PastValue {
    if case .bytes(let bytes) = content { .stored(bytes) } else { .stored(PastValue.redacted) }
  }
}

extension KeyChange {
  fileprivate init(_ past: PastChange) {
    self.init(past.key, existed: past.old != .absent, exists: past.new != .absent)
  }
}
