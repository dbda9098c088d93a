import ConfigSyncClient
import HostSystem
import Logging
import RecordModel
import StoreModel
import Synchronization

/// Brings a relay's summaries to the store: through its parent if the upstream is a relay, and otherwise directly.
final class SummaryUplink: Sendable {
  private let board: ReportBoard
  private let upstream: Upstream
  private let keeper: ReplicaKeeper
  private let logger: Logger
  private let parent: ReportStream
  private let writer: SummaryWriter
  private let wakes = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
  private let problem: Mutex<String?> = Mutex(nil)

  init(board: ReportBoard, upstream: Upstream, keeper: ReplicaKeeper, logger: Logger) {
    self.board = board
    self.upstream = upstream
    self.keeper = keeper
    self.logger = logger
    parent = ReportStream(lifetime: upstream.settings.recordLifetime)
    writer = SummaryWriter(upstream: upstream, keeper: keeper)
  }

  /// True if the last attempt to send a summary has failed.
  var isFailing: Bool { problem.withLock { $0 != nil } }

  func wake() {
    parent.wake()
    wakes.continuation.yield()
  }

  /// Sends summaries until the task is cancelled.
  func run() async {
    async let _: Void = every(upstream.settings.recordLifetime / 3) {
      self.wakes.continuation.yield()
    }
    var backoff: Backoff = RelayLimits.reconnect
    for await _ in wakes.stream where board.latest != nil {
      do {
        try await send { _ in true }
        backoff.reset()
      } catch {
        guard !Task.isCancelled else { return }
        if !isFailing { backoff.reset() }
        note(error)
        // The loop notices a cancellation.
        try? await board.isDenied ? Task.sleep(for: RelayLimits.accessRetry) : backoff.wait()
        wakes.continuation.yield()
      }
    }
  }

  /// Sends the last summary. Consumers that have not said goodbye stay in it until it expires, by when they have
  /// moved to another relay.
  func finish() async {
    board.summarizeFinally()
    guard let last: ReportBoard.Summary = board.latest else { return }
    if last.report.records.isEmpty, last.report.markers.isEmpty {
      // If this fails, the instances count as vanished.
      if last.report.departures != nil { try? await send { $0 < last.version } }
      await parent.end(with: .exit)
      // If this fails, the records expire.
      try? await writer.removeAll(after: last.report)
    } else {
      try? await send { $0 < last.version }
    }
  }

  /// - Parameter continues: gets each version that the parent confirms, and returns false to end the stream.
  private func send(continues: @escaping @Sendable (UInt64) -> Bool) async throws {
    if await !writer.hasLease {
      do {
        return try await parent.run(upstream.client) {
          self.board.latest.map { ($0.report, $0.version) }
        } confirmed: { version in
          self.noteSent(version)
          return continues(version)
        }
      } catch let error as ClientError where error.cause == .unsupported {
        await parent.end(with: .exit)
      }
    }
    guard let summary: ReportBoard.Summary = board.latest else { return }
    try await writer.write(summary)
    noteSent(summary.version)
  }

  private func noteSent(_ version: UInt64) {
    problem.withLock { $0 = nil }
    board.isDenied = false
    board.confirm(version)
  }

  private func note(_ error: any Error) {
    let cause: FailureCause? = (error as? RawStatus)?.cause ?? (error as? ClientError)?.cause
    if cause == .tooLarge { board.shorten() }
    if cause == .permissionDenied { board.isDenied = true }
    let isNew: Bool = problem.withLock { exchange(&$0, with: "\(error)") != "\(error)" }
    // The follower reports an upstream that is unreachable.
    guard isNew, keeper.isOnline, cause != .connectionFailed else { return }
    let fix: String =
      switch cause {
      case .tooLarge?: "raise the cluster's --max-request-bytes, or add top-level relays"
      case .permissionDenied?:
        "grant the relay readwrite on \(ReservedKeys.consumers(of: upstream.scope.folders[0]))"
      default: "none: the relay retries"
      }
    logger.warning(
      "the relay can't report its consumers, so 'status', 'wait' and rollouts may miss them",
      metadata: ["reason": "\(error)", "fix": "\(fix)"])
  }
}
