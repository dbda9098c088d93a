/// An operator's request about a rollout. The reconciler carries it out and writes the answer into it.
package struct RolloutDecision: Hashable, Sendable, Codable {
  package enum Action: String, Hashable, Sendable, Codable {
    case approve
    case skip
    case retry
    /// The console's request. The CLI fails a rollout itself, which needs no reconciler.
    case abort

    /// True if the monitor of the running rollout answers, and false if the gate does.
    package var isForMonitor: Bool { self == .approve || self == .abort }
  }

  package enum Answer: String, Hashable, Sendable, Codable {
    case done
    /// The commit was not in the state that the action needs. `refusal` says why.
    case refused
  }

  package var action: Action
  package var commit: CommitID
  /// For an approval: the attempt and the step that the operator saw. It counts for no other.
  package var attempt: Int64?
  package var step: Int?
  /// For a skip: true if earlier commits that have not passed may go live with this one.
  package var withEarlier: Bool?
  package var by: String
  /// True if the cluster has authenticated `by`. The reconciler sets it, whatever is stored.
  package var isVerified: Bool?
  package var reason: String?
  /// The time in the format of RFC 3339.
  package var time: String
  /// Nil until the reconciler has acted.
  package var answer: Answer?
  package var refusal: String?

  package init(_ action: Action, commit: CommitID, by: String, reason: String?, time: String) {
    self.action = action
    self.commit = commit
    self.by = by
    self.reason = reason
    self.time = time
  }

  /// - Parameter user: the user who has written the request; nil if the store doesn't know.
  package mutating func sign(as user: String?) {
    by = signature(claiming: by, by: user)
    isVerified = user != nil
  }
}

/// The way in which an applied commit came through the gate. It is part of the commit's record.
package struct RolloutOutcome: Hashable, Sendable, Codable {
  package enum Result: String, Hashable, Sendable, Codable, CaseIterable {
    case passed
    case skipped
    /// The commit restored a state that was live before, so it was applied at once.
    case reverted
  }

  /// The staged folders that the commit changed, sorted.
  package var folders: [String]
  /// The commit that was live before.
  package var before: CommitID
  package var result: Result
  /// The operators who skipped the rollout or approved its steps.
  package var by: String?
  package var reason: String?
  /// True if consumers had rejected the values that the commit replaced; otherwise nil.
  package var replacesRejected: Bool?
  /// The folders that passed without a canary; nil if there are none.
  package var untried: [String]?
  /// The programs of the other folders that passed without a canary; nil if there are none.
  package var untriedPrograms: [RolloutRecord.Program]?
  /// See `UntestedParts`; nil if there are none.
  package var unstarted: [RolloutRecord.Program]?
  package var unchecked: [String]?

  package init(folders: [String], before: CommitID, result: Result) {
    self.folders = folders
    self.before = before
    self.result = result
  }
}
