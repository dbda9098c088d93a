/// The part of a consumer's record that offers the instance as a canary.
package struct CanaryProfile: Hashable, Sendable, Codable {
  /// The stable name that the draw is made from: `--instance`, or else the host name. Checks match it.
  package var name: String
  package var draw: Draw
  package var labels: [String: String]
  /// The lifetime of the record's lease. A crash can stay unnoticed for this long.
  package var leaseSeconds: Int
  /// Written only for the rolling upgrade: without it, the previous release's reconciler chooses no representative.
  private var readsLists: Bool? = true
  /// See `ConsumerRecord.isInTerminal`.
  package var isInTerminal: Bool?

  package init(name: String, draw: Draw, labels: [String: String], leaseSeconds: Int) {
    self.name = name
    self.draw = draw
    self.labels = labels
    self.leaseSeconds = leaseSeconds
  }

  /// Returns the profile of one of several instances on a host. Their draws are adjacent, so a step
  /// can select one of them, and still spreads to as few hosts as possible.
  package func distinguished(by id: Int) -> CanaryProfile {
    var profile: CanaryProfile = self
    profile.draw = Draw(draw.value ^ UInt64(truncatingIfNeeded: id) & 0xff_ffff)
    return profile
  }

  /// Returns true if the instance has all these labels.
  package func has(labels wanted: [String: String]) -> Bool {
    wanted.allSatisfy { labels[$0.key] == $0.value }
  }
}

/// The commit of a candidate.
package struct StagedCommit: Hashable, Sendable, Codable {
  package let source: String
  package let commit: CommitID
}

/// A canary's verdict on a candidate.
package struct CandidateReport: Hashable, Sendable, Codable {
  package enum Verdict: String, Hashable, Sendable, Codable {
    /// The instance is still putting the candidate to use.
    case pending
    case accepted
    case rejected
  }

  package var source: String
  package var attempt: Int64
  package var commit: CommitID
  package var verdict: Verdict
  /// The reason for a rejection, on one line and without secrets; nil until the live keys have been checked again.
  package var reason: String?
  /// The latest `Selection.rollCall` that the instance has seen.
  package var rollCall: Int?
  /// True from a first rejection on, which may have had another cause, unless the retry is rejected too.
  package var isRetry: Bool?

  /// True if the process has rejected the candidate, and has not accepted it since.
  package var hasFailed: Bool { verdict == .rejected || isRetry == true && verdict == .pending }
  package var staged: StagedCommit { StagedCommit(source: source, commit: commit) }

  package init(of selection: Selection, verdict: Verdict, reason: String? = nil) {
    source = selection.source
    attempt = selection.attempt
    commit = selection.commit
    rollCall = selection.rollCall
    self.verdict = verdict
    self.reason = reason
  }
}

/// The record that a canary writes before it uses a candidate, and deletes when it stops using it.
///
/// It has no lease, so a marker without its consumer record shows that the canary is lost.
package struct TrialMarker: Hashable, Sendable, Codable {
  /// The facts about a crashed canary by which its roster decides whether the crash counts.
  package struct Crash: Hashable, Sendable, Codable {
    package var id: Int64
    package var program: ProgramTag?
    package var programName: String?
    package var outcome: ConsumerRecord.Outcome?

    package init(id: Int64, of record: ConsumerRecord) {
      self.id = id
      program = record.program
      programName = record.programName
      outcome = record.outcome
    }
  }

  /// A canary that has outlived its record.
  package struct Loss: Sendable {
    /// The ID under which it has reported at a relay; nil in the marker of a single instance.
    package let id: Int64?
    package let name: String
    package let hasCrashed: Bool
    /// Nil for a silent canary.
    package let crash: Crash?
  }

  /// The end of a marker's key. The rest is the key of the consumer record.
  package static let suffix: String = ".trial"

  package var instance: String
  package var prefix: String
  package var source: String
  package var attempt: Int64
  package var commit: CommitID
  /// The canaries behind a relay, in the relay's marker; nil in that of a single instance.
  package var canaries: [ConsumerGroup.Member]?
  /// The canaries that have reported a crash; nil if the writer can't tell a crash from silence.
  package var crashed: [Int64]? = []
  package var crashes: [Crash]?

  package init(instance: String, prefix: String, of selection: Selection) {
    self.instance = instance
    self.prefix = prefix
    source = selection.source
    attempt = selection.attempt
    commit = selection.commit
  }

  /// Returns the names of the canaries that have outlived their records.
  ///
  /// - Parameters:
  ///   - hasRecord: true if the key beside the marker exists.
  ///   - running: the ids of the prefix's consumers, through whichever relay; nil if some are unnamed.
  package func lostCanaries(hasRecord: Bool, running: Set<Int64>?) -> [String] {
    losses(hasRecord: hasRecord, running: running).map(\.name)
  }

  /// Returns the same canaries, each with whether it is known to have crashed.
  package func losses(hasRecord: Bool, running: Set<Int64>?) -> [Loss] {
    guard let canaries else {
      let crash: Crash? = crashes?.first
      return hasRecord
        ? [] : [Loss(id: nil, name: instance, hasCrashed: crashed?.isEmpty != true, crash: crash)]
    }
    return canaries.filter { running?.contains($0.id) == false }.map { canary in
      Loss(
        id: canary.id, name: canary.instance, hasCrashed: crashed?.contains(canary.id) ?? true,
        crash: crashes?.first { $0.id == canary.id })
    }
  }
}

extension [(id: Int64, record: ConsumerRecord)] {
  /// The ids of these consumers; nil if a relay has not named them all.
  package var ids: Set<Int64>? {
    contains { $0.record.instances != nil } ? nil : Set(map(\.id))
  }
}

extension ReservedKeys {
  /// Returns the key of the trial marker beside a consumer's record.
  package static func trial(of followed: String, lease: Int64) -> String {
    consumer(of: followed, lease: lease) + TrialMarker.suffix
  }
}
