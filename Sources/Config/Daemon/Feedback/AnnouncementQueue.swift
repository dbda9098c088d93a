import GitSource
import HostSystem
import Logging
import Reconciler
import RecordModel
import Synchronization

/// A queue of announcements for one destination. Each stays until it is delivered, refused or given
/// up.
///
/// The oldest is sent first. If that fails, it moves to the end, so that it does not block the
/// others.
final class AnnouncementQueue: Sendable {
  /// A function that sends one request.
  typealias Sender =
    @Sendable (OutgoingRequest, StatusAddress?) async throws(CancellationError)
    -> RequestSender.Outcome

  fileprivate struct Waiting {
    var announcement: Announcement
    var attempts = 0
    /// Time since the first attempt.
    var age = Duration.zero
  }

  fileprivate struct State {
    var waiting: [Waiting] = []
    var bytes = 0
    /// Announcements that were given up or refused.
    var lost = 0
    var isFull = false
  }

  /// Limits of the announcements that wait: their number and their bytes. Beyond them, the oldest
  /// are given up.
  static let limit = 1000
  static let byteLimit = 16 << 20
  /// Limits of one announcement: its attempts and its age. At either one, it is given up.
  static let attempts = 64
  static let longestTime = Duration.seconds(3600)

  let destination: FeedbackDestination
  let health: DeliveryHealth
  private let sender: Sender
  private let now: @Sendable () -> Int64
  private let logger: Logger
  private let state = Mutex(State())
  private let arrivals: AsyncStream<Void>
  private let arrived: AsyncStream<Void>.Continuation

  /// - Parameter now: returns the time in seconds since 1970.
  init(
    _ destination: FeedbackDestination, logger: Logger, now: @escaping @Sendable () -> Int64,
    sender: @escaping Sender
  ) {
    self.destination = destination
    health = DeliveryHealth(of: destination, now: now)
    self.sender = sender
    self.now = now
    var logger = logger
    logger[metadataKey: "destination"] = "\(destination.name)"
    logger[metadataKey: "position"] = "\(destination.position.text)"
    self.logger = logger
    (arrivals, arrived) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
  }

  /// Number of announcements that wait.
  var count: Int { state.withLock { $0.waiting.count } }
  /// Number of announcements that were given up or refused.
  var lost: Int { state.withLock { $0.lost } }

  /// Adds an announcement, without waiting until it is sent.
  func add(_ announcement: Announcement) {
    let isFirstLost = state.withLock { state in
      state.remove { announcement.replaces($0) }
      state.append(Waiting(announcement: announcement))
      var isNew = false
      while state.waiting.count > AnnouncementQueue.limit
        || (state.bytes > AnnouncementQueue.byteLimit && state.waiting.count > 1)
      {
        let oldest = state.waiting[0].announcement
        state.remove { $0 == oldest }
        state.lost += 1
        isNew = !state.isFull
        state.isFull = true
      }
      return isNew
    }
    if isFirstLost {
      logger.warning("the notification queue is full; dropping the oldest")
    }
    arrived.yield()
  }

  /// Sends announcements until the task is cancelled. Only one call may run at a time.
  func run(on clock: some Clock<Duration>) async {
    var backoff: Backoff = DaemonLimits.backoff
    while !Task.isCancelled {
      while let next = state.withLock({ $0.waiting.first }) {
        let start = clock.now
        do {
          let pause = try await deliver(next, backoff: &backoff)
          if let pause { try await clock.sleep(for: pause) }
        } catch {
          return
        }
        age(by: start.duration(to: clock.now))
      }
      var iterator = arrivals.makeAsyncIterator()
      guard await iterator.next() != nil else { return }
    }
  }

  /// Sends an announcement, then removes it from the queue or moves it to the end.
  ///
  /// - Returns: the pause before the next request; nil for none.
  private func deliver(_ next: Waiting, backoff: inout Backoff) async throws -> Duration? {
    let outcome: RequestSender.Outcome = try await send(next.announcement)
    let reported: String? = health.failure?.reason
    health.note(delivery: outcome)
    let isNews: Bool = backoff.failures == 0 || health.failure?.reason != reported
    switch outcome {
    case .delivered:
      if backoff.failures > 0 { logger.notice("notification delivery recovered") }
      backoff.reset()
      remove(next.announcement, isLost: false)
      return nil
    case .refused(let reason), .denied(let reason, isRetried: false):
      logger.error("the destination rejected a notification", metadata: ["reason": "\(reason)"])
      remove(next.announcement, isLost: true)
      return nil
    case .denied(let reason, isRetried: true):
      retry(next, because: reason, isNews: isNews)
      return backoff.next()
    case .failed(let reason, let retryAfter):
      retry(next, because: reason, isNews: isNews)
      return max(min(retryAfter ?? .zero, AnnouncementQueue.longestTime), backoff.next())
    }
  }

  /// Moves an announcement to the end of the queue, or gives it up at its limits.
  private func retry(_ next: Waiting, because reason: String, isNews: Bool) {
    if isNews {
      logger.warning("notification delivery failed; retrying", metadata: ["reason": "\(reason)"])
    }
    guard next.attempts + 1 < AnnouncementQueue.attempts, next.age < AnnouncementQueue.longestTime
    else {
      logger.error("notification delivery failed; giving up", metadata: ["reason": "\(reason)"])
      return remove(next.announcement, isLost: true)
    }
    putBack(next.announcement)
  }

  private func send(_ announcement: Announcement) async throws -> RequestSender.Outcome {
    let request: OutgoingRequest
    do {
      if case .status(let status, let commit) = announcement.content,
        let outcome = try await destination.setInMergeRequests(status, of: commit)
      {
        return outcome
      }
      request = try await destination.request(for: announcement.content, now: now())
    } catch {
      try Task.checkCancellation()
      return RequestSender.Outcome(failingWith: error)
    }
    guard case .status(let address, _) = destination.address else {
      return try await sender(request, nil)
    }
    return try await sender(request, address)
  }

  /// Removes an announcement, unless a newer one has replaced it or the full queue has dropped it.
  private func remove(_ announcement: Announcement, isLost: Bool) {
    state.withLock { state in
      let wasThere = state.remove { $0 == announcement }
      if isLost, wasThere { state.lost += 1 }
      if state.waiting.isEmpty { state.isFull = false }
    }
  }

  private func putBack(_ announcement: Announcement) {
    state.withLock { state in
      guard let index = state.waiting.firstIndex(where: { $0.announcement == announcement }) else {
        return
      }
      var waiting = state.waiting.remove(at: index)
      waiting.attempts += 1
      state.waiting.append(waiting)
    }
  }

  /// Adds to the age of the announcements that were sent at least once.
  private func age(by time: Duration) {
    state.withLock { state in
      for index in state.waiting.indices where state.waiting[index].attempts > 0 {
        state.waiting[index].age += time
      }
    }
  }
}

extension AnnouncementQueue.State {
  fileprivate mutating func append(_ waiting: AnnouncementQueue.Waiting) {
    self.waiting.append(waiting)
    bytes += waiting.announcement.bytes
  }

  @discardableResult
  fileprivate mutating func remove(_ isMeant: (Announcement) -> Bool) -> Bool {
    var removed = false
    waiting.removeAll { waiting in
      guard isMeant(waiting.announcement) else { return false }
      bytes -= waiting.announcement.bytes
      removed = true
      return true
    }
    return removed
  }
}
