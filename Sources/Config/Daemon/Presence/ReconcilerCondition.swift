import Reconciler
import RecordModel

/// A reconciler's knowledge of its own health for one source, as a value. The outcomes of its loop go in,
/// and its `PresenceRecord` comes out.
struct ReconcilerCondition: Sendable {
  /// The source's name in the store; nil until it is known.
  var source: String?
  /// The followed branch, as of the last run.
  private(set) var branch: String?
  private(set) var isActive: Bool = false
  /// True if the last run left the store without the branch's latest commit.
  private(set) var isBehind: Bool = false
  /// The numbers of successful polls, of completed runs, and of calls to `activate` that changed something.
  private(set) var polls: Int = 0
  private(set) var runs: Int = 0
  private(set) var activations: Int = 0

  /// True if the reconciler's configuration names the source, as opposed to a commit.
  private let isNamed: Bool
  /// False until the reconciler is known to belong to `source`. Before that it writes no record, since a
  /// commit that was not validated could name any source.
  private var isEntitled: Bool = false
  private var lastPoll: String?
  private var failedRuns: Int = 0
  /// True if the store has answered a turn, and the turns since have not failed repeatedly.
  private(set) var reachesStore: Bool = false
  private var failures: [PresenceRecord.Failure.Kind: PresenceRecord.Failure] = [:]

  /// - Parameter source: the name that the reconciler's configuration gives the source.
  init(source: String?) {
    self.source = source
    isNamed = source != nil
  }

  /// The source under which the reconciler may write its record; nil if there is none yet.
  var entitledSource: String? { isEntitled ? source : nil }

  /// The source under which the reconciler reports; nil while it has neither a name nor a failure to fetch one.
  var reportedSource: String? {
    entitledSource ?? (polls == 0 && !failures.isEmpty ? PresenceRecord.unnamedSource : nil)
  }

  /// Notes that the reconciler is about to run.
  ///
  /// - Returns: true if that changes its records.
  mutating func activate(source: String, branch: String?) -> Bool {
    guard activations == 0 || !isActive || self.source != source || self.branch != branch else {
      return false
    }
    self.source = source
    self.branch = branch
    isActive = true
    isEntitled = true
    activations += 1
    return true
  }

  /// - Parameter now: seconds since 1970.
  mutating func note(_ outcome: ReconcileLoop.Outcome, now: Int64) {
    switch outcome {
    case .fetched:
      polls += 1
      lastPoll = timestamp(secondsSince1970: now)
      failures[.fetch] = nil
    case .stale(let error): fail(.fetch, message: "\(error)", now: now)
    case .finished(let report):
      runs += 1
      isBehind = report.head != report.tip
      succeed()
    case .resting(.some):
      isActive = false
      isEntitled = true
      succeed()
    // After it has released the lease, the reconciler stays responsible until another one takes over.
    case .resting(nil): break
    case .alone: isActive = isActive || isNamed
    case .failed(let error, _):
      failedRuns += 1
      guard failedRuns >= PresenceLimits.failedRuns else { break }
      reachesStore = false
      fail(.run, message: "\(error)", now: now)
    case .stalled(let error, _):
      reachesStore = true
      fail(.run, message: "\(error)", now: now)
    }
  }

  /// Notes whether the loop has made progress lately.
  mutating func noteStall(_ isStalled: Bool, now: Int64) {
    guard isStalled else {
      failures[.stall] = nil
      return
    }
    fail(.stall, message: "a poll or reconcile run is making no progress", now: now)
  }

  func record(instance: String) -> PresenceRecord {
    var record: PresenceRecord = PresenceRecord(instance: instance, isActive: isActive)
    record.failure = failures[.stall] ?? failures[.fetch] ?? failures[.run]
    return record
  }

  private mutating func succeed() {
    reachesStore = true
    failedRuns = 0
    failures[.run] = nil
  }

  /// Keeps the first error of a series, so that a lasting failure is written to the store once.
  private mutating func fail(_ kind: PresenceRecord.Failure.Kind, message: String, now: Int64) {
    isEntitled = isEntitled || isNamed
    guard failures[kind] == nil else { return }
    failures[kind] = PresenceRecord.Failure(
      kind: kind, message: oneLine(message), since: timestamp(secondsSince1970: now),
      lastPoll: lastPoll)
  }
}

/// Limits of a reconciler's reports about itself.
enum PresenceLimits {
  /// The number of consecutive failed runs that make a reconciler unhealthy. One failure may be a lost
  /// race or an election.
  static let failedRuns: Int = 2
  /// The time without progress after which a reconciler reports a stall. Its watchdog acts later.
  static let stall: Duration = .seconds(30)
  /// The longest time for which the record of a dead reconciler survives, in seconds.
  static let leaseSeconds: Int64 = 15
  /// The time between two checks for a stall, an expired lease and a renewed certificate.
  static let tick: Duration = .seconds(2)
  /// The number of ticks after which the record is read back, in case it was deleted or restored.
  static let ticksBetweenReads: Int = 15
  /// The seconds for which the poll lease outlasts two intervals.
  static let pollLeaseMargin: Int64 = 120
}
