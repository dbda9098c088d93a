import RecordModel

/// Writes type marks in transactions of their own, as large as the store accepts.
struct MarkWriter: Sendable {
  /// The number of edits in the first transaction. A refusal for its size reduces that.
  private static let largestBatch: Int = 2_000
  /// The default of etcd's `--max-txn-ops`, which is the first reduction.
  private static let etcdBatch: Int = 128

  let target: any ConfigTarget
  let source: String
  let fences: [StoreTransaction.Fence]

  /// Writes the edits in order, and passes each batch with its revision to `wrote`.
  ///
  /// - Throws: `ReconcileError.fenced` or `.target`. Earlier batches stay written.
  func write(
    _ edits: [MarkEdit], wrote: (ArraySlice<MarkEdit>, _ revision: Int64) -> Void = { _, _ in }
  ) async throws {
    var rest: ArraySlice<MarkEdit> = edits[...]
    var size: Int = MarkWriter.largestBatch
    while !rest.isEmpty {
      let batch: ArraySlice<MarkEdit> = rest.prefix(size)
      do {
        wrote(
          batch, try await target.write(StoreTransaction(fences: fences).adding(batch), of: source))
        rest = rest.dropFirst(batch.count)
      } catch ReconcileError.target(let failure)
        where [.tooManyOperations, .tooLarge].contains(failure.cause) && batch.count > 1
      {
        size = batch.count > MarkWriter.etcdBatch ? MarkWriter.etcdBatch : batch.count / 2
      }
    }
  }
}

extension StateReader {
  /// Adds the marks under some prefixes, unless they are known.
  ///
  /// - Returns: the first prefix whose marks the user may not read; nil if there is none.
  func readMarks(under prefixes: [ConfigPath], into marks: inout StoredMarks) async throws
    -> ConfigPath?
  {
    for prefix in prefixes where !marks.prefixes.contains(prefix) {
      do {
        marks.add(try await target.items(under: StoredMarks.range(of: prefix)), under: prefix)
      } catch let failure as StoreFailure where failure.cause == .permissionDenied {
        return prefix
      }
    }
    return nil
  }
}
