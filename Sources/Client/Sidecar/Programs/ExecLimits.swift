/// The limits and intervals of `exec`.
package enum ExecLimits {
  /// Default time that a program must stay up before its keys are accepted.
  package static let settleTime: Duration = .seconds(2)
  /// Default time within which a readiness check must succeed. Then the keys are rejected.
  package static let readyTimeout: Duration = .seconds(60)
  /// Time after the program's exit for reporting to the cluster. Then `exec` exits anyway.
  package static let farewell: Duration = .seconds(5)
  /// Largest number of instances that may restart at a time. More is refused.
  package static let slots: Int = 100
  /// Pause between two readiness checks, and between those after the readiness timeout.
  static let checkPause: Duration = .milliseconds(250)
  static let recheckPause: Duration = .seconds(5)
  /// Time to wait for a stop signal after the program has failed. A terminal or a service manager signals
  /// the program and `exec` separately.
  static let signalGrace: Duration = .milliseconds(50)
  /// Time after which the restart slot of a dead instance is free, and the pause between its renewals.
  static let slotSeconds: Int64 = 15
  static let slotRenewalPause: Duration = .seconds(3)
  /// Range of the random pause between two attempts to get a restart slot, in milliseconds.
  static let slotPollMilliseconds: ClosedRange<Int> = 250...750
  /// Time after which a paused rollout is forgotten if no instance is waiting for it.
  static let pauseSeconds: Int64 = 3600
  /// Pause between two polls of a paused rollout, or of a cluster that has failed a request.
  static let pausedPollPause: Duration = .seconds(2)
}
