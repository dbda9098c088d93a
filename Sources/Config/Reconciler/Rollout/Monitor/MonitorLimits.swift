/// Intervals and sizes of the monitoring of rollouts.
enum MonitorLimits {
  /// Longest time between two polls during a rollout. Watches start a poll earlier.
  static let pollInterval: Duration = .seconds(5)
  /// Time between two polls without a rollout, in case a watch has missed its start.
  static let idleInterval: Duration = .seconds(300)
  /// Shortest time between two polls.
  static let shortestPause: Duration = .milliseconds(25)
  /// Pause after a failed poll or watch, and while a signal is expected soon.
  static let retryPause: Duration = .seconds(1)
  /// Longest time between two polls that still counts. After a longer one, nobody knows what happened.
  static let longestGap: Duration = .seconds(15)
  /// Longest time for which the progress of a bake or a stall stays unsaved.
  static let saveInterval: Duration = .seconds(30)
  /// Shortest time between two writes that only update counts and readings.
  static let updateInterval: Duration = .seconds(1)
  /// Time that canaries have to respond before the rollout is reported as stalled.
  static let responseGrace: Duration = .seconds(15)
  /// The same time for canaries that are still applying the candidate.
  static let pendingGrace: Duration = .seconds(60)
  /// Time after which a check that has not responded counts as unknown, and is requested again.
  static let checkTimeout: Duration = .seconds(60)
  /// Consecutive readings above `max` that fail a rollout.
  static let strikes: Int = 3
  /// Readings above `max` that fail a rollout if they are among the last `recentReadings`.
  static let scatteredStrikes: Int = 5
  static let recentReadings: Int = 20
  /// The latest readings of which at most one may exceed `max` when a step passes.
  static let calmReadings: Int = 10
  /// Bakes after which a step is stalled if no canary has lasted for a whole one.
  static let bakeAttempts: Int = 3
  /// Bake lengths before a rollout from which the usual faults are taken.
  static let historyBakes: Int = 6
  /// Faults in that time after which an instance is left out.
  static let sickFaults: Int = 3
  /// The multiple of the usual faults that canaries may have in a bake.
  static let allowanceFactor: Double = 2
  /// Setbacks without a whole bake after which the canaries return to the live keys, and the record TTLs that they stay.
  static let setbacks: Int = 3
  static let pauseLeases: Int64 = 4
  /// Faults beyond the usual number on the live keys that clear the candidate of the setbacks.
  static let sharedFaults: Int = 2
  /// Faults and clean exits that are remembered for a prefix. Older faults are forgotten, and further exits are setbacks.
  static let recentFaults: Int = 5_000
  /// Canaries of a prefix that the record lists as down. Further ones keep no place.
  static let downCanaries: Int = 100
  /// The record TTL that is assumed until a canary shows its own.
  static let defaultLeaseSeconds: Int64 = 30
  /// Draws that a selection keeps or excludes individually. Only the threshold decides about further ones.
  static let listedDraws: Int = 100
  /// Canaries that the record names for one prefix, and for all together. Each prefix gets at least one.
  static let namedCanaries: Int = 10
  static let allNamedCanaries: Int = 200
  /// Time for which a later commit may hold up the earlier ones of its batch before it is deferred.
  static let batchGrace: Duration = .seconds(15)
  /// Checks that are evaluated at the same time. The others wait.
  static let concurrentChecks: Int = 16
  /// Selections or markers in one transaction, which stays below etcd's default of 128 operations.
  static let keysPerTransaction: Int = 100
  /// The longest lease of a canary that lengthens a bake.
  static let longestLeaseSeconds: Int = 3_600
  /// Time after a rollout in which markers that arrive late are still deleted.
  static let sweepPeriod: Duration = .seconds(30)
  /// Consecutive failed attempts to reach the store after which `apply` gives up on a rollout.
  static let foregroundAttempts: Int = 30
  /// Length of a consumer's name or reason in a record.
  static let quotedBytes: Int = 300
  /// The untried programs, and the visitors, that a rollout names for each prefix. Further ones are left out.
  static let namedPrograms: Int = 20
}
