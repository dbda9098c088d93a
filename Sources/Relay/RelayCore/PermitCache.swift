/// The limits of a `PermitCache`.
package enum PermitLimits {
  /// Time after which a token in use is shown to the cluster again, which keeps it from expiring.
  static let tokenRefresh: Duration = .seconds(5)
  /// Time for which the cluster's verdict on a token holds.
  package static let tokenLifetime: Duration = .seconds(60)
  /// A token that was checked this long before an outage holds during it. That covers the longest poll.
  package static let tokenGrace: Duration = .seconds(420)
  /// Time after which the permissions of a caller that has made no request are forgotten.
  static let permitLifetime: Duration = .seconds(86_400)
  /// Tokens and callers that are cached, each. Further ones are checked at every request.
  package static let callers: Int = 100_000
}

/// The permissions that still hold at a relay. Times are on any monotonic clock.
package struct PermitCache<Caller: Hashable & Sendable, Permit: Sendable>: Sendable {
  package enum TokenState: Hashable, Sendable {
    case valid(Caller)
    /// The token is valid, and should be shown to the cluster without delaying the request.
    case aging(Caller)
    /// The cluster must be asked. If it can't be, the token stands for the fallback.
    case unchecked(fallback: Caller?)
  }

  package enum Failure: Sendable {
    /// The relay may not ask, so it would never hear of a revocation.
    case denied
    /// An outage, a rate limit or anything else that says nothing about permissions.
    case unavailable
  }

  /// The response without a caller; nil while no caller can be checked.
  package private(set) var version: Permit?
  /// A number that grows whenever the permissions may have changed.
  package private(set) var generation: UInt64 = 0
  private var permits: [Caller: (permit: Permit, generation: UInt64, usedAt: Duration)] = [:]
  private var tokens: [String: (caller: Caller, checkedAt: Duration)] = [:]

  package init() {}

  /// The permits that hold.
  package var current: [Caller: Permit] {
    permits.filter { $0.value.generation == generation }.mapValues(\.permit)
  }
  /// The callers whose permits need renewing, in no order.
  package var outdated: [Caller] { permits.filter { $0.value.generation != generation }.map(\.key) }

  package mutating func replaceVersion(with next: Permit?) {
    version = next
    generation += 1
  }

  /// Notes that the version could not be read.
  package mutating func note(_ failure: Failure) {
    if failure == .denied, version != nil { replaceVersion(with: nil) }
  }

  package mutating func permit(for caller: Caller, at now: Duration) -> Permit? {
    guard permits[caller]?.generation == generation else { return nil }
    permits[caller]?.usedAt = now
    return permits[caller]?.permit
  }

  /// - Parameter contact: the last time at which the cluster was reachable.
  package func state(ofToken token: String, at now: Duration, contact: Duration) -> TokenState {
    guard let (caller, checkedAt) = tokens[token] else { return .unchecked(fallback: nil) }
    if now - checkedAt > PermitLimits.tokenLifetime {
      return .unchecked(fallback: contact - checkedAt < PermitLimits.tokenGrace ? caller : nil)
    }
    return now - checkedAt > PermitLimits.tokenRefresh ? .aging(caller) : .valid(caller)
  }

  /// - Parameter caller: nil if the cluster has refused the token.
  package mutating func note(token: String, of caller: Caller?, at now: Duration) {
    tokens[token] = nil
    if let caller, tokens.count < PermitLimits.callers { tokens[token] = (caller, now) }
  }

  /// Keeps a permit, unless the permissions have changed since it was requested.
  package mutating func note(
    _ permit: Permit, for caller: Caller, askedIn asked: UInt64, at now: Duration
  ) {
    guard asked == generation, permits[caller] != nil || permits.count < PermitLimits.callers else {
      return
    }
    permits[caller] = (permit, generation, permits[caller]?.usedAt ?? now)
  }

  /// Forgets the callers that have been away for long. The time of an outage does not count.
  package mutating func forgetIdleCallers(contact: Duration) {
    tokens = tokens.filter { contact - $0.value.checkedAt < PermitLimits.tokenGrace }
    permits = permits.filter { contact - $0.value.usedAt < PermitLimits.permitLifetime }
  }
}
