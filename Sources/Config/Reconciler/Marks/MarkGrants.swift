import RecordModel

extension [KeySpan: AccessPolicy.Right] {
  /// The ranges of the type marks of the keys that these permissions may read, in no order. Records have no marks.
  var readableMarks: [KeySpan] {
    compactMap { range, right in
      guard right != .write, range.end != nil, !ReservedKeys.contains(range.start), !range.isMirror
      else {
        return nil
      }
      return KeySpan(
        key: Self.mark(for: range.start),
        rangeEnd: range.wireEnd.isEmpty ? [] : Self.mark(for: range.wireEnd))
    }
  }

  private static func mark(for bound: [UInt8]) -> [UInt8] {
    TypeMark.key(for: Array(bound.trimmingPrefix(AccessNames.secretless.utf8)))
  }
}

extension AccessChange {
  /// True if the change grants or revokes a permission on type marks or candidates.
  var concernsMirrors: Bool {
    switch self {
    case .grant(let range, _, _), .revoke(let range, _): range.isMirror
    default: false
    }
  }
}

extension AccessPlan {
  /// True if the roles only lack their grants on type marks and candidates, as after an upgrade.
  var onlyGrantsMirrors: Bool {
    differences.isEmpty
      && changes.allSatisfy { if case .grant = $0 { $0.concernsMirrors } else { false } }
  }
}

extension AccessSync {
  /// Adds the missing grants on type marks and candidates. That is neither reported nor recorded as drift.
  func grantMirrors(_ plan: AccessPlan) async throws {
    guard !inputs.options.plansAhead else { return }
    let transaction: StoreTransaction = StoreTransaction(
      fences: store.actual.fences, puts: [], deletes: [],
      access: try plan.edit(of: store.actual.source))
    // If another client has changed permissions meanwhile, the next comparison retries.
    guard try await store.send(transaction) != .fenced else { return }
    store.actual.appliedAccess = try await store.reader.appliedAccess(after: plan)
    store.actual.soundAccess = store.actual.appliedAccess.matchedRevision
  }
}
