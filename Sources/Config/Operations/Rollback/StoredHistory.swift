import Checkout
import Compiler
import RecordModel
import Records
import StoreModel

/// Two different versions of a key.
struct StoredChange: Sendable {
  let key: [UInt8]
  let old: StoredItem?
  var new: StoredItem?

  var name: String { String(decoding: key, as: UTF8.self) }

  /// - Returns: nil if the versions have the same value.
  init?(key: [UInt8], old: StoredItem?, new: StoredItem?) {
    self.key = key
    self.old = old
    self.new = new
    if old == nil, new == nil { return nil }
    // With chains of optionals here, the optimizer of Swift 6.3.1 crashes.
    guard let before: StoredItem = old, let after: StoredItem = new else { return }
    if before.modRevision == after.modRevision { return nil }
    guard before.plaintext != nil, before.secrecy == after.secrecy else { return }
    if before.value == after.value { return nil }
  }
}

/// The past values of a source's keys, as the store has them.
struct StoredHistory {
  private typealias Items = [[UInt8]: StoredItem]

  /// The length from which a value in another key counts as a copy. Shorter ones, such as `false`, match by chance.
  static let distinctiveBytes: Int = 6

  let prefixes: Set<ConfigPath>
  let delegated: DelegatedPrefixes
  let only: KeyFilter
  let read: EmergencyRollback.Reader
  /// The state that takes the place of the backup's, just before a catch-up.
  var lost: LostState?

  /// Returns false for a key that belongs to another source now, whoever wrote it before.
  func includes(key: some Collection<UInt8>) -> Bool {
    !delegated.contains(key: key) && only.contains(key: key)
  }

  /// Returns the writes that undo some consecutive revisions, sorted by key.
  ///
  /// - Parameters:
  ///   - undone: latest first; not empty.
  ///   - kept: the revisions after them, latest first, whose changes stay.
  /// - Throws: `OperationError` if one of those has changed the same value, or a secret can't be read.
  func changes(undoing undone: [SourceTimeline.State], keeping kept: [SourceTimeline.State])
    async throws
    -> (keys: [StoredChange], marks: [StoredChange])
  {
    let start: Int64 = undone[undone.count - 1].revision - 1
    let wanted: Set<[UInt8]> = try await keys(changedBy: undone)
    let contested: Set<[UInt8]> = try await keys(changedBy: kept).intersection(wanted)
    let after: Items = contested.isEmpty ? [:] : try await items(at: undone[0].revision)
    var changes: [StoredChange] = []
    for change in try await wayBack(to: start, through: undone) where wanted.contains(change.key) {
      guard change.new == nil || change.new?.plaintext != nil else {
        throw OperationError(
          .refused,
          "the earlier secret in '\(change.name)' can't be "
            + "read: the user lacks permission, or its master key is unavailable")
      }
      if contested.contains(change.key),
        StoredChange(key: change.key, old: after[change.key], new: change.old) != nil
      {
        changes +=
          try merged(change, base: after[change.key], revision: start + 1).map { [$0] } ?? []
      } else {
        changes.append(change)
      }
    }
    // Type marks may be written just after their revision.
    let retyped = Set(
      try await differences(
        from: start, to: kept.last.map { $0.revision - 1 } ?? 0, below: TypeMark.prefix
      ).map(\.key))
    return (
      changes,
      try await wayBack(to: start, through: undone, below: TypeMark.prefix).filter {
        retyped.contains($0.key)
      }
    )
  }

  /// - Returns: the keys that later got one of those values, if that may be a coincidence.
  /// - Throws: `OperationError` if a later revision has visibly built on the values that are undone.
  func checkIndependence(of changes: [StoredChange], from kept: [SourceTimeline.State]) async throws
    -> [String]
  {
    let written: Set<[UInt8]> = try await keys(changedBy: kept).subtracting(changes.map(\.key))
    guard let first: SourceTimeline.State = kept.last, !written.isEmpty else { return [] }
    var suspects: Set<String> = []
    for later in try await differences(from: first.revision - 1, to: 0)
    where written.contains(later.key) && later.new != nil {
      for change in changes {
        let value: [UInt8] = change.old?.plaintext?.exposed ?? []
        let isCopy: Bool =
          value.count >= Self.distinctiveBytes
          && later.new?.plaintext?.exposed.contains(value) == true
          && later.old?.plaintext?.exposed.contains(value) != true
        let isNested: Bool =
          change.new != nil
          && (later.key.starts(with: change.key + "/".utf8)
            || change.key.starts(with: later.key + "/".utf8))
        if change.old?.secrecy == .plain, later.new?.secrecy == .plain, later.new?.value == value {
          suspects.insert(later.name)
        }
        guard isCopy || isNested else { continue }
        throw OperationError(
          .refused,
          "a later revision wrote '\(later.name)', which \(isCopy ? "contains the value of" : "can't exist beside") '\(change.name)'. "
            + "Undo that one first, or return to an earlier revision with --to. To skip this check, add --force"
        )
      }
    }
    return suspects.sorted()
  }

