/// The record that a source has a reconciler. It outlives the process, so that its loss is noticed.
///
/// The active reconciler writes it when it takes over. A source that is only applied with `apply` has none.
package struct RegistrationRecord: Hashable, Sendable, Codable {
  /// An operator's statement that the source needs no reconciler any more.
  package struct Retirement: Hashable, Sendable, Codable {
    package var by: String
    package var reason: String
    /// The time in the format of RFC 3339.
    package var time: String

    package init(by: String, reason: String, time: String) {
      self.by = by
      self.reason = reason
      self.time = time
    }
  }

  /// The host name and process id of the last active reconciler.
  package var instance: String
  /// The URL or path of the repository, without credentials.
  package var repository: String?
  /// The followed branch; nil for a tag or a commit.
  package var branch: String?
  package var retirement: Retirement?
  /// True if the reconciler's config file stages the source's commits; nil otherwise.
  package var hasOwnRollout: Bool?
  /// True if the reconciler requires signatures, whatever the repository says; nil otherwise.
  package var requiresSignatures: Bool?
  /// For `configsync dev`: the revision of the checkout that it follows, `HEAD` or a branch. Nil for other reconcilers.
  package var checkout: String?

  package init(instance: String, repository: String? = nil, branch: String? = nil) {
    self.instance = instance
    self.repository = repository
    self.branch = branch
  }
}

/// The record of a running reconciler, active or standby. It expires with the process's lease, and is
/// only written when it changes.
package struct PresenceRecord: Hashable, Sendable, Codable {
  /// The source under which a reconciler reports that it can't fetch the file with the real name.
  package static let unnamedSource: String = "(unnamed)"

  /// The reason why the reconciler can't apply commits.
  package struct Failure: Hashable, Sendable, Codable {
    package enum Kind: String, Hashable, Sendable, Codable {
      /// The repository can't be fetched.
      case fetch
      /// Reconcile runs fail, for example because the store can't be reached.
      case run
      /// A poll is overdue.
      case stall
    }

    package var kind: Kind
    package var message: String
    /// The time of the first failure in the format of RFC 3339.
    package var since: String
    /// The time of the last successful poll before the failure; nil if there was none.
    package var lastPoll: String?

    package init(kind: Kind, message: String, since: String, lastPoll: String?) {
      self.kind = kind
      self.message = message
      self.since = since
      self.lastPoll = lastPoll
    }
  }

  /// The host name and process id.
  package var instance: String
  /// False for a standby.
  package var isActive: Bool
  package var failure: Failure?
  /// The expiry of the process's first certificate to expire, in the format of RFC 3339.
  package var certificateExpiry: String?
  /// A lease without keys that is renewed after each successful poll. The time since its renewal is
  /// the age of the last poll, and a renewal creates no revision.
  package var pollLease: Int64?
  /// The revision up to which refusals no longer count, because a force push has reset the branch to
  /// the live commit.
  package var withdrawnThrough: Int64?
  /// The source's failing destinations, with those of commit statuses first; nil if there are none.
  package var failingDestinations: [FailingDestination]?
  /// The live names in `owners` that the Git provider doesn't resolve, each with the cause; nil if there are none.
  package var unknownOwners: [String]?

  package init(instance: String, isActive: Bool) {
    self.instance = instance
    self.isActive = isActive
  }
}

extension ReservedKeys {
  package static func registration(of name: String) -> String { source(name) + "reconciler" }

  package static func presence(of name: String, lease: Int64) -> String {
    source(name) + "reconcilers/" + String(UInt64(bitPattern: lease), radix: 16)
  }
}
