import RecordModel
import Records

/// Turns successive versions of a source's rollout record into events.
///
/// The versions come from a watch, and the results of commits from the loop. The two have no common
/// order, so a commit that has its result gets no late event that would show it as pending again.
struct RolloutNews: Sendable {
  /// The number of results that are kept. Beyond it, the oldest are forgotten.
  private static let rememberedResults: Int = 256

  /// The latest version of the record.
  var latest: RolloutStatus?
  /// The last version for which events were returned.
  private var reported: RolloutStatus?
  private var results: [(commit: CommitID, isApplied: Bool)] = []

  /// Notes that a commit was applied or refused.
  mutating func settle(_ commit: CommitID, isApplied: Bool) {
    results.removeAll { $0.commit == commit }
    results = results.suffix(RolloutNews.rememberedResults - 1) + [(commit, isApplied)]
  }

  /// Returns true if the commit is in the latest batch or its queue.
  func includes(_ commit: CommitID) -> Bool {
    latest.map { ($0.record.commits + $0.record.queue).contains { $0.commit == commit } } ?? false
  }

  /// Returns true if the last event was the failure of this commit's rollout.
  func hasReportedFailure(of commit: CommitID) -> Bool {
    reported?.record.failure?.commit == commit
  }

  /// Makes the next events describe the whole state, since another reconciler has reported meanwhile.
  mutating func startOver() { reported = nil }

  /// Returns the events between the last reported version and the latest one.
  mutating func takeEvents() -> [SourceEvent] {
    let previous: RolloutStatus? = reported
    reported = latest
    guard let latest else { return withdrawal(of: previous) }
    let same: RolloutStatus? = previous?.record.attempt == latest.record.attempt ? previous : nil
    if latest.phase == .failed {
      return same?.phase == .failed ? [] : failure(of: latest)
    }
    if same == nil {
      // A retry stages commits that were refused before.
      results.removeAll { result in
        !result.isApplied && latest.record.commits.contains { $0.commit == result.commit }
      }
    }
    return (progress(from: same, to: latest) + queue(from: previous, to: latest)).filter(isOpen)
  }

  private func isOpen(_ event: SourceEvent) -> Bool {
    !results.contains { $0.commit == event.commit }
  }

  private func progress(from old: RolloutStatus?, to new: RolloutStatus) -> [SourceEvent] {
    guard new.phase != .passed else { return [] }
    let kind: SourceEvent.Kind =
      switch new.phase {
      case .stalled: .stalled
      case .approval: .approval
      default: old == nil ? .staged : .advanced
      }
    let hasMoved: Bool = old?.phase != new.phase || old?.record.step != new.record.step
    return new.record.commits.compactMap { entry in
      // Providers limit the statuses of a commit, so instances that come and go cause none.
      let hasFirstCanary: Bool =
        old?.canaries(of: entry.commit) == 0 && new.canaries(of: entry.commit) > 0
      guard hasMoved || hasFirstCanary else { return nil }
      var event: SourceEvent = SourceEvent(
        kind, new.description(of: entry.commit), commit: entry.commit)
      event.rollout = new
      let needsNobody: Bool = kind == .approval && !new.needsApproval(entry.commit)
      event.isStatusOnly = !hasMoved || needsNobody
      return event
    }
  }

  private func queue(from old: RolloutStatus?, to new: RolloutStatus) -> [SourceEvent] {
    let known: [CommitID] = old?.record.queue.map(\.commit) ?? []
    return new.record.queue.map(\.commit).filter { !known.contains($0) }.map {
      SourceEvent(waiting: $0, "queued behind the rollout of an earlier commit")
    }
  }

  private func failure(of rollout: RolloutStatus) -> [SourceEvent] {
    var event: SourceEvent = SourceEvent(
      .aborted, rollout.description(), commit: rollout.record.failure?.commit)
    event.rollout = rollout
    return results.contains { $0.commit == event.commit && $0.isApplied } ? [] : [event]
  }

  private func withdrawal(of rollout: RolloutStatus?) -> [SourceEvent] {
    guard let rollout, rollout.phase != .passed, rollout.phase != .failed else { return [] }
    return rollout.record.commits.map {
      SourceEvent(waiting: $0.commit, "not live: the rollout was withdrawn")
    }.filter(isOpen)
  }
}

extension SourceEvent {
  fileprivate init(waiting commit: CommitID, _ message: String) {
    self.init(.staged, message, commit: commit)
    isStatusOnly = true
  }
}
