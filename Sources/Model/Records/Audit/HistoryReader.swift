package import RecordModel
import StoreModel

/// The value that a key had at some revision, before redaction.
package enum PastValue: Hashable, Sendable {
  /// The key did not exist.
  case absent
  case stored([UInt8])
  /// The store has compacted the value, and this is the value in the commit.
  case fromGit([UInt8])
  case compacted

  package static let redacted: [UInt8] = Array(Plaintext.redacted.utf8)

  package var bytes: [UInt8]? {
    switch self {
    case .stored(let bytes), .fromGit(let bytes): bytes
    case .absent, .compacted: nil
    }
  }

  package var isFromGit: Bool { if case .fromGit = self { true } else { false } }

  /// Replaces a compacted value with that in a commit, if the commit has the key.
  fileprivate func recovering(_ key: [UInt8], from keys: KeySpace?) -> PastValue {
    guard self == .compacted,
      let item: KeySpace.Item = keys?[ConfigPath(key: String(decoding: key, as: UTF8.self))]
    else { return self }
    return .fromGit(item.secret != nil ? Self.redacted : item.value)
  }
}

/// Reads the history that the store has compacted, for the CLI and the console. Keys come from the records.
/// A value comes from the store while that has it, and otherwise from Git. It returns only the keys that its store shows.
package struct HistoryReader {
  package struct Version: Sendable {
    package let revision: Int64
    package var value: PastValue

    package init(revision: Int64, value: PastValue) {
      self.revision = revision
      self.value = value
    }
  }

  /// The keys of a revision's files, and of those before it; nil where they are unavailable.
  package struct CommitKeys: Sendable {
    package var before: KeySpace?
    package var after: KeySpace?

    package init(before: KeySpace? = nil, after: KeySpace? = nil) {
      self.before = before
      self.after = after
    }
  }

  /// Returns the keys of a source's files; nil if the repository is unavailable or lacks them.
  package typealias Compile = (_ files: LiveFiles, _ source: String) async throws -> KeySpace?

  private let records: RecordReader
  private let store: any VisibleStore
  private let compile: Compile

  package init(
    of records: RecordReader, through store: some VisibleStore, compiling compile: @escaping Compile
  ) {
    self.records = records
    self.store = store
    self.compile = compile
  }

  /// Returns the visible keys that a revision's record lists, ascending and without their values.
  package func recordedChanges(of entry: AuditEntry) -> [PastChange] {
    entry.changedKeys.listed.filter { store.isVisible($0.key) }.map(PastChange.init)
  }

  /// Returns the visible keys that a compacted revision has changed, ascending, and whether those are all.
  ///
  /// - Parameter entry: nil for a revision without one, of which only the keys that nobody has written since are known.
  package func changes(at revision: Int64, entry: AuditEntry?) async throws -> (
    changes: [PastChange], isComplete: Bool
  ) {
    let listed: [PastChange] = entry.map(recordedChanges) ?? []
    let recorded: ChangedKeys? = entry?.changedKeys
    guard recorded?.isComplete != true else { return (listed, true) }
    let survivors: [PastChange] = try await store.survivors(
      of: revision, in: KeySpan(prefix: recorded?.prefix ?? []), among: nil)
    let changes: [PastChange] = (survivors + listed).uniqued(by: \.key)
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }
    let counts: CommitRecord.Counts? = entry?.isReapplied == false ? entry?.applied?.counts : nil
    return (changes, counts.map { $0.puts + $0.deletes } == changes.count)
  }

  /// Fills in the values of some ascending changes of a compacted revision.
  ///
  /// - Parameter keys: returns the result of `keys(around:)`. It is called only if the store lacks a value.
  package func addingValues(
    to changes: [PastChange], at revision: Int64, from keys: () async throws -> CommitKeys
  ) async throws -> [PastChange] {
    guard let first: PastChange = changes.first, let last: PastChange = changes.last else {
      return []
    }
    let survivors: [PastChange] = try await store.survivors(
      of: revision, in: KeySpan(from: first.key, to: last.key + [0]), among: changes.map(\.key))
    let stored = Dictionary(survivors.map { ($0.key, $0) }) { $1 }
    let known: [PastChange] = changes.map { stored[$0.key] ?? $0 }
    guard known.contains(where: { $0.old == .compacted || $0.new == .compacted }) else {
      return known
    }
    let inGit: CommitKeys = try await keys()
    return known.map { change in
      var change: PastChange = change
      change.old = change.old.recovering(change.key, from: inGit.before)
      change.new = change.new.recovering(change.key, from: inGit.after)
      return change
    }
  }

  /// Returns the versions of a key that a trail lists, latest first, and those that outlasted the compaction.
  ///
  /// - Parameter oldest: a revision that the store still has; 0 if none is to be read.
  package func versions(
    of key: [UInt8], along trail: KeyTrail, before end: Int64, readableAt oldest: Int64
  ) async throws -> [Version] {
    var found: [Int64: PastValue] = [:]
    for version in trail.versions {
      found[version.revision] = version.isDeletion ? .absent : .compacted
    }
    for revision in trail.versions.filter({ !$0.isDeletion }).map(\.revision) + trail.undecided + [
      oldest
    ] where revision > 0 {
      for version in try await store.versions(of: key, asOf: revision)
      where version.revision < end && version.revision >= trail.end ?? 0 {
        if found[version.revision] ?? .compacted == .compacted {
          found[version.revision] = version.value
        }
      }
    }
    for version in trail.versions where found[version.revision] == .compacted {
      guard let files: LiveFiles = version.files else { continue }
      found[version.revision] = try await PastValue.compacted.recovering(
        key, from: compile(files, version.source))
    }
    return found.sorted { $0.key > $1.key }.map { Version(revision: $0.key, value: $0.value) }
  }

  package func keys(around entry: AuditEntry) async throws -> CommitKeys {
    guard let files: LiveFiles = entry.files,
      let after: KeySpace = try await compile(files, entry.source)
    else { return CommitKeys() }
    // A correction replaced the values of another client, which Git does not have.
    guard entry.applied != nil,
      let previous: LiveFiles = try await records.files(at: entry.revision - 1, of: entry.source)
    else { return CommitKeys(after: after) }
    return try await CommitKeys(before: compile(previous, entry.source), after: after)
  }
}
