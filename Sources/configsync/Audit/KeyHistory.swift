import Compiler
import ConfigSyncClient
import RecordModel
import Records
import StoreModel

/// The versions of one key: from the store's history as far as it reaches, and before that from the records.
struct KeyHistory: Sendable {
  struct Version: Sendable {
    let revision: Int64
    var value: PastValue
    /// The files whose value was written, if a record names them.
    var files: LiveFiles?
  }

  /// The maximum number of versions. Older ones are left out.
  static let limit: Int = 1000

  /// Latest first.
  private(set) var versions: [Version] = []
  /// The revision up to which the store's history was compacted; 0 if it was not.
  let compacted: Int64
  /// The revision up to which manual writes may be missing; 0 if none is.
  private(set) var horizon: Int64
  /// Revisions of commits that may have changed the key, and whose records don't tell.
  private(set) var undecided: [Int64] = []

  init(of key: [UInt8], in client: ConfigClient) async throws {
    let live: ClientRangeResult = try await client.range(.key(key), secrets: .hidden)
    compacted = try await client.compactedRevision(probing: key, upTo: live.revision)
    horizon = compacted
    if let events = try await client.changes(of: key, after: compacted, upTo: live) {
      versions = events.reversed().map { event in
        Version(
          revision: event.modRevision, value: event.kind == .put ? .stored(event.value) : .absent)
      }
    } else {
      horizon = live.revision
    }
    if horizon > 0, versions.count < KeyHistory.limit { try await addRecorded(of: key, in: client) }
    versions = Array(versions.prefix(KeyHistory.limit))
  }

  /// Returns the values of `versions` for output.
  func visibleValues(of key: [UInt8], given lineage: SourceLineage) -> [PrintedPastValue] {
    // A store may encrypt a key that Git has in plaintext.
    let isEncrypted: Bool =
      versions.contains { $0.value.isFromGit }
      && versions.contains { $0.value == .stored(PastValue.redacted) }
    let shown = Redactor { isEncrypted || lineage.hasSecret(at: $0) }.redact([
      (key, versions.reversed().map(\.value.redactable))
    ])[0]
    return zip(versions, shown.reversed()).map { PrintedPastValue($0.value, shownAs: $1) }
  }

  /// Replaces compacted values with those in Git.
  mutating func recover(_ key: [UInt8], from git: CommitValues) async {
    for (index, version) in versions.enumerated() where version.value == .compacted {
      guard let files = version.files, let keys = await git.keys(of: files) else { continue }
      versions[index].value = PastValue(of: key, in: keys)
    }
  }

  private mutating func addRecorded(of key: [UInt8], in client: ConfigClient) async throws {
    let records: RecordReader = client.records()
    let trail: KeyTrail = try await records.trail(
      of: key, before: horizon + 1, in: try await records.sources(publishing: KeySpan(key: key)),
      limit: KeyHistory.limit - versions.count)
    var found: [Int64: Version] = [:]
    for version in trail.versions {
      found[version.revision] = Version(
        revision: version.revision, value: version.isDeletion ? .absent : .compacted,
        files: version.files)
    }
    // A compaction keeps the version that was live at its revision.
    let readable: [Int64] = (Array(found.keys) + trail.undecided).filter { $0 > compacted }
    for revision in readable + (compacted > 0 ? [compacted] : []) {
      guard let item = try await client.range(.key(key), at: revision, secrets: .hidden).items.first
      else { continue }
      for revision in [item.createRevision, item.modRevision] where found[revision] == nil {
        found[revision] = Version(revision: revision, value: .compacted)
      }
      found[item.modRevision]?.value = .stored(item.value)
    }
    versions += found.values.sorted { $0.revision > $1.revision }
    undecided = trail.undecided.filter { found[$0] == nil }
  }
}
