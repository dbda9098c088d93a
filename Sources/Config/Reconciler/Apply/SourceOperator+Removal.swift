import RecordModel

extension SourceOperator {
  /// Limit of keys that one transaction deletes. The store takes ten times as many, so that other
  /// clients do not wait long.
  private static let deletesAtOnce = 10_000

  /// Removes a source from the store: the keys that its commits have written, the roles of its
  /// access.yaml, and its records. The name and the prefix are free afterwards.
  ///
  /// Other clients may see some of the keys gone before the others. If the removal is interrupted,
  /// another call finishes it.
  ///
  /// - Parameter keepsKeys: leaves the keys and roles in the store; they belong to no source then.
  /// - Returns: the number of deleted keys, without the records.
  /// - Throws: `ReconcileError.reconciled` if a reconciler works on the source.
  public func remove(
    _ name: String, keepingKeys keepsKeys: Bool, by: String, reason: String
  ) async throws -> Int {
    if let holder = try await target.item(ReservedKeys.lease(of: name)) {
      throw ReconcileError.reconciled(
        source: name, by: String(decoding: holder.value, as: UTF8.self))
    }
    let reader = StateReader(target: target, source: name)
    var actual = try await reader.read()
    var marks: [MarkEdit] = []
    if !keepsKeys, let prefix = actual.headRecord?.path {
      try await reader.readItems(prefix, into: &actual)
      if try await reader.readMarks(under: [prefix], into: &actual.marks) == nil {
        marks = actual.marks.edits(
          toward: DesiredMarks(
            keys: .empty, prefix: prefix, delegated: actual.delegated,
            only: actual.expectedScope?.only ?? .all),
          from: nil, isForeign: actual.isForeign)
      }
    }
    let owned = actual.items.values.filter(actual.isOwned)
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }
    let head = Array(ReservedKeys.head(of: name).utf8)
    try await withdrawRollout(of: actual)
    // The roles go first, as long as the record tells which they are.
    if !keepsKeys, actual.access != nil {
      let stored = try await reader.access() ?? StoredAccess()
      let plan = AccessPlan(from: stored, after: actual.appliedAccess, to: nil)
      try await commit(StoreTransaction(access: plan.edit(of: name)), after: actual)
    }
    // The head goes last, with the record of the removal: until then the source exists, and the
    // records still tell which keys belong to it.
    let records = try await target.items(under: ReservedKeys.source(name))
      .filter { $0.key != head }
    let all = owned + records
    for start in stride(from: 0, to: all.count, by: Self.deletesAtOnce) {
      let some = Array(all[start...].prefix(Self.deletesAtOnce))
      try await commit(
        StoreTransaction(fences: some.map(StoreTransaction.Fence.init), deletes: some.map(\.key)),
        after: actual)
    }
    try await delete(marks, headRevision: actual.headRevision, of: name)
    let record = RemovalRecord(source: name, by: by, reason: reason, time: now, keys: owned.count)
    var last = StoreTransaction(deletes: try await target.item(head) == nil ? [] : [head])
    try last.put(record, at: ReservedKeys.removals + "\(now)-\(name)")
    try await commit(last, after: actual)
    return owned.count
  }

  /// Deletes the candidate of the source's rollout, also if the live keys are kept.
  private func withdrawRollout(of actual: ActualState) async throws {
    guard let record = try await target.item(ReservedKeys.rollout(of: actual.source)),
      let prefix = actual.headRecord?.path
    else { return }
    let transaction = StoreTransaction(
      fences: actual.fences + [.init(record)], deletes: [record.key],
      ranges: CandidateKeys.spans(of: prefix, except: actual.delegated))
    try await target.write(transaction, of: actual.source)
  }

  /// Deletes the type marks. They go after the keys, so that no value changes its type.
  private func delete(_ marks: [MarkEdit], headRevision: Int64, of name: String) async throws {
    let head = StoreTransaction.Fence(ReservedKeys.head(of: name), at: headRevision)
    do {
      try await MarkWriter(target: target, source: name, fences: [head]).write(marks)
    } catch ReconcileError.target(let failure) where failure.cause == .permissionDenied {
      // A mark without its key has no effect, and the next source under the prefix deletes it.
    }
  }

  /// Commits some edits, unless the head has moved, or a reconciler has taken the source's lease.
  private func commit(_ edits: StoreTransaction, after actual: ActualState) async throws {
    var transaction: StoreTransaction = edits
    transaction.fences += [
      .init(ReservedKeys.head(of: actual.source), at: actual.headRevision),
      .init(ReservedKeys.lease(of: actual.source), at: 0),
    ]
    try await target.write(transaction, of: actual.source)
  }
}
