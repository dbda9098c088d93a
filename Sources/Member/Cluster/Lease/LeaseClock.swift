import HeapModule
import Raft
import Store

/// Changes of leases that the leader has to propose.
struct LeaseWork: Sendable {
  var expired: [Lease] = []
  var checkpoints: [LeaseCheckpoint] = []
}

/// Measures the time of leases; only the leader runs it.
///
/// A value: time comes in by `advance`, effects of applied entries by `apply`. A new leader starts
/// with the remaining times in the store, and extends each lease by an election timeout, within
/// which clients can find the new leader.
///
/// - Complexity: O(log *n*) for a lease that is granted, expired or checkpointed; O(1) for a
///   renewal.
struct LeaseClock: Sendable {
  /// Leases whose end is proposed in one turn; the rest follow in the next.
  static let expiriesPerTurn = 100
  /// Checkpoints in one command; the rest follow in the next turn.
  static let checkpointsPerTurn = 1000
  /// Alarms handled in one turn; the rest follow in the next.
  static let alarmsPerTurn = 10_000
  /// Longest delay of a deadline alarm. The alarm of a lease that has ended stays in the heap until
  /// it rings.
  static let longestAlarm = Duration.seconds(300)

  private struct Running {
    var lease: Lease
    var deadline: Duration
    /// Number of the last checkpoint that stored less than the full TTL. It is nil if the store has
    /// the full TTL and no checkpoint is under way.
    var checkpoint: Int?
    /// True once the end of the lease is proposed. The proposal may still fail.
    var isEnding = false
  }

  private struct Alarm: Comparable {
    enum Kind: UInt8 { case deadline, checkpoint }
    var time: Duration
    var id: Int64
    var grantedAt: UInt64
    var kind: Kind

    static func < (left: Alarm, right: Alarm) -> Bool {
      (left.time, left.id, left.grantedAt, left.kind.rawValue)
        < (right.time, right.id, right.grantedAt, right.kind.rawValue)
    }
  }

  /// Interval between two checkpoints of a lease. A lease with a TTL up to this has none.
  private let checkpointInterval: Duration
  /// Time that a new leader adds to each lease. It is also the delay after which the end of a lease
  /// is proposed again if it was not applied.
  private let electionTimeout: Duration
  /// Upper bound of the time that one turn counts.
  private let longestTurn: Duration
  private var now = Duration.zero
  /// Term in which this member leads; nil if it does not lead.
  private var leads: Term?
  private var running: [Int64: Running]?
  private var checkpoints = 0
  private var alarms = Heap<Alarm>()

  init(checkpointInterval: Duration, electionTimeout: Duration) {
    self.checkpointInterval = checkpointInterval
    self.electionTimeout = electionTimeout
    longestTurn = electionTimeout / 2
  }

  // MARK: - Leading

  /// Term in which time is measured; nil if this member does not lead or has not read the leases
  /// yet.
  var term: Term? { running == nil ? nil : leads }

  /// Records that this member leads in `term`. Time is measured once `begin` has brought the
  /// leases.
  mutating func lead(in term: Term) {
    follow()
    leads = term
  }

  mutating func follow() {
    leads = nil
    running = nil
    alarms = Heap()
  }

  /// Starts to measure `leases`. Ignored if this member no longer leads in `term`.
  mutating func begin(in term: Term, with leases: [Lease]) {
    guard leads == term, running == nil else { return }
    running = [:]
    for lease in leases { add(lease, left: .seconds(lease.remaining) + electionTimeout) }
  }

  private mutating func add(_ lease: Lease, left: Duration) {
    let deadline = self.deadline(in: left)
    running?[lease.id] = Running(
      lease: lease, deadline: deadline, checkpoint: lease.remaining < lease.ttl ? 0 : nil)
    set(.deadline, for: lease, at: min(deadline, now + LeaseClock.longestAlarm))
    if .seconds(lease.ttl) > checkpointInterval {
      set(.checkpoint, for: lease, at: now + checkpointInterval)
    }
  }

  /// Returns the deadline of a lease that has `time` left. It adds `longestTurn`, since the next
  /// `advance` also counts time that passed before this call.
  private func deadline(in time: Duration) -> Duration { now + time + longestTurn }

  private mutating func set(_ kind: Alarm.Kind, for lease: Lease, at time: Duration) {
    alarms.insert(Alarm(time: time, id: lease.id, grantedAt: lease.grantedAt, kind: kind))
  }

