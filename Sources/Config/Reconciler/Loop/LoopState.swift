import HostSystem
import RecordModel

/// The decisions of a reconciler's loop, as a value. `step` gets an event and returns the next action,
/// whose result is the next event. `LoopWorker` carries the actions out.
///
/// A turn fetches the source if that is due, asks whether this reconciler is to work, and runs it. Then
/// the loop waits for the next turn.
struct LoopState {
  enum Event {
    case started
    /// The source was fetched, or could not be. The duration is that of the fetch.
    case fetched(Duration, failure: (any Error)?)
    case elected(Election.Answer, tip: CommitID?)
    case passedOn
    case ran(ReconcileReport)
    /// The election or the run has failed.
    case failed(any Error, tip: CommitID?)
    case resigned
    /// A wait is over. There are no reasons if its time is up.
    case woke(Set<Doorbell.Reason>, keysHaveChanged: Bool)
  }

  enum Action {
    /// Fetch the source after a pause.
    case fetch(after: Duration)
    /// Ask which reconciler is to work.
    case elect(isFresh: Bool)
    /// Tell the working reconciler that the source may have new commits.
    case passOn
    case run(Run)
    /// Release the lease.
    case resign
    /// Wait for a ring of the doorbell, at most until the given time.
    case wait(until: Duration)
  }

  struct Run {
    /// The source's tip, name and prefix, if the election has found them.
    var opening: SourceReconciler.Opening?
    var looksForDrift: Bool
    /// See `ReconcileOptions.staleness`.
    var staleness: String?
    /// See `ReconcileOptions.confirmedHead`.
    var confirmedHead: CommitID?
  }

  /// The next action, and what to report before it.
  struct Step {
    var outcomes: [ReconcileLoop.Outcome] = []
    var action: Action
  }

  /// The time of an event, and a factor near 1 drawn for it. The factor spreads the fetches of many
  /// reconcilers.
  struct Moment {
    var now: Duration
    var spread = 1.0
  }

  /// The progress of a turn.
  private struct Turn {
    var hasFetched = false
    var hasWon = false
    var fetchTime = Duration.zero
    var opening: SourceReconciler.Opening?
  }

  /// Pause after a ring for the source, in which further commits of a push may arrive.
  private static let settling = Duration.milliseconds(5)
  /// Pause after a change of keys by another client. It limits how often all keys are compared.
  private static let keysSettling = Duration.milliseconds(400)
  /// Shortest time between two rings that are passed on, since each is a write to the store.
  private static let betweenPassing = Duration.seconds(1)
  /// Intervals after which all keys are compared, even if no change of them was reported.
  private static let pollsBetweenLooks = 20

  private let interval: Duration
  /// Nil if this reconciler always works.
  private var candidacy: Candidacy?
  private var turn = Turn()
  /// Delays after failed turns. The jitter comes from `Moment`.
  private var backoff: Backoff = Backoff(initial: .seconds(1), maximum: .seconds(60))
  /// The newest commit of the source.
  private var tip: CommitID?
  /// The store's commit, if the source lacked it at the last turn.
  private var suspect: CommitID?
  /// Error of the last fetch; nil if it succeeded.
  private var staleness: String?
  private var nextFetch = Duration.zero
  /// Intervals so far.
  private var polls = 0
  /// True if all keys are to be compared: at first, and after a failure.
  private var isLookDue = true
  /// True if a ring for the source came while this reconciler rested, and was not passed on yet.
  private var hasRingToPass = false
  private var nextPassing = Duration.zero
  private var waitEnd = Duration.zero
  /// True in the pause after a change of keys.
  private var isSettlingKeys = false

  /// - Parameter pause: time that a resting reconciler waits before it asks for the lease again; nil if
  ///   there is no lease.
  init(interval: Duration, pause: Duration?) {
    self.interval = interval
    candidacy = pause.map(Candidacy.init)
  }

  private var isResting: Bool { candidacy?.isResting ?? false }

  mutating func step(_ event: Event, at moment: Moment) -> Step {
    switch event {
    case .started: return Step(action: fetch(moment))
    case .fetched(let duration, let failure):
      staleness = failure.map { "\($0)" }
      turn.fetchTime += duration
      var step = turn.hasWon ? Step(action: run) : elect(moment)
      step.outcomes.insert(failure.map { .stale($0) } ?? .fetched(duration), at: 0)
      return step
    case .elected(let answer, let tip):
      self.tip = tip ?? self.tip
      return follow(answer, moment)
    case .passedOn: return Step(action: wait(nil, moment))
    case .ran(let report): return finish(report, moment)
    case .failed(let error, let tip):
      self.tip = tip ?? self.tip
      return fail(error, moment)
    case .resigned:
      candidacy?.noteResignation(at: moment.now)
      return Step(outcomes: [.resting(nil)], action: wait(nil, moment))
    case .woke(let reasons, let keysHaveChanged): return wake(reasons, keysHaveChanged, moment)
    }
  }

  // MARK: A turn

  private mutating func beginTurn(
    fetches: Bool, after pause: Duration = .zero, _ moment: Moment
  ) -> Step {
    turn = Turn()
    return fetches ? Step(action: fetch(after: pause, moment)) : elect(moment)
  }

  private mutating func fetch(after pause: Duration = .zero, _ moment: Moment) -> Action {
    turn.hasFetched = true
    nextFetch = moment.now + pause + interval * moment.spread
    return .fetch(after: pause)
  }

  private mutating func elect(_ moment: Moment) -> Step {
    guard let candidacy else { return Step(action: run) }
    return candidacy.abstains(at: moment.now)
      ? rest(behind: nil, moment) : Step(action: .elect(isFresh: turn.hasFetched))
  }

