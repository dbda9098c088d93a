/// The leases that one instance holds or owes during a staggered rollout. `RestartGate` sends the requests.
///
/// A slot is a lease that only one instance can grant. A pause is a lease that stands for keys on which a
/// program has failed. The pause is always granted before the slot is released, so the next holder sees it.
struct StaggerState {
  typealias Instant = ContinuousClock.Instant

  enum Request: Equatable {
    case grantPause(id: Int64)
    case renewSlot(id: Int64)
    case releaseSlot(id: Int64)
  }

  private struct Slot {
    var id: Int64
    /// The ids of the pauses for the keys that the slot was taken for.
    var pauses: [Int64]
    var renewedAt: Instant
    var isDone: Bool = false
  }

  private var slot: Slot?
  private var owedPauses: [Int64] = []

  /// True if a previous restart is not completely reported yet.
  var isBusy: Bool { slot != nil || !owedPauses.isEmpty }

  /// Notes a slot whose grant was sent at `time`.
  mutating func acquire(slot id: Int64, pauses: [Int64], sentAt time: Instant) {
    slot = Slot(id: id, pauses: pauses, renewedAt: time)
  }

  /// Notes that the program has failed on the keys that the slot was taken for.
  mutating func fail() { owedPauses = slot?.pauses ?? [] }

  /// Notes that the restart is over, including any fallback.
  mutating func finish() { slot?.isDone = true }

  /// Returns the next request that is due. A release is returned once: if it fails, the slot expires.
  mutating func nextRequest(at now: Instant) -> Request? {
    if let id: Int64 = owedPauses.first { return .grantPause(id: id) }
    guard let held: Slot = slot else { return nil }
    // After its expiry, the same lease id may belong to another instance.
    let mayHaveExpired: Bool = now >= held.renewedAt + .seconds(ExecLimits.slotSeconds)
    if held.isDone {
      slot = nil
      return mayHaveExpired ? nil : .releaseSlot(id: held.id)
    }
    let isDue: Bool = now >= held.renewedAt + ExecLimits.slotRenewalPause
    return isDue && !mayHaveExpired ? .renewSlot(id: held.id) : nil
  }

  /// Notes the response to a request that was sent at `time`.
  ///
  /// - Parameter isFound: false if the lease to renew no longer exists.
  mutating func complete(_ request: Request, sentAt time: Instant, isFound: Bool = true) {
    switch request {
    case .grantPause(let id): owedPauses.removeAll { $0 == id }
    case .renewSlot: slot?.renewedAt = isFound ? time : time - .seconds(ExecLimits.slotSeconds)
    case .releaseSlot: break
    }
  }
}
