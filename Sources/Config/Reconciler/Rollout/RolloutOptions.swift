package import RecordModel

/// The part of a source's rollouts that the reconciler's operator controls, and no commit can.
package struct RolloutOptions: Sendable {
  /// Settings that replace those of the repository; nil to use the repository's.
  package var settings: RolloutSettings?
  /// The health checks, by name.
  package var checks: [String: RolloutCheck] = [:]
  /// Time without a reconciler after which canaries return to the live keys.
  package var selectionTTL: Duration = .seconds(300)
  /// True for `apply`, which may lack the settings of a daemon that works for the same source.
  package var defersToDaemon: Bool = false

  package init() {}
}
