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
    if let holder = try await target.item(Array(ReservedKeys.lease(of: name).utf8)) {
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
          toward: DesiredMarks(noneUnder: prefix, except: actual.delegated), from: nil,
          isForeign: actual.isForeign)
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
      try await commit([], deletes: [], headRevision: actual.headRevision, of: name, plan)
    }
    // The head goes last, with the record of the removal: until then the source exists, and the
    // records still tell which keys belong to it.
    let records = try await target.items(under: Array(ReservedKeys.source(name).utf8))
      .filter { $0.key != head }
    let all = owned + records
    for start in stride(from: 0, to: all.count, by: Self.deletesAtOnce) {
      let some = Array(all[start...].prefix(Self.deletesAtOnce))
      try await commit([], deletes: some, headRevision: actual.headRevision, of: name)
    }
    try await delete(marks, headRevision: actual.headRevision, of: name)
    let record = RemovalRecord(source: name, by: by, reason: reason, time: now, keys: owned.count)
    try await commit(
      [(Array((ReservedKeys.removals + "\(now)-\(name)").utf8), try ReservedKeys.encode(record))],
      deletes: try await target.item(head).map { [$0] } ?? [], headRevision: actual.headRevision,
      of: name)
    return owned.count
  }

  /// Deletes the candidate of the source's rollout, also if the live keys are kept.
  private func withdrawRollout(of actual: ActualState) async throws {
    let key: [UInt8] = Array(ReservedKeys.rollout(of: actual.source).utf8)
    guard let record = try await target.item(key), let prefix = actual.headRecord?.path else {
      return
    }
    var transaction: StoreTransaction = StoreTransaction(
      fences: actual.fences + [StoreTransaction.Fence(key: key, modRevision: record.modRevision)],
      puts: [], deletes: [key])
    transaction.deletedRanges = CandidateKeys.spans(of: prefix, except: actual.delegated)
    do {
      guard try await target.commit(transaction) != .fenced else {
        throw ReconcileError.fenced(source: actual.source)
      }
    } catch let failure as StoreFailure {
      throw ReconcileError.target(failure)
    }
  }

  /// Deletes the type marks. They go after the keys, so that no value changes its type.
  private func delete(_ marks: [MarkEdit], headRevision: Int64, of name: String) async throws {
    let head: StoreTransaction.Fence = StoreTransaction.Fence(
      key: Array(ReservedKeys.head(of: name).utf8), modRevision: headRevision)
    do {
      try await MarkWriter(target: target, source: name, fences: [head]).write(marks)
    } catch ReconcileError.target(let failure) where failure.cause == .permissionDenied {
      // A mark without its key has no effect, and the next source under the prefix deletes it.
    }
  }

  /// Deletes keys, unless another client has changed one of them, the head has moved, or a reconciler
  /// has taken the source's lease.
  private func commit(
    _ puts: [(key: [UInt8], value: [UInt8])], deletes: [StoredItem], headRevision: Int64,
    of name: String, _ access: AccessPlan? = nil
  ) async throws {
    let head = Array(ReservedKeys.head(of: name).utf8)
    var fences = deletes.filter { $0.key != head }.map {
      StoreTransaction.Fence(key: $0.key, modRevision: $0.modRevision)
    }
    fences.append(.init(key: head, modRevision: headRevision))
    fences.append(.init(key: Array(ReservedKeys.lease(of: name).utf8), modRevision: 0))
    do {
      let outcome = try await target.commit(
        StoreTransaction(
          fences: fences, puts: puts, deletes: deletes.map(\.key),
          access: try access?.edit(of: name)))
      if outcome == .fenced { throw ReconcileError.fenced(source: name) }
    } catch let error as StoreFailure {
      throw ReconcileError.target(error)
    }
  }
}
