package import RecordModel
import Records

/// A return to an earlier live state that needs neither Git nor a reconciler: the values come from
/// the store's history. One transaction writes them, their record and the source's suspension.
package struct EmergencyRestore: Sendable {
  package enum Goal: Hashable, Sendable {
    /// The state before the latest commit that changed keys.
    case previous
    /// The same, provided that this is the revision of that commit.
    case before(revision: Int64)
    /// The commit that was live at a revision.
    case state(revision: Int64)
  }

  /// The reason why nothing was restored.
  package struct Refusal: Error, CustomStringConvertible {
    package let description: String
  }

  package struct Change: Sendable {
    package let key: [UInt8]
    package let old: StoredItem?
    package let new: StoredItem?
  }

  /// Returns the keys under a prefix as of a revision, or the current ones for revision 0.
  package typealias Reader =
    @Sendable (_ prefix: [UInt8], _ revision: Int64) async throws -> [StoredItem]

  /// The commit whose values are restored.
  package let restored: CommitFacts
  /// Sorted by key; empty if the values are live already.
  package private(set) var changes: [Change] = []
  /// The changes of type marks.
  package private(set) var marks: [Change] = []
  /// The last revision at which `restored` was live.
  package let revision: Int64
  private let wasRestored: Bool
  private let actual: ActualState
  private let target: any ConfigTarget

  /// Works out the changes, and writes nothing. Keys that no undone commit changed stay as they are.
  ///
  /// - Throws: `Refusal`, or the store's error.
  package init(_ goal: Goal, of source: String, in target: some ConfigTarget, reading read: Reader)
    async throws
  {
    let reader = StateReader(target: target, source: source)
    self.target = target
    actual = try await reader.read()
    let history = try await Self.history(back: goal, from: reader)
    restored = history.kept.facts
    revision = history.revision
    wasRestored = history.undone.contains { $0.correction?.commit == history.kept.facts.commit }
    let prefixes = Set(([history.kept] + history.undone.compactMap(\.applied)).map(\.path))
    let delegated: DelegatedPrefixes = actual.delegated
    func items(at revision: Int64, below start: String = "") async throws -> [[UInt8]: StoredItem] {
      var found: [[UInt8]: StoredItem] = [:]
      for prefix in prefixes.sorted() {
        for item in try await read(Array((start + prefix.inside).utf8), revision)
        where !delegated.contains(key: item.key.dropFirst(start.utf8.count)) {
          found[item.key] = item
        }
      }
      return found
    }
    var keys: Set<[UInt8]> = []
    for entry in history.undone {
      let recorded: ChangedKeys = entry.changedKeys
      // A revision may also have picked up a rotated secret or corrected drift, which must stay.
      let incidental = Set((entry.applied?.provenance?.unchanged ?? []).map { Array($0.utf8) })
      keys.formUnion(Set(recorded.listed.map(\.key)).subtracting(incidental))
      guard !recorded.isComplete else { continue }
      keys.formUnion(
        try await Self.changes(from: items(at: entry.revision - 1), to: items(at: entry.revision))
          .map(\.key).filter { !incidental.contains($0) })
    }
    changes = try await Self.changes(from: items(at: 0), to: items(at: revision))
      .filter { keys.contains($0.key) && !ReservedKeys.contains($0.key) }
    marks = try await Self.changes(
      from: items(at: 0, below: TypeMark.prefix), to: items(at: revision, below: TypeMark.prefix))
    if let secret = changes.first(where: { $0.new != nil && $0.new?.plaintext == nil }) {
      throw Refusal(
        description:
          "the earlier secret in '\(String(decoding: secret.key, as: UTF8.self))' can't be "
          + "read: the user lacks permission, or its master key is unavailable")
    }
  }

  /// True if an earlier restore has had the same result. Values that were restored manually still need
  /// the suspension, or the reconciler would correct them.
  package var changesNothing: Bool { changes.isEmpty && marks.isEmpty && wasRestored }

  /// Writes the changes, unless the source's head or suspension has changed meanwhile.
  ///
  /// - Parameter time: the current time, in the format of RFC 3339.
  package func commit(by user: String, reason: String, at time: String) async throws
    -> CommitOutcome
  {
    let keys = ChangedKeys(
      changes.map { .init($0.key, $0.new == nil ? .removed : $0.old == nil ? .added : .changed) })
    var record = CorrectionRecord(commit: restored.commit, time: time, keys: [])
    record.emergency = EmergencyRecord(
      by: user, reason: reason, revision: revision, keys: keys.encoded)
    var suspension = SuspensionRecord(isSuspended: true, by: user, reason: reason, time: time)
    let wasSuspended: Bool =
      actual.suspension?.isSuspended == true && actual.hold?.release != .onAgreement
    suspension.emergency = EmergencyHold(
      commit: restored.commit, revision: revision, headRevision: actual.headRevision,
      release: wasSuspended ? .afterResume : .onAgreement)
    let latest: Int64 = max(actual.headRevision, actual.correctionRevision)
    let name: String =
      ReservedKeys.corrections(of: actual.source) + "\(time)-\(latest)-\(restored.commit.short)"
    var transaction = StoreTransaction(
      fences: actual.fences,
      puts: [
        (Array(name.utf8), try ReservedKeys.encode(record)),
        (
          Array(ReservedKeys.suspension(of: actual.source).utf8),
          try ReservedKeys.encode(suspension)
        ),
      ], deletes: [])
    for change in changes + marks {
      if case .encrypted(let secret)? = change.new?.secrecy {
        transaction.secrets.append((change.key, secret))
      } else if let item: StoredItem = change.new {
        transaction.puts.append((change.key, item.value))
      } else {
        transaction.deletes.append(change.key)
      }
    }
    return try await target.commit(transaction)
  }

  /// Returns the commit to restore, the last revision at which it was live, and the later entries.
  private static func history(back goal: Goal, from reader: StateReader) async throws
    -> (kept: CommitRecord, revision: Int64, undone: [AuditEntry])
  {
    var cursor: AuditCursor = reader.records.entries(
      .older, than: .max, of: [reader.source], pageSize: 2)
    var undone: [AuditEntry] = []
    var end: Int64 = if case .state(let revision) = goal { revision } else { 0 }
    while let entry: AuditEntry = try await cursor.next() {
      let emergency: EmergencyRecord? = entry.correction?.emergency
      guard entry.applied != nil || emergency != nil else { continue }
      if entry.revision <= end {
        guard let next: AuditEntry = undone.last else {
          throw Refusal(description: "the source has applied no commit after revision \(end)")
        }
        guard let commit = entry.writtenCommit, let kept = try await reader.record(of: commit)
        else { break }
        return (kept, next.revision - 1, undone)
      }
      undone.append(entry)
      guard end == 0, let counts = entry.applied?.counts, counts.puts + counts.deletes > 0 else {
        continue
      }
      if case .before(let named) = goal, named != entry.revision {
        throw Refusal(
          description:
            "the source's latest change is revision \(entry.revision), not \(named). To undo "
            + "revision \(named) and all later ones, use --to \(named - 1)")
      }
      if goal == .previous, entry.applied?.facts.isRollback == true, undone.first?.correction == nil
      {
        throw Refusal(
          description:
            "the source's latest change is itself a rollback. To undo it anyway, name its revision: \(entry.revision)"
        )
      }
      end = entry.revision - 1
      // Repeating the command must not undo a restore that went further back.
      if let earlier = undone.first?.correction?.emergency { end = min(end, earlier.revision) }
    }
    throw Refusal(description: "the source has no earlier commit to restore")
  }

  private static func changes(from old: [[UInt8]: StoredItem], to new: [[UInt8]: StoredItem])
    -> [Change]
  {
    Set(old.keys).union(new.keys).compactMap { key -> Change? in
      let change = Change(key: key, old: old[key], new: new[key])
      // With chains of optionals here, the optimizer of Swift 6.3.1 crashes.
      guard let before: StoredItem = change.old, let after: StoredItem = change.new else {
        return change
      }
      if before.modRevision == after.modRevision { return nil }
      guard before.plaintext != nil, before.secrecy == after.secrecy else { return change }
      return before.value == after.value ? nil : change
    }.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }
}
