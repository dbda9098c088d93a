import HostSystem
import StoreModel

/// The rules for where a request may go, and for when it may be sent again.
struct RequestPolicy: Sendable {
  enum Repetition: Sendable {
    /// The request changes the store. It is sent again only if it certainly had no effect.
    case ifNotApplied
    /// The request is idempotent.
    case always
    /// The caller handles every failure.
    case never
  }

  var repetition: Repetition
  var requirement: Connection.Requirement = .quorum
  /// True if the request goes to a member without a leader when no member has one. That member
  /// then serves it from its own data, or waits for an election.
  var acceptsLeaderless: Bool = false
  /// Time to wait for a leader or for an overloaded store; nil for the client's timeout.
  var timeLimit: Duration?

  static let write: RequestPolicy = RequestPolicy(repetition: .ifNotApplied)
  static let read: RequestPolicy = RequestPolicy(repetition: .always, acceptsLeaderless: true)
  /// A read that any member serves from its own data.
  static let localRead: RequestPolicy = RequestPolicy(
    repetition: .always, requirement: .responsive, acceptsLeaderless: true)

  /// Corrects the kind of a failure by what is known about the request.
  ///
  /// - Parameter wasSent: true if the request of a write was handed to the connection.
  func interpret(_ failure: ClientError, wasSent: Bool, to endpoint: String) -> ClientError {
    guard repetition == .ifNotApplied, failure.kind != .refused else { return failure }
    var failure: ClientError = failure
    if !wasSent {
      failure.kind = .unreachable
    } else if failure.cause == .connectionFailed || failure.cause == .tlsFailed {
      failure.kind = .unknownOutcome
      failure.description =
        "the connection to \(endpoint) broke before the response: the request may have taken effect"
    } else if failure.kind == .unknownOutcome, failure.cause != .other {
      failure.description += ", and the request may still take effect"
    } else if failure.kind == .unknownOutcome {
      failure.description += "; the request may have taken effect"
    }
    return failure
  }

  /// Returns true if the request may be sent again after an interpreted failure.
  ///
  /// - Parameter isPinned: see `RequestProgress.isPinned`.
  func allowsRetry(after failure: ClientError, isPinned: Bool) -> Bool {
    switch repetition {
    case .ifNotApplied: failure.kind == .unreachable
    case .always: failure.kind != .refused && !isPinned
    case .never: false
    }
  }
}

/// The attempts of one request. In each round, every address gets the request at most once.
struct RetrySchedule {
  /// The addresses that have failed the request in this round.
  private(set) var tried: Set<Connection.Target> = []
  /// The head start of a member that has the request. It doubles each time that the request leaves
  /// a member, so that a request that slows down any member still completes somewhere.
  private(set) var headStart: Duration = FailoverLimits.headStart

  private let timeLimit: Duration
  private let reconnectTime: Duration
  private var failures: [ClientError] = []
  private var rounds: Int = 0
  private var firstRoundEnd: Duration?
  private var backoff: Backoff = FailoverLimits.retryBackoff

  init(policy: RequestPolicy, timeout: Duration) {
    timeLimit = min(policy.timeLimit ?? timeout, timeout)
    reconnectTime =
      switch policy.repetition {
      case .ifNotApplied: FailoverLimits.writeReconnectTime
      case .always: FailoverLimits.readReconnectTime
      case .never: .zero
      }
  }

  /// Returns the time limit of the next search. After a failure it is short, because the member
  /// that failed may be the first to recover.
  func searchTime(elapsed: Duration) -> Duration {
    let least: Duration = min(FailoverLimits.grace, timeLimit)
    let remaining: Duration = max(timeLimit - elapsed, least)
    return tried.isEmpty ? remaining : min(remaining, least * (rounds + 1))
  }

  mutating func note(_ failure: ClientError, at target: Connection.Target) {
    tried.insert(target)
    failures.append(failure)
    guard failure.cause == .noResponse else { return }
    headStart = min(headStart * 2, FailoverLimits.headStart * FailoverLimits.headStartGrowth)
  }

  /// Ends a round in which no further member was found.
  ///
  /// - Parameters:
  ///   - searchFailures: the failures of the addresses that did not get the request.
  ///   - elapsed: the time since the request began.
  ///   - hasServed: true if the cluster has served this client before.
  /// - Returns: the pause before the next round.
  /// - Throws: the most relevant failure if the request is given up.
  mutating func endRound(
    searchFailures: [ClientError], elapsed: Duration, hasServed: Bool
  ) throws(ClientError) -> Duration {
    let all: [ClientError] = exchange(&failures, with: []) + searchFailures
    let failure: ClientError = .mostRelevant(of: all)
    let firstEnd: Duration = firstRoundEnd ?? elapsed
    firstRoundEnd = firstEnd
    tried = []
    rounds += 1
    let isTemporary: Bool = all.contains {
      [.overloaded, .noLeader, .noResponse].contains($0.cause)
    }
    let isLost: Bool = hasServed && all.contains { $0.cause == .connectionFailed }
    guard isTemporary && elapsed < timeLimit || isLost && elapsed - firstEnd < reconnectTime else {
      throw failure
    }
    return backoff.next()
  }
}
