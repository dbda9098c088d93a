import Compiler
import ConfigSyncClient
import RecordModel
import Records
import StoreModel

/// The versions of one key: from the store's history as far as it reaches, and before that from the records.
struct KeyHistory: Sendable {
  typealias Version = HistoryReader.Version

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

  init(of key: [UInt8], in client: ConfigClient, repository: RepositoryOptions) async throws {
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
    if horizon > 0, versions.count < KeyHistory.limit {
      try await addRecorded(of: key, in: client, repository: repository)
    }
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

  private mutating func addRecorded(
    of key: [UInt8], in client: ConfigClient, repository: RepositoryOptions
  ) async throws {
    let records: RecordReader = client.records()
    let trail: KeyTrail = try await records.trail(
      of: key, before: horizon + 1, in: try await records.sources(publishing: KeySpan(key: key)),
      limit: KeyHistory.limit - versions.count)
    let found: [Version] = try await HistoryReader(
      of: records, through: ReadableStore(client: client, compacted: compacted),
      compiling: repository.compiler(of: records)
    ).versions(of: key, along: trail, before: horizon + 1, readableAt: compacted)
    versions += found
    undecided = trail.undecided.filter { revision in !found.contains { $0.revision == revision } }
  }
}
