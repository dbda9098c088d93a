/// A request to evaluate a health check for one staged folder.
package struct CheckRequest: Hashable, Sendable {
  package var name: String
  package var folder: String
  /// The `CanaryProfile.name` of selected and of unselected instances, sorted.
  package var canaries: [String]
  package var baseline: [String]
  /// The canaries that the current step added, longest-running first.
  package var added: [String] = []
  /// The start of the rollout, in the format of RFC 3339.
  package var startedAt: String = ""
  /// Instances from before the rollout, and the healthy time of the step so far; nil if any sample counts.
  package var former: [String] = []
  package var stepSeconds: Double?
  /// True if the check names no programs, so that it covers every canary.
  package var coversAllPrograms: Bool = false

  package init(name: String, folder: String, canaries: [String], baseline: [String]) {
    self.name = name
    self.folder = folder
    self.canaries = canaries
    self.baseline = baseline
  }
}

/// The latest result of a health check for one staged folder.
package struct CheckReading: Hashable, Sendable, Codable {
  package enum Result: String, Hashable, Sendable, Codable, CaseIterable {
    /// The check has not run in this step yet.
    case waiting
    case ok
    case exceeded
    /// The check is undefined or unreachable, or its result is empty or not a number.
    case unknown
    /// The query had no baseline. This is only in records of 1a9946b, and does not count as health.
    case skipped
  }

  package var name: String
  package var folder: String
  package var result: Result
  /// The result of the query, which is finite; nil if there is none.
  package var value: Double?
  package var max: Double?
  /// The query as it was sent.
  package var query: String?
  /// The cause of an unknown result, on one line.
  package var reason: String?
  /// The number of consecutive readings that exceeded `max`.
  package var strikes: Int = 0
  /// The latest readings since one exceeded `max`, oldest first: true for those that did.
  package var recent: [Bool]?
  /// True if the samples are from before the step, or have stopped arriving. Such a reading shows nothing.
  package var isStale: Bool?

  package init(name: String, folder: String, result: Result) {
    self.name = name
    self.folder = folder
    self.result = result
  }
}

/// A health check that the reconciler's config file defines.
package struct RolloutCheck: Sendable {
  /// Time from the start of a step until the first reading.
  package var delay: Duration
  /// Time between two readings.
  package var interval: Duration
  /// The declared programs whose instances are its canaries and its baseline; nil for all instances.
  package var programs: [String]?
  /// Takes a reading. A failure is a reading whose result is `unknown`.
  package var evaluate: @Sendable (CheckRequest) async -> CheckReading

  package init(
    delay: Duration, interval: Duration,
    evaluate: @escaping @Sendable (CheckRequest) async -> CheckReading
  ) {
    self.delay = delay
    self.interval = interval
    self.evaluate = evaluate
  }
}
