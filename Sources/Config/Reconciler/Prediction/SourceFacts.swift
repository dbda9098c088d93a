package import RecordModel
package import Records

/// The facts about a source that Git doesn't have, and on which the fate of its next commit depends.
///
/// Two values are equal if they lead to the same prediction.
package struct SourceFacts: Hashable, Sendable {
  /// Nil before the source's first commit.
  package let live: LiveFiles?
  package private(set) var rejections: [CommitID: RejectionRecord] = [:]
  /// The rollout settings that replace those of configsync.yaml; nil if there are none, or if they are unknown.
  package var ownRollout: RolloutSettings?
  private(set) var ignoresAccess: Bool = false
  /// See `CommitRecord.secretRepository`.
  private(set) var secretRepository: String?
  /// The errors of the waiting commits that the reconciler has refused.
  private(set) var refusals: [CommitID: [RefusalRecord.Finding]] = [:]
  private var store: (source: String, records: RecordReader)?

  /// Creates the facts of a source of which only the live commit is known.
  package init(live: CommitID?) { self.live = live.map { LiveFiles($0) } }

  /// Creates the facts that a reconciler has during a run.
  init(of actual: ActualState, inputs: RunInputs) {
    live = actual.liveFiles
    rejections = actual.rejections
    ownRollout = inputs.rollout.settings
    ignoresAccess = inputs.scope.ignoresAccess
  }

  package init(of status: SourceStatus, in records: RecordReader) async throws {
    store = (status.name, records)
    live = status.liveFiles
    ignoresAccess = status.scope.ignoresAccess
    secretRepository = status.headRecord?.secretRepository
    rejections = try await records.latestRejections(of: status.name)
    refusals = status.openRefusals.reduce(into: [:]) {
      $0[$1.record.facts.commit] = $1.record.findings
    }
    if status.registration?.hasOwnRollout == true {
      ownRollout = status.rollouts.all.first?.record.settings
    }
  }

  package static func == (left: SourceFacts, right: SourceFacts) -> Bool {
    (left.live, left.ownRollout) == (right.live, right.ownRollout)
      && (left.rejections, left.refusals) == (right.rejections, right.refusals)
  }

  package func hash(into hasher: inout Hasher) { hasher.combine(live) }

  /// Returns a new reader of the states that have been live; nil without records.
  func history() -> LiveHistory? {
    store.map { LiveHistory(TimelineReader(of: $0.source, in: $0.records)) }
  }
}
