import Daemon
package import Reconciler
import RecordModel
package import Records

extension RollbackPlanner {
  /// The store's knowledge of the source.
  package struct Source: Sendable {
    /// The number of writes that are searched for rotated secrets.
    private static let searchedWrites: Int = 1_000
    /// The head and the commit's record, which share a transaction with the keys.
    private static let recordCount: Int = 2

    package let status: SourceStatus
    let records: RecordReader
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
}
