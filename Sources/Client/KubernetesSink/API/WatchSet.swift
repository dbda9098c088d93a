import HostSystem
import Logging
import Synchronization

/// The watches of one sink. They only say when to read, so no decision rests on a cache that may be behind.
final class WatchSet: Sendable {
  private struct Watch {
    /// It is unstructured, because watches come and go while the sink runs.
    let task: Task<Void, Never>
    var isOpen: Bool = false
  }

  /// Yields after a change, and when a watch opens or closes.
  let changes: AsyncStream<Void>
  private let signal: AsyncStream<Void>.Continuation
  private let api: KubernetesClient
  private let logger: Logger
  private let watches: Mutex<[ObjectSelection: Watch]> = .init([:])

  init(api: KubernetesClient, logger: Logger) {
    (changes, signal) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
    self.api = api
    self.logger = logger
  }

  /// False if a change could go unnoticed, so that the sink must poll.
  var isComplete: Bool { watches.withLock { !$0.isEmpty && $0.values.allSatisfy(\.isOpen) } }

  /// Starts and ends watches, so that exactly these remain.
  func follow(_ wanted: Set<ObjectSelection>) {
    let ended: [Watch] = watches.withLock { watches in
      for selection in wanted where watches[selection] == nil {
        watches[selection] = Watch(task: Task { await self.keepOpen(selection) })
      }
      return Set(watches.keys).subtracting(wanted).compactMap { watches.removeValue(forKey: $0) }
    }
    for watch in ended { watch.task.cancel() }
  }

  private func keepOpen(_ selection: ObjectSelection) async {
    var backoff = Backoff(initial: SinkLimits.pollInterval, maximum: SinkLimits.watchRetry)
    repeat {
      // The poll that replaces a failed watch reports the cause.
      let status: Int? = try? await api.watch(selection) {
        self.watches.withLock { $0[selection]?.isOpen = true }
        self.signal.yield()
      }
      guard !Task.isCancelled else { return }
      if watches.withLock({ $0[selection]?.isOpen == true }) {
        watches.withLock { $0[selection]?.isOpen = false }
        signal.yield()
        backoff.reset()
      } else if status == 403, backoff.failures == 0 {
        logger.warning(
          "the sink's Role lacks the verb 'watch', so it polls",
          metadata: ["resource": "\(selection.collection)"])
      }
    } while (try? await backoff.wait()) != nil
  }
}
