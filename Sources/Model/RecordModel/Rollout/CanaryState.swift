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

  private struct Rejection: Sendable {
    var trial: Trial
    var reason: String
    /// True if a retry was rejected. An outage of a dependency looks like a first rejection.
    var isFinal: Bool
    /// True until the live keys have been checked again, since they may be the cause.
    var isWithheld: Bool = true
    /// The time since which the service has been ready on the live keys.
    var readySince: Duration?
  }

  /// The time for which a service must be ready on the live keys before it retries a candidate.
  package static let retryPause: Duration = .seconds(10)

  package let profile: CanaryProfile
  /// The candidate for which the instance is selected.
  package private(set) var trial: Trial?
  /// The candidate that the service was given, until it is back on the live keys.
  package private(set) var given: Trial?
  /// False if the candidate would be incomplete.
  private var isComplete: Bool = false
  private var isAccepted: Bool = false
  private var rejection: Rejection?
  /// The trial that the service has rejected at least once.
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
    let own: Rejection? = rejection?.trial.matches(trial.selection) == true ? rejection : nil
    if let own, own.isFinal, !own.isWithheld {
      return CandidateReport(of: trial.selection, verdict: .rejected, reason: own.reason)
    }
    let isInUse: Bool = isAccepted && !overlay.isEmpty
    var report = CandidateReport(
      of: trial.selection, verdict: isInUse ? .accepted : .pending,
      reason: own?.isWithheld == false ? own?.reason : nil)
    if retried?.matches(trial.selection) == true { report.isRetry = true }
    return report
  }

  /// The time at which `advance` has something to do; nil if it has nothing.
  package var deadline: Duration? { [expiry, retryTime].compactMap(\.self).min() }

  /// The time of the retry; zero until `advance` has noted that the service is ready, and nil if none is due.
  package var retryTime: Duration? {
    guard let rejection, !rejection.isFinal, !rejection.isWithheld, liveVerdict == .accepted else {
      return nil
    }
    return rejection.readySince.map { $0 + Self.retryPause } ?? .zero
  }

  /// Notes that the service has had no keys so far, so that it may start on a candidate.
  package mutating func noteStart() { liveVerdict = liveVerdict ?? .pending }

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
  package mutating func reject(because reason: String) {
    guard let given else { return }
    rejection = Rejection(
      trial: given, reason: reason, isFinal: retried?.matches(given.selection) == true)
    retried = given
    isAccepted = false
  }

  /// Notes that the service was given the live keys, and has accepted or rejected them.
  package mutating func noteLive(_ verdict: CandidateReport.Verdict) {
    // A rejection says nothing if the instance was rejecting everything at the time, so it starts over.
    if liveVerdict == .rejected, verdict == .accepted, rejection != nil {
      rejection?.isFinal = false
      retried = nil
    }
    if verdict != .accepted { rejection?.readySince = nil }
    rejection?.isWithheld = false
    liveVerdict = verdict
    given = nil
    isAccepted = false
    forgetObsoleteMarker()
  }

  /// Notes a failure to read or watch the store. Times are on any monotonic clock.
  package mutating func disconnect(at now: Duration) { disconnectedAt = disconnectedAt ?? now }

  /// Starts a retry that is due, and drops the candidate if the cluster has been unreachable for too long.
  package mutating func advance(to now: Duration) {
    if retryTime != nil, rejection?.readySince == nil { rejection?.readySince = now }
    if let retryTime, now >= retryTime { rejection = nil }
    guard let expiry, now >= expiry else { return }
    trial = nil
    forgetObsoleteMarker()
  }

  private var expiry: Duration? {
    guard let trial, let disconnectedAt else { return nil }
    return disconnectedAt + .seconds(trial.selection.ttlSeconds)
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
