import Testing

/// A row of the fault model: the events in a fleet during one rollout step, and the effect of the candidate.
struct FaultScenario: Sendable, CustomTestStringConvertible {
  /// An event that has nothing to do with the candidate.
  enum Event: Hashable, Sendable {
    /// Each instance crashes this often in 100 bakes, on average.
    case crashes(Int)
    /// Each instance loses a process without a sign-off this often in 100 bakes.
    case kills(Int)
    /// A shared database is down for 10 seconds to 10 minutes, during the bake or in the hour before it.
    case outage, earlierOutage
    /// A single instance crashes soon after each start.
    case sickInstance
    /// Each instance is restarted about every three minutes.
    case recycling
    /// Each instance is restarted, or replaced by one with another name.
    case deployment
    /// Each instance is restarted under its name.
    case restart
    /// The first canary's host disappears, and an instance with another name starts a minute later.
    case lostHost
    /// Reloads fail for the first ten seconds.
    case failingHook
  }

  enum Harm: Hashable, Sendable {
    case rejection
    case crashOnReload, crashAtStartup, lateCrash
    /// Only a library's process that was running on the live keys crashes. A restart with the candidate works.
    case crashInHook
    /// The candidate crashes an instance this often in 100 bakes.
    case randomCrashes(Int)
    /// The instance crashes, or exits with 0, and nothing restarts it.
    case crashForGood, exitForGood
    /// A liveness probe restarts the instance a minute after it got the candidate.
    case hang
  }

  let testDescription: String
  let events: [Event]
  let harm: Harm?
  /// The highest acceptable share of wrong verdicts, in percent; nil if the row is only measured.
  let limit: Int?

  private init(_ name: String, _ events: [Event] = [], harm: Harm? = nil, limit: Int?) {
    testDescription = name
    self.events = events
    self.harm = harm
    self.limit = limit
  }

  static let all: [FaultScenario] = [
    .init("good: a crash in 3 days", limit: 2),
    .init("good: a crash an hour", [.crashes(17)], limit: 2),
    .init("good: 3 crashes an hour", [.crashes(50)], limit: 2),
    .init("good: 12 crashes an hour", [.crashes(200)], limit: 2),
    // A killed sidecar can't log its fault, so that is never usual.
    .init("good: 30 kills an hour", [.kills(500)], limit: nil),
    .init("good: database outage", [.outage], limit: 10),
    .init("good: sick instance", [.sickInstance], limit: 2),
    .init("good: recycling", [.recycling], limit: 2),
    .init("good: deployment", [.deployment], limit: 2),
    .init("good: lost host", [.lostHost], limit: 2),
    .init("good: hook fails once", [.failingHook], limit: 2),
    .init("harmful: rejected", harm: .rejection, limit: 0),
    .init("harmful: crash on reload", harm: .crashOnReload, limit: 0),
    .init("harmful: crash at startup", [.restart], harm: .crashAtStartup, limit: 0),
    .init("harmful: late crash", harm: .lateCrash, limit: 0),
    .init("harmful: late crash, after an outage", [.earlierOutage], harm: .lateCrash, limit: 0),
    .init("harmful: late crash, a crash an hour", [.crashes(17)], harm: .lateCrash, limit: nil),
    .init("harmful: 10 random crashes a bake", harm: .randomCrashes(1_000), limit: nil),
    .init("harmful: 3 random crashes a bake", harm: .randomCrashes(300), limit: nil),
    .init("harmful: 1 random crash a bake", harm: .randomCrashes(100), limit: nil),
    .init("harmful: crash for good", harm: .crashForGood, limit: 0),
    .init("harmful: exit for good", harm: .exitForGood, limit: nil),
    .init("harmful: hang with a probe", harm: .hang, limit: 0),
    .init("harmful: crash only in a hook", harm: .crashInHook, limit: 0),
  ]
}
