import HostSystem

/// The decisions of a Vault session: when to renew its token, and when to log in.
struct VaultTokenState {
  /// The `auth` object of a login or a renewal.
  struct Grant {
    var token: String
    /// Zero if the token never expires.
    var ttl: Duration
    var isRenewable: Bool
    /// Zero if the number of uses is unlimited.
    var uses: Int = 0
  }

  enum Step: Equatable {
    case logIn
    case renew(token: String)
  }

  enum Rejection {
    case invalidToken
    case permissionDenied
  }

  private struct Lease {
    var token: String
    /// True if the operator has provided the token, so that no login can replace it.
    var isProvided: Bool
    var isRenewable: Bool
    var ttl: Duration = .zero
    var usesLeft: Int?
    /// The time of the next renewal or login; nil for never.
    var due: Duration?
    var expiry: Duration?
  }

  /// The failure of the last login or renewal, or the warning that a provided token will expire.
  private(set) var problem: KeyServiceError?
  private var lease: Lease?
  private var retryTime: Duration = .zero
  private var retries: Backoff = Backoff(
    initial: VaultLimits.shortestDelay, maximum: VaultLimits.longestDelay)
  /// The earliest times at which each kind of 403 may cause a login.
  private var invalidLoginTime: Duration = .zero
  private var deniedLoginTime: Duration = .zero
  private var deniedLogins: Backoff = Backoff(
    initial: VaultLimits.deniedLoginDelays.lowerBound,
    maximum: VaultLimits.deniedLoginDelays.upperBound)

  /// Notes the token that the operator provides. A new one is renewed at once, which reveals its TTL.
  mutating func provide(_ token: String, at now: Duration) {
    guard token != lease?.token else { return }
    self = VaultTokenState()
    lease = Lease(token: token, isProvided: true, isRenewable: true, due: token.isEmpty ? nil : now)
  }

  /// Returns the token for one request; nil if a login is needed first.
  mutating func use(at now: Duration) -> String? {
    guard let held: Lease = lease, held.usesLeft != 0, held.expiry.map({ now < $0 }) ?? true else {
      return nil
    }
    lease?.usesLeft = held.usesLeft.map { $0 - 1 }
    return held.token
  }

  /// Returns the last failure while it is too early for another attempt.
  func holdOff(at now: Duration) -> KeyServiceError? { now < retryTime ? problem : nil }

  /// Returns the work that keeps the token valid; nil if none is due.
  func dueStep(at now: Duration) -> Step? {
    guard now >= retryTime else { return nil }
    guard let lease else { return .logIn }
    guard let due: Duration = lease.due, now >= due else { return nil }
    let isExpired: Bool = lease.expiry.map { now >= $0 } ?? false
    return lease.isProvided || lease.isRenewable && !isExpired ? .renew(token: lease.token) : .logIn
  }

  /// Returns true if a request that got a 403 with `token` should be repeated with another token.
  ///
  /// A path that the policy denies gives a 403 with every token, so such logins become ever rarer.
  mutating func shouldReplace(_ token: String, after rejection: Rejection, at now: Duration) -> Bool
  {
    guard token == lease?.token else { return true }
    switch rejection {
    case .invalidToken:
      guard now >= invalidLoginTime else { return false }
      invalidLoginTime = now + VaultLimits.shortestDelay
      lease = nil
    case .permissionDenied:
      guard now >= deniedLoginTime, now >= retryTime else { return false }
      deniedLoginTime = now + deniedLogins.next(jitter: 1)
    }
    return true
  }

  func holds(_ token: String) -> Bool { lease?.token == token }

  /// Notes that a new token has fixed a 403.
  mutating func noteLoginHelped() {
    deniedLogins.reset()
    deniedLoginTime = .zero
    invalidLoginTime = .zero
  }

  /// - Parameter start: the time at which the request was sent, from which the TTL counts.
  mutating func granted(_ grant: Grant, for step: Step, sentAt start: Duration) {
    var next: Lease
    switch step {
    case .logIn:
      // A renewal would cost a token with limited uses one of them.
      next = Lease(
        token: grant.token, isProvided: false, isRenewable: grant.isRenewable && grant.uses == 0,
        usesLeft: grant.uses > 0 ? grant.uses : nil)
    case .renew(let token):
      guard let lease, lease.token == token else { return }
      next = lease
      // Vault shortens the TTL when the token nears its max TTL.
      next.isRenewable = grant.isRenewable && grant.ttl >= lease.ttl
    }
    next.ttl = max(next.ttl, grant.ttl)
    let neverExpires: Bool = next.ttl == .zero
    next.expiry = neverExpires ? nil : start + grant.ttl
    // Renewing at half of the TTL leaves time to retry before the token expires.
    next.due = neverExpires ? nil : start + max(grant.ttl / 2, VaultLimits.shortestDelay)
    lease = next
    retries.reset()
    retryTime = .zero
    problem =
      next.isProvided && !next.isRenewable && !neverExpires
      ? KeyServiceError("the token is reaching its max TTL: replace it, or use a periodic token")
      : nil
  }

  /// Notes that the token is of a kind that can't be renewed, such as a root or batch token.
  mutating func noteNotRenewable(_ token: String) {
    guard lease?.token == token else { return }
    lease?.isRenewable = false
    if lease?.isProvided == true { lease?.due = nil }
    problem = nil
  }

  mutating func failed(_ step: Step, with error: KeyServiceError, at now: Duration) {
    var delay: Duration = retries.next(jitter: 1)
    if case .renew(let token) = step {
      guard lease?.token == token else { return }
      if !error.isTransient {
        guard lease?.isProvided == true else { return noteNotRenewable(token) }
        delay = VaultLimits.deniedRenewalDelay
      }
    }
    if let expiry: Duration = lease?.expiry, expiry > now {
      delay = min(delay, max((expiry - now) / 2, VaultLimits.shortestDelay))
    }
    retryTime = now + delay
    problem = error
  }
}