  /// Takes over the effect of an applied entry. Effects must come in the order of the entries.
  mutating func apply(_ effect: LeaseEffect) {
    guard running != nil else { return }
    switch effect {
    case .granted(let lease): add(lease, left: .seconds(lease.ttl))
    case .ended(let id): running?[id] = nil
    }
  }

  // MARK: - Time

  /// Lets `elapsed` pass, and returns the changes to propose.
  ///
  /// At most half an election timeout counts: a process that was stopped for longer has heard no
  /// renewals meanwhile.
  mutating func advance(by elapsed: Duration) -> LeaseWork {
    now += min(max(.zero, elapsed), longestTurn)
    var work = LeaseWork()
    for _ in 0..<LeaseClock.alarmsPerTurn {
      guard let alarm = alarms.min, alarm.time <= now,
        work.expired.count < LeaseClock.expiriesPerTurn,
        work.checkpoints.count < LeaseClock.checkpointsPerTurn
      else { break }
      alarms.removeMin()
      guard let found = running?[alarm.id], found.lease.grantedAt == alarm.grantedAt else {
        continue
      }
      switch alarm.kind {
      case .deadline: ring(found, &work)
      case .checkpoint: writeDown(found, &work)
      }
    }
    return work
  }

  private mutating func ring(_ found: Running, _ work: inout LeaseWork) {
    guard found.deadline <= now else {
      let next = min(found.deadline, now + LeaseClock.longestAlarm)
      return set(.deadline, for: found.lease, at: next)
    }
    running?[found.lease.id]?.isEnding = true
    work.expired.append(found.lease)
    set(.deadline, for: found.lease, at: now + electionTimeout)
  }

  private mutating func writeDown(_ found: Running, _ work: inout LeaseWork) {
    set(.checkpoint, for: found.lease, at: now + checkpointInterval)
    let left = seconds(of: found)
    guard left > 0, left < found.lease.ttl else { return }
    checkpoints += 1
    running?[found.lease.id]?.checkpoint = checkpoints
    work.checkpoints.append(
      LeaseCheckpoint(id: found.lease.id, grantedAt: found.lease.grantedAt, remaining: left))
  }

  /// Returns the seconds left, rounded up so that no lease ends early.
  private func seconds(of lease: Running) -> Int64 {
    guard lease.deadline > now else { return 0 }
    let (seconds, attoseconds) = (lease.deadline - now).components
    return min(seconds + (attoseconds > 0 ? 1 : 0), lease.lease.ttl)
  }

  // MARK: - Requests of clients

  enum Renewal: Hashable, Sendable {
    /// This member does not lead, or does not know the leases yet.
    case notLeading
    case unknown
    /// The end of the lease is proposed.
    case ending
    /// The lease has its full TTL again. The client may be told once the leadership in `term` is
    /// confirmed and `undoing` is committed.
    case renewed(Lease, term: Term, undoing: Undo?)
  }

  /// A checkpoint that a renewal has made wrong. Unless it is overwritten, the next leader ends the
  /// lease too early.
  struct Undo: Hashable, Sendable {
    fileprivate var lease: Lease
    fileprivate var checkpoint: Int

    var command: LeaseCheckpoint {
      LeaseCheckpoint(id: lease.id, grantedAt: lease.grantedAt, remaining: lease.ttl)
    }
  }

  mutating func renew(_ id: Int64) -> Renewal {
    guard let term else { return .notLeading }
    guard let found = running?[id] else { return .unknown }
    guard !found.isEnding else { return .ending }
    let deadline = deadline(in: .seconds(found.lease.ttl))
    running?[id]?.deadline = deadline
    let undo = found.checkpoint.map { Undo(lease: found.lease, checkpoint: $0) }
    return .renewed(found.lease, term: term, undoing: undo)
  }

  /// Records that `undo` is applied. A checkpoint made since then must still be undone.
  mutating func finish(_ undo: Undo) {
    let id = undo.lease.id
    guard let found = running?[id], found.lease.grantedAt == undo.lease.grantedAt,
      found.checkpoint == undo.checkpoint
    else { return }
    running?[id]?.checkpoint = nil
  }

  /// Returns true if this very lease still runs, in the same term.
  func holds(_ lease: Lease, in term: Term) -> Bool {
    guard self.term == term, let found = running?[lease.id] else { return false }
    return found.lease.grantedAt == lease.grantedAt && !found.isEnding
  }

  /// Returns the seconds left and the TTL; nil if there is no such lease or this member does not
  /// measure leases.
  func lease(_ id: Int64) -> (left: Int64, ttl: Int64)? {
    running?[id].map { (seconds(of: $0), $0.lease.ttl) }
  }
}
