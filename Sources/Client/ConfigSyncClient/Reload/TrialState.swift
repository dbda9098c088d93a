import RecordModel
import StoreModel

/// The keys that go with the decisions of a `CanaryState`.
struct TrialState: Sendable {
  /// The keys with which the service starts, as far as the consumer can tell.
  enum Starts: Sendable { case unknown, firstKeys, allKeys }

  /// Nil if the instance is never a canary.
  var canary: CanaryState?
  /// The time at which a postponed candidate is offered again; nil for never.
  var retryTime: ContinuousClock.Instant?
  /// The candidate that was offered last; nil once the live keys are offered again.
  private(set) var offered: ConfigKeys?
  /// The keys that the service has accepted last, and the last ones without a candidate.
  private(set) var accepted: ConfigKeys?
  private(set) var acceptedLive: ConfigKeys?
  /// The latest reading of the store.
  private(set) var reading: PrefixReader.Reading?
  /// True while the service withholds its verdict on a candidate, even one that it had accepted.
  private var isPostponed: Bool = false
  private let start: ContinuousClock.Instant = .now
  private let starts: Starts
  /// See `ConsumerRecord.startedOn`.
  private var startedOn: (keys: ConfigKeys, commit: StagedCommit)?

  init(profile: CanaryProfile?, starts: Starts) {
    canary = profile.map(CanaryState.init)
    self.starts = starts
  }

  /// The keys that the service must have; nil if those are the live keys.
  var candidate: ConfigKeys? {
    guard let reading, let overlay: [String] = canary?.overlay, !overlay.isEmpty else { return nil }
    return reading.staged?.overlay(overlay, on: reading.keys)
  }

  /// The time at which the candidate needs attention without an event of the store.
  var wakeTime: ContinuousClock.Instant? {
    [retryTime, canary?.deadline.map { start + $0 }].compactMap { $0 }.min()
  }

  /// Notes a reading of the store.
  mutating func observe(_ latest: PrefixReader.Reading) {
    reading = latest
    canary?.observe(latest.staged?.prefixes ?? [])
  }

  mutating func disconnect(at now: ContinuousClock.Instant) {
    let elapsed: Duration = now - start
    canary?.disconnect(at: elapsed)
  }

  mutating func advance(to now: ContinuousClock.Instant) {
    let elapsed: Duration = now - start
    canary?.advance(to: elapsed)
  }

  /// Returns true if the service must see a candidate: it has other values than the last, or its retry is due.
  func isDue(_ keys: ConfigKeys, at now: ContinuousClock.Instant) -> Bool {
    offered?.hasValues(of: keys) != true || retryTime.map { now >= $0 } == true
  }

  /// Notes that the service is about to get a candidate.
  mutating func begin(_ keys: ConfigKeys) {
    canary?.begin()
    offered = keys
    retryTime = nil
  }

  /// Notes that the service can't vouch for the candidate for now.
  mutating func postpone(until time: ContinuousClock.Instant?) {
    retryTime = time
    isPostponed = true
  }

  /// Notes that the service is about to get the live keys again.
  mutating func leave() {
    offered = nil
    retryTime = nil
  }

  /// Notes that the service uses these keys, which may be live or a candidate.
  mutating func accept(_ keys: ConfigKeys) {
    if starts == .allKeys || starts == .firstKeys && accepted == nil {
      startedOn = keys.isCandidate ? canary?.report.map { (keys, $0.staged) } : nil
    } else if !keys.isCandidate, startedOn?.keys.hasValues(of: keys) == true {
      startedOn = nil
    }
    accepted = keys
    isPostponed = false
    if keys.isCandidate {
      canary?.accept()
    } else {
      acceptedLive = keys
      canary?.noteLive(.accepted)
    }
  }

  /// Notes that the service has started with the keys of its cache.
  mutating func start(fromCache keys: ConfigKeys) {
    accepted = keys
    acceptedLive = keys
  }

  /// Notes that the service uses its last live keys again.
  mutating func fallBack() { accepted = acceptedLive }

  /// Returns the record and the markers that the store must have.
  func publication(of live: ConsumerRecord) -> RecordPublisher.Publication {
    var record: ConsumerRecord = live
    // Until the first reading the instance counts as a possible canary, so that a rollout waits for it.
    let isDenied: Bool = reading.map { $0.staged?.prefixes.isEmpty != false } ?? false
    record.canary = isDenied ? nil : canary?.profile
    record.candidate = canary?.report
    record.startedOn = startedOn?.commit
    if isPostponed, record.candidate?.verdict == .accepted { record.candidate?.verdict = .pending }
    return RecordPublisher.Publication(
      record: record, reported: canary?.trial?.prefixes ?? [],
      marker: live.standing == .stopping ? nil : canary?.marker,
      fence: markerFence)
  }

  /// The condition for writing the markers; nil if their selection is gone.
  private var markerFence: StoreTransaction.Fence? {
    guard let marker: CanaryState.Trial = canary?.marker, marker.matches(canary?.trial?.selection),
      let prefix: String = marker.prefixes.first,
      let revision: Int64 = reading?.staged?.selectionRevisions[prefix]
    else { return nil }
    return StoreTransaction.Fence(key: CandidateKeys.selection(for: prefix), modRevision: revision)
  }
}
