package import RecordModel

/// The rollbacks and force pushes among some revisions, and their effect on earlier commits.
///
/// It reads only what the reconciler has verified by the values. A commit message decides nothing here.
package struct Reversals: Sendable {
  /// The part of a commit that one revision has undone.
  struct Reversal {
    /// Nil for an emergency rollback.
    let commit: CommitID?
    /// Keys or patterns. Not empty.
    let keys: [String]
    let isWhole: Bool
  }

  private var entries: [AuditEntry] = []

  package init(_ entries: [AuditEntry]) {
    for entry in entries { add(entry) }
  }

  /// Ignores an entry that undoes nothing.
  package mutating func add(_ entry: AuditEntry) {
    let isReversal: Bool = entry.applied?.isReversal == true && !entry.isReapplied
    if isReversal || entry.correction?.emergency != nil { entries.append(entry) }
  }

  /// Returns the first commit that has undone the whole change of an entry's commit; nil if there is none.
  package func revert(of entry: AuditEntry) -> CommitID? {
    guard let record: CommitRecord = entry.applied else { return nil }
    return undoing(record.facts.commit, in: entry, keys: record.reach?.keys).filter(\.isWhole)
      .compactMap(\.commit).first
  }

  func hasDiscarded(_ entry: AuditEntry) -> Bool {
    later(than: entry).contains { $0.applied?.discardsAfter ?? .max < entry.revision }
  }

  /// Returns the rollbacks of a commit that have not been undone themselves, oldest first.
  ///
  /// - Parameter own: the commit's keys, if the entry may also have those of other commits.
  func undoing(_ commit: CommitID, in entry: AuditEntry, keys own: KeyPatterns?) -> [Reversal] {
    later(than: entry).compactMap { later in
      guard
        let found: (keys: [String], isWhole: Bool) = part(
          of: commit, in: entry, own, undoneBy: later)
      else { return nil }
      let revert: CommitID? =
        later.applied?.reverts?.first { $0.commit == commit }?.revert ?? later.applied?.facts.commit
      let restored: [Reversal] =
        revert.map { undoing($0, in: later, keys: nil) } ?? []
      let again = Set(restored.flatMap(\.keys))
      let keys = found.keys.filter { !again.contains($0) && !isCancelled($0, of: later) }
      guard !keys.isEmpty, !restored.contains(where: \.isWhole) else { return nil }
      return Reversal(
        commit: revert, keys: keys, isWhole: found.isWhole && again.isEmpty && keys == found.keys)
    }
  }

  /// Returns true if a revision has brought back a key's value after a rollback, and has not been undone in turn.
  private func isCancelled(_ key: String, of rollback: AuditEntry) -> Bool {
    later(than: rollback).contains { entry in
      guard let record = entry.applied,
        record.cancels?.contains(where: {
          $0.revision == rollback.revision && $0.keys.overlaps(key)
        }) == true
      else { return false }
      return !undoing(record.facts.commit, in: entry, keys: nil).contains { $0.keys.contains(key) }
    }
  }

  private func later(than entry: AuditEntry) -> [AuditEntry] {
    entries.filter { $0.source == entry.source && $0.revision > entry.revision }
      .sorted { $0.revision < $1.revision }
  }

  private func part(
    of commit: CommitID, in entry: AuditEntry, _ own: KeyPatterns?, undoneBy later: AuditEntry
  ) -> (keys: [String], isWhole: Bool)? {
    if let named: RevertedCommit = later.applied?.reverts?.first(where: { $0.commit == commit }) {
      return (named.keys.entries, !named.isPartial)
    }
    guard let state = SourceTimeline.State(entry), let rollback = SourceTimeline.State(later),
      rollback.undoes(state)
    else { return nil }
    let written: [String] = state.changedKeys.filter { own?.overlaps($0) != false }
    let restored: [String] = rollback.changedKeys
    let keys: [String] =
      state.keys.isComplete && rollback.keys.isComplete
      ? written.filter(Set(restored).contains)
      : written.filter(KeyPatterns(restored).overlaps)
    return (keys, keys.count == written.count)
  }
}

extension SourceTimeline.State {
  /// The keys that the revision changed or, if its record lacks some, a pattern for all of them.
  fileprivate var changedKeys: [String] {
    guard keys.isComplete else { return [String(decoding: keys.prefix, as: UTF8.self) + "*"] }
    let incidental = Set(incidentalKeys)
    return keys.listed.map { String(decoding: $0.key, as: UTF8.self) }
      .filter { !incidental.contains($0) }
  }
}
