package import RecordModel

/// The reasons in some rosters why `wait` can't vouch for a revision, although all running consumers have it.
package struct InstanceDoubts: Equatable, Sendable {
  /// Programs keep failing on the keys that the revision has brought.
  package private(set) var failures: [String] = []
  /// A sink or all instances of a prefix are silent, a service is down, or a program keeps failing on older keys. Each may recover.
  package private(set) var obstacles: [String] = []
  /// Instances may be gone, or may be missing. Only the user knows how many there should be.
  package private(set) var unknown: [String] = []
  /// Instances had failed before the revision, or their records may hide a failure.
  package private(set) var notes: [String] = []
  /// Visitors follow the keys, and don't count.
  package private(set) var visitors: [String] = []

  /// - Parameter now: seconds since 1970.
  package init(in rosters: [Roster], awaiting revision: Int64, now: Int64) {
    for roster in rosters {
      if let silence: String = roster.silence {
        if roster.silenceProblem == nil {
          unknown.append(silence)
        } else {
          obstacles.append(silence)
        }
      }
      notes += roster.caveats
      visitors += [roster.visitorNote].compactMap(\.self)
      for failure in roster.openFailures(now: now) {
        if failure.revision < revision {
          notes.append(failure.text)
        } else if failure.problem == nil {
          unknown.append(failure.text)
        } else if failure.isRepeated, failure.record.commits?.running?.revision ?? 0 >= revision {
          failures.append(failure.text)
        } else {
          obstacles.append(failure.text)
        }
      }
    }
  }
}
