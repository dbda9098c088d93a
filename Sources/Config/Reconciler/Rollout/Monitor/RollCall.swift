import ConfigModel

/// Evidence that canaries are alive, which their records are not: those outlast a crash by a lease, and a new
/// leader extends every lease.
///
/// Selections carry a number that canaries repeat. A canary that repeats a number was alive after its first write.
struct RollCall: Sendable {
  private struct Canary: Sendable {
    /// The time since which it is known to run the candidate.
    var acceptedSince: Duration
    /// The first number that was written after it had done so for a lease; nil until then.
    var proof: Int?
  }

  /// The number for the selections; 0 before the first call.
  private(set) var number: Int = 0
  /// The canaries that have accepted, by their lease.
  private var canaries: [Int64: Canary] = [:]
  /// The first number that was written after the bake; nil during the bake.
  private var afterBake: Int?

  /// Notes an observation that was made between two times.
  ///
  /// - Parameter stored: the highest number in the stored selections.
  mutating func observe(_ census: CanaryCensus, stored: Int, from start: Duration, to end: Duration)
  {
    number = stored
    var accepting: [Int64: Canary] = [:]
    for instance in census.groups.flatMap(\.instances) where instance.hasAccepted {
      var canary: Canary = canaries[instance.lease] ?? Canary(acceptedSince: end)
      if canary.proof == nil, start - canary.acceptedSince >= .seconds(instance.leaseSeconds) {
        canary.proof = stored &+ 1
      }
      accepting[instance.lease] = canary
    }
    canaries = accepting
  }

  mutating func noteBake(isOver: Bool) { afterBake = isOver ? afterBake ?? number &+ 1 : nil }

  /// Raises the number if a canary needs a new one to prove itself.
  mutating func call() {
    number = max(number, afterBake ?? 0, canaries.values.compactMap(\.proof).max() ?? 0)
  }

  func hasOutlivedBake(_ instance: CanaryCensus.Instance) -> Bool { instance.repeats(afterBake) }

  /// Returns true if the canary has run the candidate for as long as its lease lasts.
  func isProven(_ instance: CanaryCensus.Instance) -> Bool {
    instance.repeats(canaries[instance.lease]?.proof)
  }
}

extension CanaryCensus.Instance {
  fileprivate func repeats(_ number: Int?) -> Bool {
    guard let number, let repeated: Int = report?.rollCall else { return false }
    return repeated >= number
  }
}
