/// A class of faults. Each seed has some of them, and `--without` switches them off one by one.
package enum Fault: String, CaseIterable, Sendable {
  case loss, duplicates, delays, spikes, cap, partitions, oneWay, snapshotFailures
  case crashes, promiseCrashes, powerLoss, midWrite, pauses, drift, leaps, slowDisk
  case rot, misdirected, lostWrites, ioErrors, diskFull
  /// A leader is isolated while clients send it many proposals, which only its own log then holds.
  case floods
  case membership, joint, transfer
  /// Crashes and partitions happen while a membership change is in progress.
  case ambush
  /// A member's disk is wiped, and the member restarts with its old settings.
  case wipes
}

/// Settings of one seed, which are drawn from the seed and printed with it (swarm testing: Groce et
/// al., ISSTA 2012).
package struct SimulationOptions: Hashable, Sendable {
  package var seed: UInt64
  package var faults: Set<Fault>
  package var founders: Int
  package var clients: Int
  package var watchers: Int
  package var hasReconciler: Bool
  package var leaseHolders: Int
  /// Mean time between compactions of the store's history; 0 for none.
  package var compactEveryMilliseconds: Int
  /// Interval at which a leader saves the remaining time of leases.
  package var checkpointMilliseconds: Int
  /// Number of keys that clients write and read.
  package var keys: Int
  /// Virtual time with faults. `thinkMilliseconds` is the longest pause of a client between
  /// requests.
  package var seconds: Int
  package var thinkMilliseconds: Int

  package var lossPermille: Int
  package var duplicatePermille: Int
  package var delayMicroseconds: Int
  package var spikePermille: Int
  package var spikeMilliseconds: Int
  package var messagesPerLink: Int
  package var partitionEveryMilliseconds: Int
  package var partitionMilliseconds: Int

  package var crashEveryMilliseconds: Int
  package var downMilliseconds: Int
  /// Probability, in thousandths, that a member crashes right after it has voted. After it has
  /// acknowledged entries, the probability is 20 times lower.
  package var promiseCrashPermille: Int
  package var heartbeatMilliseconds: Int
  /// Election timeout in heartbeats.
  package var electionTicks: Int
  package var pauseMilliseconds: Int
  package var driftPermille: Int
  package var syncMicroseconds: Int
  package var applyMicroseconds: Int
  package var diskFaultPermille: Int

  package var entriesBeforeCompaction: Int
  package var entriesKept: Int
  package var flightMessages: Int
  package var appendBytes: Int
  package var uncommittedBytes: Int
  package var segmentBytes: Int
  package var changeEveryMilliseconds: Int
  /// Number of events after which the simulation stops. It is used to make a failing seed smaller.
  package var eventLimit: Int
  /// Number of random walks of the Raft core before the cluster starts. If events are limited there
  /// are none, since the limit is for failures of the cluster.
  package var walks: Int
  /// True if rollouts run on a model of the store before the cluster starts. As for walks, they
  /// don't if events are limited. Only every third seed has time for them.
  package var hasModelRollouts: Bool
  /// True if rollouts also run on the cluster. That lengthens a seed, so few have it.
  package var hasRollouts: Bool

  package init(
    seed: UInt64, with: Set<Fault> = [], without: Set<Fault> = [], eventLimit: Int = .max
  ) {
    var random = SeededRandom(seed: seed, purpose: "options")
    self.seed = seed
    // Each seed has about half of the classes, so that no class always hides what another would
    // show.
    faults = Set(Fault.allCases.filter { _ in random.happens(permille: 500) })
    founders = random.pick(from: [1, 3, 3, 3, 3, 5, 5, 2, 4]) ?? 3
    clients = random.spread(1, 12)
    watchers = random.number(in: 0...3)
    hasReconciler = random.happens(permille: 250)
    keys = random.spread(1, 12)
    seconds = random.number(in: 5...15)
    thinkMilliseconds = random.spread(8, 400)
    lossPermille = random.spread(5, 400)
    duplicatePermille = random.spread(5, 400)
    delayMicroseconds = random.spread(100, 100_000)
    spikePermille = random.spread(1, 100)
    spikeMilliseconds = random.spread(50, 5000)
    messagesPerLink = random.spread(1, 64)
    partitionEveryMilliseconds = random.number(in: 300...6000)
    partitionMilliseconds = random.spread(100, 6000)
    crashEveryMilliseconds = random.number(in: 300...8000)
    downMilliseconds = random.spread(10, 4000)
    promiseCrashPermille = random.spread(10, 400)
    heartbeatMilliseconds = random.spread(10, 100)
    electionTicks = random.number(in: 3...12)
    pauseMilliseconds = random.spread(50, 4000)
    driftPermille = random.number(in: 0...100)
    syncMicroseconds = random.spread(50, 8000)
    applyMicroseconds = random.spread(50, 5000)
    diskFaultPermille = random.spread(1, 30)
    entriesBeforeCompaction = random.spread(4, 400)
    entriesKept = random.spread(0, 40)
    flightMessages = random.spread(1, 64)
    appendBytes = random.spread(64, 65_536)
    uncommittedBytes = random.spread(512, 1 << 20)
    segmentBytes = random.spread(40 << 10, 256 << 10)
    changeEveryMilliseconds = random.spread(50, 4000)
    leaseHolders = random.happens(permille: 600) ? random.number(in: 1...6) : 0
    checkpointMilliseconds = random.spread(100, 2000)
    compactEveryMilliseconds = random.happens(permille: 500) ? random.spread(100, 3000) : 0
    self.eventLimit = eventLimit
    walks = eventLimit == .max ? RandomWalk.walksPerSeed : 0
    hasModelRollouts = eventLimit == .max && seed % 3 == 0
    hasRollouts = !hasReconciler && seed % 50 == 0
    faults.formUnion(with)
    faults.subtract(without)
    // A smaller cluster does not survive the loss of a disk.
    if with.contains(.wipes) { founders = max(founders, 3) }
  }

  /// Largest batch that a log writes twice (`SegmentLimits.copiedBytes`): none, a small one, or
  /// any.
  package var copiedBytes: Int { [0, 200, .max][segmentBytes % 3] }

  /// Log size above which entries are dropped by age (`ClusterLimits.agedBytes`): any, or never.
  var agedBytes: Int { appendBytes % 4 == 0 ? 0 : .max }

  func has(_ fault: Fault) -> Bool { faults.contains(fault) }

  /// The settings in one line, with the fault classes first.
  package var description: String {
    let classes = Fault.allCases.filter(has).map(\.rawValue).joined(separator: ",")
    let numbers = [
      ("founders", founders), ("clients", clients), ("watchers", watchers),
      ("reconciler", hasReconciler ? 1 : 0), ("rollouts", hasRollouts ? 1 : 0),
      ("keys", keys), ("seconds", seconds),
      ("think-ms", thinkMilliseconds), ("loss", lossPermille), ("dup", duplicatePermille),
      ("delay-us", delayMicroseconds), ("spike", spikePermille), ("spike-ms", spikeMilliseconds),
      ("cap", messagesPerLink), ("cut-every-ms", partitionEveryMilliseconds),
      ("cut-ms", partitionMilliseconds), ("crash-every-ms", crashEveryMilliseconds),
      ("down-ms", downMilliseconds), ("promise-crash", promiseCrashPermille),
      ("heartbeat-ms", heartbeatMilliseconds), ("election-ticks", electionTicks),
      ("pause-ms", pauseMilliseconds), ("drift", driftPermille),
      ("sync-us", syncMicroseconds), ("apply-us", applyMicroseconds),
      ("disk-fault", diskFaultPermille), ("compact", entriesBeforeCompaction),
      ("keep", entriesKept), ("flight", flightMessages), ("append-bytes", appendBytes),
      ("uncommitted-bytes", uncommittedBytes), ("segment-bytes", segmentBytes),
      ("change-every-ms", changeEveryMilliseconds), ("lease-holders", leaseHolders),
      ("checkpoint-ms", checkpointMilliseconds), ("compact-every-ms", compactEveryMilliseconds),
    ]
    return "faults=\(classes) " + numbers.map { "\($0)=\($1)" }.joined(separator: " ")
  }
}
