/// The times at which a reconciler gives up its lease, or stops to rely on another one.
///
/// Its owner asks `Election` which reconciler is to work, and notes the answers here.
struct Candidacy: Sendable {
  /// Shortest time between two releases of the lease because of failures.
  private static let betweenResignations = Duration.seconds(60)
  /// Time, in pauses of the lease, after which a reconciler whose turns fail releases it. If the
  /// holder can't be found out for as long, no other reconciler is assumed to work.
  private static let patience = 3.0
  /// Time after a release, in pauses of the lease, in which this reconciler does not ask for it:
  /// another one can take it.
  private static let abstention = 1.5

  /// Time that a resting reconciler waits before it asks again.
  let pause: Duration
  /// True unless this reconciler works for the source.
  private(set) var isResting = true
  /// True if this reconciler holds a lease that it can release.
  private var canResign = false
  private var failingSince: Duration?
  /// Time since which each question for the holder has failed; nil if the last one was answered.
  private var silentSince: Duration?
  private var abstainsUntil = Duration.zero
  private var nextResignation = Duration.zero

  init(pause: Duration) { self.pause = pause }

  func abstains(at now: Duration) -> Bool { now < abstainsUntil }

  mutating func noteAnswer(_ answer: Election.Answer) {
    silentSince = nil
    switch answer {
    case .works(let canResign, _): (isResting, self.canResign) = (false, canResign)
    case .rests: rest()
    case .needsNews: break
    }
  }

  private mutating func rest() { (isResting, canResign, failingSince) = (true, false, nil) }

  /// Notes whether a turn has failed. Failures without a success between them make a resignation due.
  mutating func noteTurn(hasFailed: Bool, at now: Duration) {
    guard !isResting else { return }
    failingSince = hasFailed ? failingSince ?? now : nil
  }

  /// Notes that the holder of the lease could not be found out.
  ///
  /// - Returns: true if that has lasted so long that no other reconciler can be assumed to work.
  mutating func noteSilence(at now: Duration) -> Bool {
    guard isResting else { return false }
    let since = silentSince ?? now
    silentSince = since
    return now - since >= pause * Candidacy.patience
  }

  /// Time at which the lease is to be released if turns go on failing; nil if turns succeed, or if
  /// there is no lease to release.
  var resignationTime: Duration? {
    guard canResign, let failingSince else { return nil }
    return max(failingSince + pause * Candidacy.patience, nextResignation)
  }

  /// Notes that the lease was released.
  mutating func noteResignation(at now: Duration) {
    rest()
    abstainsUntil = now + pause * Candidacy.abstention
    nextResignation = now + Candidacy.betweenResignations
  }
}
