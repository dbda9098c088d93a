import ConfigSyncClient
import Operations
import RecordModel
import Records
import StoreModel

/// A row of `log` with the values that its revision has changed.
struct RevisionPatch: Encodable {
  private enum CodingKeys: CodingKey { case keys, isComplete }

  let change: PrintedCommit
  private(set) var keys: [PrintedKeyChange] = []
  /// The origin of each of `keys`.
  private(set) var origins: [PrintedCommit] = []
  private(set) var access: [AccessDifference] = []
  /// The reasons why `keys` may be incomplete, for people.
  private(set) var gaps: [String] = []
  /// False if the revision may have changed more of the selected keys.
  private var isComplete: Bool = false
  private var changeLines: [String] = []
  private(set) var values: [PastValue] = []

  var lines: [String] { (changeLines + gaps.map { "(\($0))" }).map { "    " + $0 } }

  /// - Parameter selection: nil for all keys.
  static func all(
    of changes: [PrintedCommit], about selection: KeySelection?, repository: RepositoryOptions,
    user: String, in client: ConfigClient
  ) async throws -> [RevisionPatch] {
    guard !changes.isEmpty else { return [] }
    let records: RecordReader = client.records()
    let now: Int64 = try await client.range(.key(Array(ReservedKeys.sources.utf8))).revision
    let entries: [Int64: AuditEntry] = try await records.entries(at: Set(changes.map(\.revision)))
    let compile: HistoryReader.Compile = repository.compiler(of: records)
    var patches: [RevisionPatch] = []
    for change in changes {
      var patch = RevisionPatch(change: change)
      let entry: AuditEntry? = entries[change.revision]
      patch.access = (entry?.applied?.access ?? []).filter {
        selection?.contains((AccessNames.keys(ofSecretless: $0.prefix) ?? $0.prefix).bytes) != false
      }
      do {
        var found: RevisionChanges = try await RevisionChanges(
          at: change.revision, now: now, entry: entry,
          hasRecord: entry != nil || change.decision != nil, user: user, in: client,
          compiling: compile
        ) { selection?.contains($0) != false }
        let origins: [PrintedCommit] = try await found.prepareOutput(
          at: change.revision, entry: entry)
        patch.add(found, origins: origins)
      } catch let error as ClientError where error.cause == .permissionDenied {
        patch.gaps = ["this user may not read the changed keys"]
      }
      patches.append(patch)
    }
    return patches
  }

  private init(change: PrintedCommit) { self.change = change }

  private mutating func add(_ found: RevisionChanges, origins: [PrintedCommit]) {
    keys = zip(found.changes, origins).map(PrintedKeyChange.init)
    isComplete = found.isComplete && !found.isRestricted
    values = found.changes.flatMap { [$0.old, $0.new] }
    self.origins = origins
    changeLines = found.changes.flatMap(\.lines)
    if !found.isComplete { gaps.append("compacted: it may have changed more keys") }
    if found.isRestricted { gaps.append("only the keys that this user may read") }
  }

  func encode(to encoder: any Encoder) throws {
    try change.encode(to: encoder)
    var object: KeyedEncodingContainer<CodingKeys> = encoder.container(keyedBy: CodingKeys.self)
    try object.encode(keys, forKey: .keys)
    try object.encode(isComplete, forKey: .isComplete)
  }
}
