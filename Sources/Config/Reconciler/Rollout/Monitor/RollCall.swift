import RecordModel

/// Evidence that canaries are alive, which their records are not: those outlast a crash by a lease, and a new
/// leader extends every lease.
///
/// Selections carry a number that canaries repeat. A canary that repeats a number was alive after its first write.
struct RollCall: Sendable {
  /// The number for the selections; 0 before the first call.
  private(set) var number: Int = 0
  /// The first number that was written after the bake; nil during the bake.
  private var afterBake: Int?

  /// - Parameter stored: the highest number in the stored selections.
  mutating func observe(stored: Int) { number = stored }

  mutating func noteBake(isOver: Bool) { afterBake = isOver ? afterBake ?? number &+ 1 : nil }

  /// Raises the number to one that canaries need to prove themselves.
  mutating func call(atLeast wanted: Int) { number = max(number, afterBake ?? 0, wanted) }

  func hasOutlivedBake(_ instance: CanaryCensus.Instance) -> Bool { instance.repeats(afterBake) }
}

extension CanaryCensus.Instance {
  func repeats(_ number: Int?) -> Bool {
    guard let number, let repeated: Int = report?.rollCall else { return false }
    return repeated >= number
  }
}
