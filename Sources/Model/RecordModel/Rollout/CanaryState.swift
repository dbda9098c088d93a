/// A consumer's decisions about candidates: whether to use one, which markers to keep, and what to report.
///
/// The owner passes each reading of the store to `observe`, keeps `marker` and `report` in the store, and gives the
/// service the live keys with the candidate laid over the prefixes in `overlay`.
package struct CanaryState: Sendable {
  /// The staged state of a followed prefix. All prefixes of a reading have the same revision.
  package struct Prefix: Hashable, Sendable {
    package enum Changes: Hashable, Sendable {
      /// No candidate changes the prefix, or the instance has not looked because it is not selected.
      case absent
      case readable
      /// A change can't be decrypted, or has an unknown format.
      case unreadable
    }

    package var name: String
    package var selection: Selection?
    package var changes: Changes

    package init(name: String, selection: Selection?, changes: Changes) {
      self.name = name
      self.selection = selection
      self.changes = changes
    }
  }

  /// A candidate for which the instance is selected.
  package struct Trial: Hashable, Sendable {
    /// The selection without its step and entries, which change during a trial.
    package var selection: Selection
    /// The followed prefixes that the candidate changes. The record of each has a marker and the report.
    package var prefixes: [String]

    /// Returns an instance's marker for each prefix.
    package func markers(of instance: String) -> [TrialMarker] {
      prefixes.map { TrialMarker(instance: instance, prefix: $0, of: selection) }
    }

    /// Returns true if a selection belongs to this trial.
    package func matches(_ other: Selection?) -> Bool {
      selection.source == other?.source && selection.attempt == other?.attempt
        && selection.commit == other?.commit
    }
  }

  /// The weight of a service's failure with a candidate.
  package enum Blame: Sendable {
    case certain
    /// An outage of a dependency would look the same, so the instance tries once more.
    case ifRepeated
  }

  private struct Rejection: Sendable {
    var trial: Trial
    var reason: String
    /// True until the live keys have been checked again, since they may be the cause.
    var isWithheld: Bool
    var isRetried: Bool
  }

  package let profile: CanaryProfile
  /// The candidate for which the instance is selected.
  package private(set) var trial: Trial?
  /// The candidate that the service was given, until it is back on the live keys.
  package private(set) var given: Trial?
  /// False if the candidate would be incomplete.
  private var isComplete: Bool = false
  private var isAccepted: Bool = false
  private var rejection: Rejection?
  /// The trial that has had its second chance.
  private var retried: Trial?
  /// The trial whose markers the store has confirmed.
  private var marked: Trial?
  /// The service's last verdict on live keys; nil before the first.
  private var liveVerdict: CandidateReport.Verdict?
  private var disconnectedAt: Duration?

  package init(profile: CanaryProfile) { self.profile = profile }

  /// The trial whose markers must be in the store; nil if all markers must be deleted.
  package var marker: Trial? { given ?? usable }

  /// The prefixes that the service must see with the candidate; empty if it must have the live keys.
  package var overlay: [String] {
    guard let usable, usable.matches(marker?.selection), usable.matches(marked?.selection) else {
      return []
    }
    return usable.prefixes
  }

  /// The report for the records of the prefixes of `trial`.
  package var report: CandidateReport? {
    guard let trial else { return nil }
    if let rejection, rejection.trial.matches(trial.selection), !rejection.isWithheld {
      return CandidateReport(of: trial.selection, verdict: .rejected, reason: rejection.reason)
    }
    let isInUse: Bool = isAccepted && !overlay.isEmpty
    var report = CandidateReport(of: trial.selection, verdict: isInUse ? .accepted : .pending)
    if retried?.matches(trial.selection) == true { report.isRetry = true }
    return report
  }

  /// The time at which `expire` drops the candidate; nil while the cluster is reachable.
  package var deadline: Duration? {
    guard let trial, let disconnectedAt else { return nil }
    return disconnectedAt + .seconds(trial.selection.ttlSeconds)
  }

  /// Notes a reading of all followed prefixes.
  package mutating func observe(_ prefixes: [Prefix]) {
    disconnectedAt = nil
    trial = choose(among: prefixes)
    let isGiven: Bool = given?.matches(trial?.selection) == true
    isComplete = prefixes.allSatisfy { prefix in
      if trial?.prefixes.contains(prefix.name) == true { return prefix.changes != .unreadable }
      // Changes without a selection may be the other half of the commit, unless they appeared during the trial.
      return isGiven || prefix.selection != nil || prefix.changes == .absent
    }
    forgetObsoleteMarker()
  }

  /// Notes that the store has the markers of a trial.
  package mutating func confirm(marker confirmed: Trial) {
    if confirmed.matches(marker?.selection) { marked = confirmed }
  }

  /// Notes that the service is about to get the candidate. It does nothing while `overlay` is empty.
  package mutating func begin() {
    if !overlay.isEmpty { given = trial }
  }

  /// Notes that the service uses the candidate.
  package mutating func accept() { isAccepted = given != nil }

  /// Notes that the service has rejected the candidate. The owner must then give it the live keys.
  package mutating func reject(because reason: String, blame: Blame = .certain) {
    guard let given else { return }
    let isRetried: Bool = blame == .ifRepeated && retried?.matches(given.selection) != true
    if isRetried { retried = given }
    rejection = Rejection(
      trial: given, reason: reason, isWithheld: isAccepted || blame == .ifRepeated,
      isRetried: isRetried)
    isAccepted = false
  }

  /// Notes that the service was given the live keys, and has accepted or rejected them.
  package mutating func noteLive(_ verdict: CandidateReport.Verdict) {
    // A rejection says little if the instance was rejecting everything at the time, so it tries again.
    if liveVerdict == .rejected || rejection?.isRetried == true, verdict == .accepted {
      rejection = nil
    }
    rejection?.isWithheld = false
    liveVerdict = verdict
    given = nil
    isAccepted = false
    forgetObsoleteMarker()
  }

  /// Notes a failure to read or watch the store. Times are on any monotonic clock.
  package mutating func disconnect(at now: Duration) { disconnectedAt = disconnectedAt ?? now }

  /// Drops the candidate if the cluster has been unreachable for too long.
  package mutating func expire(at now: Duration) {
    guard let deadline, now >= deadline else { return }
    trial = nil
    forgetObsoleteMarker()
  }

  /// The trial, unless the instance must stay on the live keys.
  private var usable: Trial? {
    guard let trial, isComplete, liveVerdict != nil else { return nil }
    return rejection?.trial.matches(trial.selection) == true ? nil : trial
  }

  private mutating func forgetObsoleteMarker() {
    if marked?.matches(marker?.selection) != true { marked = nil }
  }

  /// If several sources select the instance, it finishes one trial before it starts the next.
  private func choose(among prefixes: [Prefix]) -> Trial? {
    let selections: [Selection] = prefixes.compactMap(\.selection)
    let trials: [Trial] = selections.filter { $0.selects(profile) }.compactMap { selection in
      var found: Trial = Trial(selection: selection, prefixes: [])
      found.selection.step = 0
      found.selection.entries = []
      found.prefixes = prefixes.filter { found.matches($0.selection) }.map(\.name)
      // With two commits of a batch, a failure could not name its commit.
      let isAlone: Bool = selections.allSatisfy {
        $0.source != selection.source || found.matches($0)
      }
      return isAlone ? found : nil
    }
    return trials.first { $0.matches(trial?.selection) } ?? trials.first
  }
}
