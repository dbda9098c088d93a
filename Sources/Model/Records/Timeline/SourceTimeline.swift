package import RecordModel

/// The states that a source has had, from a bounded page of its records.
///
/// Drift corrections and secret refreshes write the live state again, so they don't start a new one.
package struct SourceTimeline: Sendable {
  /// The keys of a source from one revision until the next state.
  package struct State: Sendable {
    package enum Origin: Sendable { case commit, emergency }

    package let revision: Int64
    package let origin: Origin
    package let files: LiveFiles
    /// The commit that was applied, or whose values an emergency rollback restored.
    package let commit: CommitID
    /// The time in the format of RFC 3339; nil if it was not recorded.
    package let time: String?
    /// The keys that the revision wrote.
    package let keys: ChangedKeys
    /// The keys that it only wrote to correct drift or to refresh a secret.
    package let incidentalKeys: [String]
    /// The source's prefix; nil for an emergency rollback.
    package let prefix: ConfigPath?
    package let claimsRevert: Bool
    package let isRollback: Bool
    /// True if the commit needed no rollout, because its values had been live recently.
    package let isWayBack: Bool
    /// True if consumers had rejected the previous state of staged keys.
    package let replacesRejected: Bool
    /// The commits that may have been live just before, and whose records a restore has lost; oldest first.
    package let lostCommits: [CommitID]
    /// True if the revision only applied the live files with a new scope, which no rollback can undo.
    package let changesScope: Bool
    private let undone: [ClosedRange<Int64>]

    /// - Returns: nil if the entry starts no state.
    package init?(_ entry: AuditEntry) {
      let emergency: EmergencyRecord? = entry.correction?.emergency
      let record: CommitRecord? = entry.applied
      guard record != nil || emergency != nil, let files: LiveFiles = entry.files,
        let commit: CommitID = entry.writtenCommit
      else { return nil }
      self.files = files
      self.commit = commit
      revision = entry.revision
      origin = emergency == nil ? .commit : .emergency
      time = entry.time
      keys = entry.changedKeys
      incidentalKeys = record?.provenance?.unchanged ?? []
      prefix = record?.path
      changesScope = record?.changesScope == true
      claimsRevert =
        record?.facts.claimsRevert == true || record?.undoes != nil
        || record?.validCommits.contains(where: \.claimsRevert) == true
      // Records of earlier releases have only the message.
      isRollback =
        emergency != nil
        || record?.undoes.map { !$0.isEmpty }
          ?? (record?.facts.hasGeneratedRevertTitle == true && !changesScope)
      isWayBack = record?.rollout?.result == .reverted && record?.gapEnd == nil
      replacesRejected = record?.rollout?.replacesRejected == true
      lostCommits = record?.gapEnd == nil ? [] : record?.validCommits.map(\.commit) ?? []
      if let emergency, emergency.undoes == nil {
        undone = [min(emergency.revision + 1, entry.revision)...entry.revision]
      } else {
        undone = (emergency?.undoes ?? record?.undoes ?? []).map { $0...$0 }
      }
    }

    package var changesKeys: Bool {
      !changesScope && (!keys.isComplete || keys.listed.count > incidentalKeys.count)
    }

    /// Returns true if the revision changed a key that the source still publishes, or may have.
    package func changesKeys(matching only: KeyFilter) -> Bool {
      changesKeys && (!keys.isComplete || keys.listed.contains { only.contains(key: $0.key) })
    }

    package func undoes(_ other: State) -> Bool {
      other.revision < revision && undone.contains { $0.contains(other.revision) }
    }
  }

  /// The maximum number of states. Older ones are a gap, about which nothing is known.
  package static let limit: Int = 10_000

  /// Latest first.
  package internal(set) var states: [State] = []
  /// True if the last state is the source's first.
  package internal(set) var isComplete: Bool = false

  package init() {}

  /// Returns the state that was live at a revision; nil if that is before the page.
  package func state(at revision: Int64) -> State? { states.first { $0.revision <= revision } }

  /// Returns the states that began after a revision, latest first.
  package func states(after revision: Int64) -> [State] {
    Array(states.prefix { $0.revision > revision })
  }

  /// Returns true if a later state has rolled this one back, and not just replaced it.
  package func isUndone(_ state: State) -> Bool { states.contains { $0.undoes(state) } }

  /// Returns true if a state is a rollback, or brought the branch in line with one.
  package func completesRollback(_ state: State) -> Bool {
    state.isRollback
      || state.claimsRevert && self.state(at: state.revision - 1)?.files.isAhead == true
  }
}

extension CommitFacts {
  /// The test by which earlier releases recognized a revert. They compared no other commit's values.
  fileprivate var hasGeneratedRevertTitle: Bool {
    subject.prefix(while: \.isLetter).lowercased() == "revert" || subject.contains("Revert \"")
      || subject.contains("Roll back to \"")
  }
}
