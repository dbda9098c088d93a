import Logging
import Raft
package import Store

/// Rule by which a leader compacts on its own (`--auto-compaction-mode`,
/// `--auto-compaction-retention`).
package enum AutoCompaction: Hashable, Sendable {
  /// Removes versions that were overwritten or deleted longer ago than this.
  case periodic(Duration)
  /// Keeps this many revisions and removes older versions.
  case revisions(Int64)
}

/// Decides at each turn which revision to compact at. It has no clock.
///
/// Every member keeps a schedule, so that a new leader continues where the former one stopped.
package struct CompactionSchedule: Sendable {
  private let mode: AutoCompaction
  /// Store revisions at the last turns, oldest first.
  private var seen: [Revision] = []

  package init(_ mode: AutoCompaction) { self.mode = mode }

  /// Time between two turns, as in etcd: a tenth of the period, at most six minutes; five minutes
  /// for `.revisions`.
  package var interval: Duration {
    switch mode {
    case .periodic(let period): min(period, .seconds(3600)) / 10
    case .revisions: .seconds(300)
    }
  }

  /// Takes one turn.
  ///
  /// - Parameter current: the store's revision.
  /// - Returns: the revision to compact at; nil if there is nothing to compact yet.
  package mutating func next(_ current: Revision) -> Revision? {
    switch mode {
    case .revisions(let kept):
      let oldest = Revision(current.rawValue - kept)
      return oldest > .initial ? oldest : nil
    case .periodic(let period):
      seen.append(current)
      guard seen.count > Int((period / interval).rounded(.up)) else { return nil }
      return seen.removeFirst()
    }
  }
}

extension ClusterMember {
  /// Compacts by `mode` while this member leads, until the task is cancelled.
  func compactByItself(_ mode: AutoCompaction) async {
    var schedule = CompactionSchedule(mode)
    while !Task.isCancelled {
      do {
        try await environment.clock.sleep(for: schedule.interval)
        guard let revision = schedule.next(store.current.revision),
          status.leadership.leader == configuration.id, revision > store.current.compactRevision
        else { continue }
        _ = try await compact(at: revision, waitsForRemoval: false)
        logger.info("compacted", metadata: ["revision": "\(revision)"])
      } catch is CancellationError {
        return
      } catch {
        // Another member may lead by now, or a client has compacted further. The next turn tries
        // again.
        logger.debug("did not compact", metadata: ["error": "\(error)"])
      }
    }
  }
}
