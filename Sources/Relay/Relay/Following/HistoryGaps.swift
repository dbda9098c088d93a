import ConfigSyncClient
import EtcdProtos
import Foundation
import Store
import SwiftProtobuf
import Synchronization

/// Lets a watch resume from before a replica's history if its range has not changed in between.
///
/// A client of quiet keys resumes from an old revision. Without this, each restart of a relay would cancel its watch.
final class HistoryGaps: Sendable {
  /// The knowledge about one range before a revision.
  private struct Gap {
    var end: Revision
    /// The range has no event from this revision to `end`.
    var quietFrom: Revision
    /// A watch from this revision or an earlier one can't resume.
    var lastChange: Revision = Revision(0)
    var search: Task<Void, Never>?
  }

  /// The end of a search, with the first change that it has found.
  private struct Found: Error {
    var change: Revision?
  }

  private let upstream: Upstream
  private let keeper: ReplicaKeeper
  private let state: Mutex<(replica: Replica?, gaps: [KeyRange: Gap])> = Mutex((nil, [:]))

  init(upstream: Upstream, keeper: ReplicaKeeper) {
    self.upstream = upstream
    self.keeper = keeper
  }

  /// Returns a start from which a watch gets the same events, within the history if there is one.
  func equivalent(of start: Revision, in range: KeyRange, on replica: Replica) async -> Revision {
    let end: Revision = replica.oldestEvents
    guard start > Revision(0), start < end, replica === keeper.served?.replica else { return start }
    while keeper.isOnline, !Task.isCancelled {
      let gap: Gap = state.withLock { state in
        if state.replica !== replica || state.gaps.count >= RelayLimits.gaps {
          state = (replica, [:])
        }
        var gap: Gap =
          state.gaps[range].flatMap { $0.end >= end ? $0 : nil } ?? Gap(end: end, quietFrom: end)
        if gap.search == nil, start < gap.quietFrom, start > gap.lastChange {
          // The task is unstructured, since all watches of the range wait for it.
          gap.search = Task { [end = gap.end] in
            await self.search(range, from: start, to: end, on: replica)
          }
        }
        state.gaps[range] = gap
        return gap
      }
      if start >= gap.quietFrom { return gap.end }
      guard start > gap.lastChange, let search: Task<Void, Never> = gap.search else { break }
      await search.value
    }
    return start
  }

  /// Frees the memory of the last replica, and lets failed searches run again.
  func forget() { state.withLock { $0 = (nil, [:]) } }

  private func search(
    _ range: KeyRange, from start: Revision, to end: Revision, on replica: Replica
  ) async {
    var change: Revision? = start
    do {
      try await watch(range, from: start, to: end, cluster: replica.cluster)
    } catch let found as Found {
      change = found.change
    } catch {
      // The watches are cancelled as compacted, and their clients read the keys again.
    }
    state.withLock { state in
      guard state.replica === replica, state.gaps[range]?.end == end else { return }
      state.gaps[range]?.search = nil
      if let change {
        state.gaps[range]?.lastChange = change
      } else {
        state.gaps[range]?.quietFrom = start
      }
    }
  }

  /// Throws `Found` once the upstream has sent an event, or has passed `end` without one.
  private func watch(_ range: KeyRange, from start: Revision, to end: Revision, cluster: UInt64)
    async throws
  {
    var request: Etcdserverpb_WatchRequest = Etcdserverpb_WatchRequest()
    request.createRequest.key = Data(range.wire.start)
    request.createRequest.rangeEnd = Data(range.wire.end)
    request.createRequest.startRevision = start.rawValue
    let (requests, send) = AsyncStream.makeStream(
      of: [UInt8].self, bufferingPolicy: .bufferingOldest(2))
    send.yield(try request.serializedBytes())
    let call: RawCall = RawCall(
      "/etcdserverpb.Watch/Watch", metadata: ["configsync-secrets": "hidden"])
    try await withThrowingTaskGroup(of: Void.self) { group in
      defer { group.cancelAll() }
      group.addTask {
        await every(RelayLimits.progressRetry) { send.yield(Upstream.progressRequest) }
      }
      group.addTask { try await Task.sleep(for: self.keeper.timeout) }
      group.addTask {
        try await self.upstream.client.stream(call, requests: requests) { bytes in
          let response: Etcdserverpb_WatchResponse = try decode(bytes)
          guard !response.canceled, response.header.clusterID == cluster else {
            throw Found(change: start)
          }
          if let first: Int64 = response.events.first?.kv.modRevision {
            throw Found(change: first < end.rawValue ? Revision(first) : nil)
          }
          if response.watchID == -1, response.header.revision >= end.rawValue - 1 { throw Found() }
        }
      }
      try await group.next()
    }
  }
}
