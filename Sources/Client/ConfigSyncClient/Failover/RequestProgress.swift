import NIOConcurrencyHelpers

/// An attempt at a request. It settles the race between the attempt reaching a point of no return
/// and the client abandoning it for another member: exactly one of the two happens.
final class RequestProgress: Sendable {
  private enum State { case movable, pinned, abandoned }

  /// The attempt that the current task makes; nil for logins and probes.
  @TaskLocal static var current: RequestProgress?

  /// True if the attempt is pinned as soon as its message is written.
  let isWrite: Bool
  /// True if a member without a leader must reject the request.
  let requiresLeader: Bool
  private let state: NIOLockedValueBox<State> = NIOLockedValueBox(.movable)

  private let interval: NIOLockedValueBox<Duration> = NIOLockedValueBox(
    FailoverLimits.probeInterval)

  init(isWrite: Bool, requiresLeader: Bool) {
    self.isWrite = isWrite
    self.requiresLeader = requiresLeader
  }

  /// True if a member may have received a write, or if the caller is receiving a stream's data.
  var isPinned: Bool { state.withLockedValue { $0 == .pinned } }

  /// The time between two probes of the attempt's member.
  var probeInterval: Duration { interval.withLockedValue { $0 } }

  /// Notes that the attempt is a consumer's stream that the server has accepted. A killed server ends it at once.
  func noteEstablished() { interval.withLockedValue { $0 = FailoverLimits.streamProbeInterval } }

  /// Keeps the attempt from being abandoned.
  ///
  /// - Throws: `CancellationError` if it has been abandoned already.
  func pin() throws {
    try state.withLockedValue { state in
      guard state != .abandoned else { throw CancellationError() }
      state = .pinned
    }
  }

  func unpin() {
    state.withLockedValue { if $0 == .pinned { $0 = .movable } }
  }

  /// Abandons the attempt unless it is pinned, and returns true if it did.
  func abandon() -> Bool {
    state.withLockedValue { state in
      if state == .movable { state = .abandoned }
      return state == .abandoned
    }
  }
}
