public import Foundation
import NIOConcurrencyHelpers

/// The state of a ``LiveConfiguration``, for a health check or a metric.
public struct ConfigStatus: Hashable, Sendable {
  /// A version that the service has turned down.
  public struct Rejection: Hashable, Sendable {
    public let revision: Int64
    public let reason: String
    public let time: Date
  }

  /// The revision of the value in use.
  public let revision: Int64
  /// The commit of that value; nil if it is unknown, as for a user who may not read `/.configsync/sources/`.
  public let commit: String?
  /// The last time at which the cluster was known to be reachable; nil after a start from the cache, until it is.
  public let lastContact: Date?
  /// The latest rejection. It stays after a later version is accepted.
  public let lastRejection: Rejection?
  /// True if the value in use is the candidate of a rollout.
  public let isCanary: Bool
}

/// The events of a consumer that its status reports.
final class ConsumerHistory: Sendable {
  private struct State {
    var contact: Date?
    /// True while a watch is open, and false once one has failed.
    var isWatching: Bool?
    var rejection: ConfigStatus.Rejection?
  }

  private let state = NIOLockedValueBox(State())

  var lastContact: Date? { state.withLockedValue { $0.isWatching == true ? Date() : $0.contact } }
  var lastRejection: ConfigStatus.Rejection? { state.withLockedValue(\.rejection) }
  /// False if a request to the cluster is likely to time out.
  var isReachable: Bool { state.withLockedValue { $0.contact != nil && $0.isWatching != false } }

  /// - Parameter isLasting: true if a watch keeps the contact until its interruption.
  func noteContact(isLasting: Bool) {
    state.withLockedValue { state in
      state.contact = Date()
      if isLasting { state.isWatching = true }
    }
  }

  func noteInterruption() {
    state.withLockedValue { state in
      if exchange(&state.isWatching, with: false) == true { state.contact = Date() }
    }
  }

  func noteRejection(of revision: Int64, because reason: String) {
    state.withLockedValue { $0.rejection = .init(revision: revision, reason: reason, time: Date()) }
  }
}
