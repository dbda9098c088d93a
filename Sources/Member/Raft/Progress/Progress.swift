import DequeModule

/// Leader's record of one follower's log, as in etcd-io/raft.
struct Progress: Sendable {
  enum State: Hashable, Sendable {
    /// The leader sends one append at a time until it has found where the logs agree.
    case probe(paused: Bool)
    /// The leader sends appends without waiting for answers, up to the `flight` limits.
    case replicate
    /// The leader sends a snapshot, and no appends.
    case snapshot
  }

  /// Last index that is known to be durable in the follower's log.
  var match: LogIndex = .zero
  /// Index of the next entry to send; always above `match`.
  var next: LogIndex
  var state: State = .probe(paused: false)
  /// Ticks since the follower's last answer.
  var silentTicks = 0
  /// True once the follower has answered this leader. Until then, a low `silentTicks` does not mean
  /// that the follower is reachable.
  var hasAnswered = false
  /// Newest read token that the follower has confirmed.
  var confirmedToken: UInt64 = 0
  private var flight: Deque<(last: LogIndex, bytes: Int)> = []
  private var flightBytes = 0

  init(next: LogIndex) { self.next = next }

  /// Number and payload bytes of the unacknowledged appends.
  var flightCount: (messages: Int, bytes: Int) { (flight.count, flightBytes) }

  func mayReceive(_ limits: RaftLimits) -> Bool {
    switch state {
    case .probe(let paused): !paused
    case .replicate:
      flight.count < limits.flightMessages && flightBytes < limits.flightBytes
    case .snapshot: false
    }
  }

  mutating func sent(_ entries: [Entry]) {
    switch state {
    case .probe:
      if !entries.isEmpty { state = .probe(paused: true) }
    case .replicate:
      guard let last = entries.last else { return }
      let bytes = entries.reduce(0) { $0 + $1.payload.count }
      next = last.index.next
      flight.append((last.index, bytes))
      flightBytes += bytes
    case .snapshot: break
    }
  }

  /// Forgets the oldest unacknowledged appends if the limits are reached, so that one more may be
  /// sent.
  mutating func freeOldestFlight(_ limits: RaftLimits) {
    guard state == .replicate, !mayReceive(limits) else { return }
    while !mayReceive(limits), let first = flight.popFirst() { flightBytes -= first.bytes }
  }

  /// Records that the follower holds the log through `index`; returns false if that was known.
  ///
  /// If the leader has already compacted the entry at `index` (`isInLog` is false), the state stays
  /// as it is, and a snapshot that is being sent continues.
  mutating func accepted(through index: LogIndex, isInLog: Bool) -> Bool {
    while let first = flight.first, first.last <= index {
      flightBytes -= first.bytes
      flight.removeFirst()
    }
    guard index > match else {
      if case .probe = state { state = .probe(paused: false) }
      return false
    }
    match = index
    next = max(next, index.next)
    if state != .replicate, isInLog { become(.replicate) }
    return true
  }

  /// Restarts replication after `place`, since the follower's disk has lost acknowledged entries.
  mutating func hasLost(after place: LogIndex) {
    match = min(match, place)
    become(.probe(paused: false))
    next = place.next
  }

  /// Records a rejected append. Returns true if `next` has changed, so that the leader should send
  /// again.
  mutating func rejected(previous: LogIndex, retryAfter place: LogIndex) -> Bool {
    let before = next
    switch state {
    case .replicate:
      guard previous > match else { return false }
      become(.probe(paused: false))
    case .probe:
      guard next.previous == previous else { return false }
      state = .probe(paused: false)
    case .snapshot: return false
    }
    next = max(min(previous, place.next), match.next)
    // The follower refuses what it had acknowledged. To ask again at once could loop, so the next
    // append waits for an answered heartbeat.
    if next == before { state = .probe(paused: true) }
    return next != before
  }

  /// Sets `next` to `index`, beyond `match`, after a snapshot up to there was sent.
  mutating func expect(from index: LogIndex) { next = max(match.next, index) }

  mutating func become(_ state: State) {
    self.state = state
    next = match.next
    flight.removeAll()
    flightBytes = 0
  }
}
