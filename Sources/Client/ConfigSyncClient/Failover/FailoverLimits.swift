import HostSystem

/// The timing of failover. A silent endpoint costs a request at most `probeInterval` plus
/// `headStart`, which must stay below one second.
enum FailoverLimits {
  /// Time that a read or a watch waits before it probes its member, and between further probes.
  static let probeInterval: Duration = .milliseconds(400)
  /// The same for a consumer's established streams. Each probe is a quorum read, and a fleet has thousands of them.
  static let streamProbeInterval: Duration = .seconds(5)
  /// Time that the preferred endpoint has to answer a probe before all others are probed, too.
  static let headStart: Duration = .milliseconds(400)
  /// Largest factor by which the head start grows for a request that keeps leaving slow members.
  static let headStartGrowth: Int = 16
  /// Time to wait for the remaining endpoints once one endpoint has responded.
  static let grace: Duration = .milliseconds(800)
  /// The same for an endpoint that did not respond the last time either.
  static let repeatedGrace: Duration = .milliseconds(100)
  /// Bytes received during a probe that show that its answer is only queued behind other data.
  static let busyBytes: Int = 4 << 10
  /// Time for which a read is retried after the last endpoint was lost.
  static let readReconnectTime: Duration = .seconds(3)
  /// The same for a write that was not sent: enough to replace a connection that has just closed.
  static let writeReconnectTime: Duration = .milliseconds(100)
  /// Time that a snapshot waits for a leader before it settles for a member without one.
  static let electionTime: Duration = .seconds(3)
  /// Time without a leader after which a connection is replaced, since a load balancer may have a better server.
  static let leaderlessTime: Duration = .seconds(15)
  /// The deadline of a download whose connection keeps receiving data.
  static let longestDownload: Duration = .seconds(1_800)
  /// Pauses between rounds over all endpoints.
  static let retryBackoff: Backoff = Backoff(
    initial: .milliseconds(100), maximum: .milliseconds(500))
  /// Pauses before a watch is opened again.
  static let watchBackoff: Backoff = Backoff(initial: .milliseconds(100), maximum: .seconds(2))
}
