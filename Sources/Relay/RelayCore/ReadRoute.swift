/// The way in which a relay serves a read of the etcd API.
package enum ReadRoute: Hashable, Sendable {
  case answer
  case forward
  case refuse(Refusal)

  package enum Refusal: Hashable, Sendable {
    case unreachable
    /// The cluster would return the live keys, while the relay reports that its client runs the candidate.
    case bypassesCandidate
    case needsToken
    case secretWithheld
    case compacted
    case deniedToRelay
  }

  package enum Request: CaseIterable, Sendable { case needsCurrent, acceptsStale }

  /// The relation of the requested keys to the replica.
  package enum Coverage: CaseIterable, Sendable {
    case covered
    /// The revision is older than the replica's history.
    case expired
    /// The keys are covered, but only the cluster can evaluate the transaction.
    case unsupported
    /// Type marks or candidates that the relay's user may not read.
    case denied
    /// The range has replicated keys, and others.
    case partial
    case outside
  }

  /// The keys that the caller gets from a relay with `--canary`.
  package enum Canary: CaseIterable, Sendable { case disabled, live, candidate }

  /// - Parameters:
  ///   - lacksSecret: true if the caller may read a secret in the range that the relay does not have.
  ///   - isForwardable: false if the caller's only credential is a certificate, which the cluster would not see.
  package init(
    for request: Request, coverage: Coverage, lacksSecret: Bool, canary: Canary,
    isForwardable: Bool, isOnline: Bool
  ) {
    let forwarded: ReadRoute = isForwardable ? .forward : .refuse(.needsToken)
    self =
      switch coverage {
      case .covered where !isOnline && request == .needsCurrent: .refuse(.unreachable)
      case .covered where !lacksSecret: .answer
      case .covered where !isOnline: .refuse(.secretWithheld)
      case .covered, .unsupported: canary == .candidate ? .refuse(.bypassesCandidate) : forwarded
      // A client that is told of a compaction reads the current keys instead.
      case .expired: canary == .candidate || !isForwardable ? .refuse(.compacted) : .forward
      // This fails even between rollouts, so that the mistake shows early.
      case .partial where canary != .disabled: .refuse(.bypassesCandidate)
      // Consumers start without these keys if they are denied, but not if they are unreachable.
      case .denied where !isOnline: .refuse(.deniedToRelay)
      case .partial, .denied, .outside: forwarded
      }
  }
}