  private mutating func follow(_ answer: Election.Answer, _ moment: Moment) -> Step {
    let wasResting = isResting
    candidacy?.noteAnswer(answer)
    switch answer {
    case .needsNews: return Step(action: fetch(moment))
    case .rests(let holder): return rest(behind: holder, moment)
    case .works(_, let opening):
      turn.hasWon = true
      // The reconciler before may have applied commits that this one has not fetched yet.
      if wasResting, !turn.hasFetched { return Step(outcomes: [.alone], action: fetch(moment)) }
      turn.opening = opening
      return Step(outcomes: wasResting ? [.alone] : [], action: run)
    }
  }

  /// - Parameter holder: the working reconciler; nil after this one has released the lease.
  private mutating func rest(behind holder: String?, _ moment: Moment) -> Step {
    isLookDue = true
    backoff.reset()
    guard hasRingToPass, moment.now >= nextPassing else {
      return Step(outcomes: [.resting(holder)], action: wait(nil, moment))
    }
    (hasRingToPass, nextPassing) = (false, moment.now + LoopState.betweenPassing)
    return Step(outcomes: [.resting(holder)], action: .passOn)
  }

  private var run: Action {
    .run(
      Run(
        opening: turn.opening, looksForDrift: isLookDue, staleness: staleness,
        confirmedHead: staleness == nil ? suspect : nil))
  }

  private mutating func finish(_ report: ReconcileReport, _ moment: Moment) -> Step {
    var report = report
    report.timings.fetch = turn.fetchTime
    backoff.reset()
    suspect = nil
    if report.lookedForDrift { isLookDue = false }
    candidacy?.noteTurn(hasFailed: staleness != nil, at: moment.now)
    let pause: Duration? = report.reviewPause.map { min($0, max(.zero, nextFetch - moment.now)) }
    return Step(outcomes: [.finished(report)], action: endTurn(retryAfter: pause, moment))
  }

  private mutating func fail(_ error: any Error, _ moment: Moment) -> Step {
    let known = error as? ReconcileError
    if let head = known?.unknownHead, head != suspect {
      // The store's commit may be newer than the last fetch: the source is fetched again before the
      // error is reported.
      suspect = head
      return beginTurn(fetches: true, moment)
    }
    isLookDue = true
    candidacy?.noteTurn(hasFailed: true, at: moment.now)
    // As long as the source can't be fetched, a missing commit may be a new one.
    var error: any Error = error
    if let head: CommitID = known?.unknownHead, let staleness {
      error = UnfetchedHead(head: head, fetchError: staleness)
    } else if let known, known.needsDecision {
      return Step(outcomes: [.stalled(known, tip: tip)], action: endTurn(retryAfter: nil, moment))
    }
    let retry: Duration = backoff.next(jitter: moment.spread)
    var outcomes: [ReconcileLoop.Outcome] = [.failed(error, retryAfter: retry)]
    if candidacy?.noteSilence(at: moment.now) == true { outcomes.insert(.alone, at: 0) }
    return Step(outcomes: outcomes, action: endTurn(retryAfter: retry, moment))
  }

  private mutating func endTurn(retryAfter retry: Duration?, _ moment: Moment) -> Action {
    if let time = candidacy?.resignationTime, moment.now >= time { return .resign }
    return wait(retry, moment)
  }

  // MARK: Between two turns

  /// Waits until the next fetch or the end of `retry`, or until the lease is to be asked for or released.
  private mutating func wait(_ retry: Duration?, _ moment: Moment) -> Action {
    let now = moment.now
    isSettlingKeys = false
    if let candidacy, candidacy.isResting {
      waitEnd = min(now + (retry ?? candidacy.pause), nextFetch)
      if hasRingToPass { waitEnd = min(waitEnd, max(now, nextPassing)) }
    } else {
      waitEnd = retry.map { now + $0 } ?? nextFetch
      if let time = candidacy?.resignationTime { waitEnd = min(waitEnd, max(now, time)) }
    }
    return .wait(until: waitEnd)
  }

  private mutating func wake(
    _ reasons: Set<Doorbell.Reason>, _ keysHaveChanged: Bool, _ moment: Moment
  ) -> Step {
    let isTimeUp = reasons.isEmpty
    if isResting {
      // Changes of keys and rings that are passed on concern only the working reconciler.
      let isRung = reasons.contains(.source)
      hasRingToPass = hasRingToPass || isRung
      guard isTimeUp || isRung else { return Step(action: .wait(until: waitEnd)) }
      return beginTurn(fetches: isRung || moment.now >= nextFetch, moment)
    }
    // The source is fetched in each interval, no matter how often the doorbell rings for keys.
    let isOver = moment.now >= nextFetch || isTimeUp && !isSettlingKeys
    if isOver { countPoll() }
    if !reasons.isDisjoint(with: [.source, .passedOn]) {
      return beginTurn(fetches: true, after: LoopState.settling, moment)
    }
    if isOver || isTimeUp || !reasons.isDisjoint(with: [.rollout, .answers]) {
      return beginTurn(fetches: isOver, moment)
    }
    // The reconciler's own changes ring, too.
    if keysHaveChanged, !isSettlingKeys {
      isSettlingKeys = true
      waitEnd = moment.now + LoopState.keysSettling
    }
    return Step(action: .wait(until: waitEnd))
  }

  /// Counts an interval, and requests a comparison of all keys after every twentieth.
  private mutating func countPoll() {
    polls += 1
    if polls.isMultiple(of: LoopState.pollsBetweenLooks) { isLookDue = true }
  }
}
