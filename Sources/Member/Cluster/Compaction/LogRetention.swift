import Raft

/// The decision when to compact the Raft log, and how far.
///
/// A busy cluster reaches the limits on entries or bytes within seconds. A quiet one would take
/// months, with its memory growing all the time. So entries are also dropped by age, once they take
/// more than `ClusterLimits.agedBytes`, unless this member leads and a follower still needs them.
struct LogRetention {
  /// The state of the log that the decision depends on.
  struct Extent {
    /// The last index that the log no longer holds.
    var base: LogIndex
    var bytes: Int
    /// The last index that every follower has; nil unless this member leads and has followers.
    var replicated: LogIndex?
  }

  private let limits: ClusterLimits
  private let ticksPerPeriod: Int
  private var ticks: Int = 0
  /// The applied index at the start of the current period.
  private var periodStart: LogIndex = LogIndex(0)
  /// The last entry that was applied at least one period ago.
  private var aged: LogIndex = LogIndex(0)

  init(limits: ClusterLimits, tickInterval: Duration) {
    self.limits = limits
    self.ticksPerPeriod = max(1, Int(limits.entryAge / tickInterval))
  }

  /// Counts a tick, and returns true if it ends a period and old entries can be dropped.
  mutating func tick(applied: LogIndex, log: @autoclosure () -> Extent) -> Bool {
    ticks += 1
    guard ticks >= ticksPerPeriod else { return false }
    ticks = 0
    aged = periodStart
    periodStart = applied
    let extent: Extent = log()
    return lastAged(in: extent) > extent.base
  }

  /// Returns true if the log has reached its limit on entries or bytes.
  func isFull(applied: LogIndex, base: LogIndex, bytes: Int) -> Bool {
    let entries: UInt64 = applied.rawValue - min(applied, base).rawValue
    return entries >= limits.entriesBeforeCompaction + limits.entriesKept
      || bytes > limits.bytesBeforeCompaction
  }

  /// Returns the last entry to drop, given that the state is durable through `durable`; nil for none.
  func lastToDrop(durable: LogIndex, log: Extent) -> LogIndex? {
    let kept: UInt64 = log.bytes > limits.bytesBeforeCompaction ? 0 : limits.entriesKept
    let byCount: LogIndex = LogIndex(durable.rawValue - min(durable.rawValue, kept))
    let last: LogIndex = max(byCount, min(durable, lastAged(in: log)))
    return last > log.base ? last : nil
  }

  private func lastAged(in log: Extent) -> LogIndex {
    log.bytes > limits.agedBytes ? min(aged, log.replicated ?? aged) : log.base
  }
}

extension LogRetention.Extent {
  init(of node: RaftNode) {
    self.init(base: node.logBase, bytes: node.logBytes, replicated: node.replicatedIndex)
  }
}
