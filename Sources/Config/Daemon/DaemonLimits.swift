import HostSystem

/// Limits that the parts of the daemon share.
enum DaemonLimits {
  /// Delays between attempts to open a source, start a reconciler or deliver a notification.
  static let backoff: Backoff = Backoff(
    initial: .seconds(1), maximum: .seconds(60), jitter: Backoff.narrowJitter)
}
