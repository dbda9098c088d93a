import Raft
import Store
import Synchronization

/// The work of the state machine's thread: it does the jobs and reports what came of them.
final class ApplyWork: Sendable {
  private let store: KeyValueStore
  private let hub: WatchHub
  private let report: @Sendable (Applier.Report) -> Void
  private let observeApplied: (@Sendable ([Entry], [AppliedCommand]) -> Void)?
  private let observeInstalled: (@Sendable (SnapshotMark) -> Void)?
  /// Runs the hashes of the whole state, for which nothing else waits.
  private let hashing: any WorkQueue
  private let isHashing = Atomic(false)

  init(
    store: KeyValueStore, hub: WatchHub, environment: ClusterEnvironment,
    report: @escaping @Sendable (Applier.Report) -> Void
  ) {
    (self.store, self.hub, self.report) = (store, hub, report)
    (observeApplied, observeInstalled) = (environment.observeApplied, environment.observeInstalled)
    hashing = environment.makeQueue("configsync.integrity")
  }

  func run(_ jobs: [ApplyJob]) throws {
    var entries: [Entry] = []
    for job in jobs {
      if case .apply(let more) = job {
        entries += more
        continue
      }
      try apply(&entries)
      switch job {
      case .apply: break
      case .install(let mark):
        try store.installSnapshot(index: mark.index.rawValue)
        observeInstalled?(mark)
        hub.resynchronize()
        report(.installed(mark.index))
      case .prepare(let path, let mark, let completion):
        prepare(path: path, mark: mark, completion: completion)
      case .readLeases(let term): report(.leases(term, store.appliedLeases()))
      }
    }
    try apply(&entries)
  }

  /// Applies entries in runs that end at an integrity check, so that the state can be hashed as
  /// it is right after the check.
  private func apply(_ entries: inout [Entry]) throws {
    defer { entries = [] }
    var rest = entries[...]
    while !rest.isEmpty {
      let check = rest.firstIndex(where: \.isIntegrityCheck)
      let end = check.map { $0 + 1 } ?? rest.endIndex
      try apply(Array(rest[..<end]))
      if let check { try hash(at: rest[check].index) }
      rest = rest[end...]
    }
  }

  /// Hashes the state on another thread. While a hash is under way, this member skips further
  /// checks.
  private func hash(at index: LogIndex) throws {
    guard !isHashing.exchange(true, ordering: .acquiringAndReleasing) else { return }
    let snapshot = try store.stateSnapshot()
    hashing.async { [self] in
      do {
        report(.hashed(index, try snapshot.hash()))
      } catch {
        report(.failed(error))
      }
      isHashing.store(false, ordering: .releasing)
    }
  }

  private func apply(_ entries: [Entry]) throws {
    guard let last = entries.last else { return }
    let applied = try store.apply(entries.map(LogCommand.init))
    observeApplied?(entries, applied)
    hub.publish(applied)
    let changesMembers =
      applied.contains(where: \.changesMembers) || entries.contains { $0.kind == .membership }
    report(.applied(last.index, applied, changesMembers: changesMembers))
  }

  private func prepare(
    path: String, mark: SnapshotMark, completion: (PlacedMembership?) -> Void
  ) {
    do {
      let stored = try store.prepareSnapshot(at: path, index: mark.index.rawValue)
      completion(try PlacedMembership(stored))
    } catch {
      report(.refusedSnapshot(error))
      completion(nil)
    }
  }
}