  /// Returns the changes that other clients have made to the source's keys since a revision.
  func manualWrites(since revision: Int64, of source: StoredSource) async throws
    -> [StoredChange]
  {
    let changes: [StoredChange]
    do {
      changes = try await differences(from: revision, to: 0).filter {
        !ReservedKeys.contains($0.key)
      }
    } catch let failure as StoreFailure where failure.cause == .compacted {
      // The rollback itself needs only the last revision of that state.
      return []
    }
    let own: Set<Int64> = try await source.records.revisions(
      of: source.status.name,
      among: Set(changes.flatMap { [$0.old, $0.new] }.compactMap { $0?.modRevision }))
    return changes.filter {
      own.contains($0.old?.modRevision ?? 0) && !own.contains($0.new?.modRevision ?? 0)
    }
  }

  /// Returns true if a key of the undone revisions is not as the source last left it.
  func hasManualWrites(over states: [SourceTimeline.State], undoing hold: EmergencyHold)
    async throws -> Bool
  {
    var open: Set<[UInt8]> = try await keys(
      changedBy: states.filter { hold.hasUndone(revision: $0.revision) })
    for state in states where !open.isEmpty {

      let own: Set<[UInt8]> = try await keys(changedBy: [state]).intersection(open)
      if !own.isEmpty,
        try await differences(from: state.revision, to: 0).contains(where: { own.contains($0.key) })
      {
        return true
      }
      open.subtract(own)
    }
    return false
  }

  /// Returns the changes that lead back to a revision. A key that a wider scope has added since goes back only as far
  /// as that, because the store doesn't have its earlier values.
  ///
  /// - Parameter states: the states after that revision, latest first.
  private func wayBack(
    to revision: Int64, through states: [SourceTimeline.State], below start: String = ""
  )
    async throws -> [StoredChange]
  {
    var changes: [StoredChange] = try await differences(from: 0, to: revision, below: start)
    for state in states.reversed() where state.changesScope {
      let added = Set(
        try await differences(from: state.revision - 1, to: state.revision, below: start).map(\.key)
      )
      changes.removeAll { added.contains($0.key) }
      changes += try await differences(from: 0, to: state.revision, below: start).filter {
        added.contains($0.key)
      }
    }
    return changes.sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  /// Undoes only the fields, items or lines that the revision changed; nil if that is done already.
  private func merged(_ change: StoredChange, base: StoredItem?, revision: Int64) throws
    -> StoredChange?
  {
    let versions: [[UInt8]] = [change.new, base, change.old].compactMap { $0?.plaintext?.exposed }
    guard versions.count == 3, var item: StoredItem = change.new,
      let value: [UInt8] = ValuePart.undo(from: versions[0], to: versions[1], in: versions[2])
    else {
      throw OperationError(
        .refused,
        "a later revision has changed '\(change.name)' again. "
          + "Undo that one first, or undo revision \(revision) and all later ones with --to and the revision before it in 'configsync log'"
      )
    }
    guard value != versions[2] else { return nil }
    if item.secrecy == .plain, change.old?.secrecy == .plain {
      item.value = value
    } else {
      item.secrecy = .encrypted(Plaintext(value))
    }
    var result: StoredChange = change
    result.new = item
    return result
  }

  private func keys(changedBy states: [SourceTimeline.State]) async throws -> Set<[UInt8]> {
    var keys: Set<[UInt8]> = []
    for state in states where !state.changesScope {
      let isCatchUp: Bool = state.revision == lost?.catchUp.revision
      var written: Set<[UInt8]> = isCatchUp ? [] : Set(state.keys.listed.map(\.key))
      if !state.keys.isComplete || isCatchUp {
        written.formUnion(
          try await differences(from: state.revision - 1, to: state.revision).map(\.key))
      }
      // A revision may also have picked up a rotated secret or corrected drift, which must stay.
      keys.formUnion(written.subtracting(state.incidentalKeys.map { Array($0.utf8) }))
    }
    return keys.filter { !ReservedKeys.contains($0) }
  }

  private func differences(from first: Int64, to second: Int64, below start: String = "")
    async throws -> [StoredChange]
  {
    let old: Items = try await items(at: first, below: start)
    let new: Items = try await items(at: second, below: start)
    return Set(old.keys).union(new.keys).compactMap {
      StoredChange(key: $0, old: old[$0], new: new[$0])
    }
    .sorted { $0.key.lexicographicallyPrecedes($1.key) }
  }

  private func items(at revision: Int64, below start: String = "") async throws -> Items {
    if let lost, revision == lost.catchUp.revision - 1 {
      var found: Items = try await items(at: lost.catchUp.revision, below: start)
      for (key, value) in lost.values where key.starts(with: TypeMark.prefix.utf8) == !start.isEmpty
      {
        found[key] = value.map {
          StoredItem(key: key, value: $0, createRevision: 0, modRevision: 0)
        }
      }
      return found
    }
    var found: Items = [:]
    for prefix in prefixes.sorted() {
      for item in try await read(Array((start + prefix.inside).utf8), revision)
      where includes(key: item.key.dropFirst(start.utf8.count)) {
        found[item.key] = item
      }
    }
    return found
  }
}
