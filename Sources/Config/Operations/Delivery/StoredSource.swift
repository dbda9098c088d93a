import Checkout
import Compiler
import GitSource
package import Reconciler
import RecordModel
package import Records

/// The store's knowledge of a source.
package struct StoredSource: Sendable {
  /// The number of writes that are searched for rotated secrets.
  private static let searchedWrites: Int = 1_000
  /// The number of undone revisions whose authors are looked up.
  private static let searchedRevisions: Int = 100
  /// The head and the commit's record, which share a transaction with the keys.
  private static let recordCount: Int = 2

  package let status: SourceStatus
  package let records: RecordReader
  /// For reading the live keys and the store's limits; nil skips those checks.
  let store: (any ConfigTarget)?

  package init(status: SourceStatus, records: RecordReader, store: (any ConfigTarget)? = nil) {
    self.status = status
    self.records = records
    self.store = store
  }

  func timeline(through revision: Int64? = nil) -> TimelineReader {
    TimelineReader(of: status.name, in: records, through: revision ?? .max)
  }

  /// Returns the revision that a request names; nil if it names none.
  func revision(namedBy request: RollbackRequest, in clone: GitRepository?) async throws -> Int64? {
    guard let point: HistoryPoint = request.point else { return nil }
    return try await HistoryResolver(
      records: records, source: status.name, meaning: request.aspect,
      commitNamed: { try? clone?.resolve($0) }
    ).sourceRevision(of: point)
  }

  /// Returns true if the reconciler has refused a commit for its author or signature.
  func hasDenied(_ commit: CommitID) async throws -> Bool {
    try await records.refusals(startingWith: commit.text, of: status.name).flatMap(
      \.record.findings
    ).contains { $0.code.hasPrefix("owner.") || $0.code.hasPrefix("signature.") }
  }

  /// Returns the keys whose secrets have changed in another store since a revision, sorted.
  ///
  /// - Parameter isSecret: a commit may have picked up a rotation, but its record lists that with drift.
  func rotatedKeys(after revision: Int64, isSecret: (String) -> Bool = { _ in false })
    async throws -> [String]
  {
    var cursor: AuditCursor = records.writes(.newer, than: revision, of: status.name)
    var keys: Set<String> = []
    for _ in 0..<Self.searchedWrites {
      guard let entry: AuditEntry = try await cursor.next() else { break }
      if let refresh: CorrectionRecord = entry.correction, refresh.isRefresh == true {
        keys.formUnion(refresh.keys.map(\.key))
      }
      keys.formUnion(entry.applied?.provenance?.unchanged?.filter(isSecret) ?? [])
    }
    return keys.sorted()
  }

  package func facts() async throws -> SourceFacts {
    try await SourceFacts(of: status, in: records)
  }

  /// Returns what the source's reconciler knows beyond Git.
  func view(clock: ReconcilerClock, cache: CompileCache) async throws -> SourceView {
    try await SourceView(of: status, in: records, clock: clock, cache: cache)
  }

  /// Reads the keys that a rollback is for.
  ///
  /// - Parameter revision: the revision whose record has the rollback's commit.
  package func confirm(_ decision: RollbackPlanner.Decision, appliedAt revision: Int64?)
    async throws
    -> LiveCheck.Result
  {
    var result: LiveCheck.Result = .unconfirmed
    // The rollback may have changed the prefix.
    if let wanted: KeySpace = decision.keys, let store,
      let current: SourceStatus = try await records.status(of: status.name)
    {
      let origin = try await store.origin()
      guard current.afterRestore(in: origin, now: 0).restore?.holdsConsumers != true else {
        return .doubted("services keep their values until the restored source has caught up")
      }
      let keys: [ConfigPath] = decision.hasLiveCommit ? decision.ownKeys : wanted.items.map(\.key)
      var check = LiveCheck(of: keys, in: wanted, for: current)
      check.trustsSecrets = true
      result = try await check.run {
        try await store.unreservedItems(under: $0)
      }
    }
    // Secrets and removed keys can't be compared without the live files.
    let isComplete: Bool = revision ?? 0 > status.head?.revision ?? 0 || decision.hasLiveCommit
    return isComplete || result.doubt != nil ? result : .doubted("the branch lacks the live commit")
  }

  /// Returns a warning if undoing some states also undoes the commits of other people.
  ///
  /// - Parameter known: the email addresses of the authors whom the user has in mind.
  func warnings(aboutUndoing undone: [SourceTimeline.State], besides known: [String]) async throws
    -> [String]
  {
    let revisions: [Int64] = undone.filter(\.changesKeys).prefix(Self.searchedRevisions).map(
      \.revision)
    let entries: [Int64: AuditEntry] = try await records.entries(at: Set(revisions))
    let others: [CommitFacts] = revisions.flatMap { entries[$0]?.applied?.contributions ?? [] }.map(
      \.facts
    )
    .filter { commit in
      !known.contains { $0.lowercased() == commit.changeAuthor.email.lowercased() }
    }
    guard !others.isEmpty else { return [] }
    return [
      "this also undoes other people's commits: " + shortList(of: others.map(\.shortDescription))
    ]
  }

  /// Returns the source's keys; nil if the user may not read them.
  func items() async throws -> [ConfigPath: StoredItem]? {
    do {
      return try await store?.unreservedItems(
        under: Array((status.headRecord?.path.inside ?? "/").utf8)
      )
      .reduce(into: [:]) { $0[ConfigPath(key: String(decoding: $1.key, as: UTF8.self))] = $1 }
    } catch let failure as StoreFailure where failure.cause == .permissionDenied {
      return nil
    }
  }

  /// Returns the first commit after a revision that changed each key. Encrypting a value again is no change.
  func firstChanges(of keys: [ConfigPath], after revision: Int64) async throws -> [ConfigPath:
    CommitID]
  {
    var found: [ConfigPath: CommitID] = [:]
    let reader: TimelineReader = timeline()
    _ = keys.isEmpty ? nil : try await reader.state(at: revision)
    for state in reader.timeline.states(after: revision) {
      let listed = Set(state.keys.listed.map { String(decoding: $0.key, as: UTF8.self) })
        .subtracting(state.incidentalKeys)
      for key in keys where !state.keys.isComplete || listed.contains(key.text) {
        found[key] = state.commit
      }
    }
    return found
  }

  /// - Throws: `OperationError` if later commits share a commit's revision, so that the store never had its values.
  func checkIsLast(_ commit: String, in revision: Int64) async throws {
    let shared: [IncludedCommit] =
      try await records.entries(at: [revision])[revision]?.applied?.includes ?? []
    guard shared.contains(where: { $0.fate == nil && $0.facts.commit.text.hasPrefix(commit) })
    else { return }
    let previous: Int64? = try await timeline().state(at: revision - 1)?.revision
    throw OperationError(
      .refused,
      "that commit went live with later ones in revision \(revision), so the store never had its values alone. "
        + "Roll back through Git"
        + (previous.map { ", or return to the revision before it with --to \($0)" } ?? ""))
  }

  /// - Throws: `OperationError` if the store's history may lack the latest changes, since it is a backup's.
  func checkIsCaughtUp() throws {
    guard status.restore?.holdsConsumers == true else { return }
    let problem: HealthProblem = status.unfinishedRestore
    throw OperationError(.refused, "\(problem.message): \(problem.fix)")
  }

  /// - Throws: `OperationError` if the store would refuse a commit that changes this many keys.
  func checkTransaction(of keyCount: Int) async throws {
    // etcd doesn't report its limit, but applies it to the conditions of a read-only transaction too.
    let fence = StoreTransaction.Fence(ReservedKeys.head(of: status.name), at: 0)
    let probe = StoreTransaction(
      fences: Array(repeating: fence, count: keyCount + Self.recordCount))
    do {
      _ = try await store?.commit(probe)
    } catch {
      guard (error as? StoreFailure)?.cause == .tooManyOperations else { return }
      throw OperationError(
        .refused,
        "nothing was written, because \(keyCount) keys exceed the store's transaction limit. Roll back one revision at a time, or raise --max-txn-ops on the members"
      )
    }
  }
}

extension RollbackRequest {
  /// The meaning of the commit that the request names.
  var aspect: HistoryResolver.Aspect { isRestore ? .state : .change }
}
