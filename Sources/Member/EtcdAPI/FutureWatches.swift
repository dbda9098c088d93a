import Cluster
import Store

/// Ends the watches of a stream that would skip a commit because they start at a future revision.
///
/// An etcd client resumes at the revision that it had reached, even in a restored or rebuilt cluster that is far
/// behind it. Told of a compaction, it reads the keys again. Other writes leave such a watch alone, as in etcd.
struct FutureWatches: Sendable {
  private static let sources = Key("/.configsync/sources/")

  private let member: ClusterMember
  private let stream: WatchStream
  private let requests = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingOldest(1))

  init(of stream: WatchStream, at member: ClusterMember) {
    self.stream = stream
    self.member = member
  }

  /// Returns the request to add. While a restored source has yet to catch up, a future watch gets no events at all:
  /// the catch-up's changes are relative to the backup, and not to what its client has.
  func adjusting(_ request: WatchRequest, options: ServiceOptions) async throws -> WatchRequest {
    guard let start: Revision = request.start, start > member.store.revision.next,
      try member.store.restoredRevision() != nil
    else { return request }
    try await member.readBarrier()
    guard start > member.store.revision.next, try await !options.sourcePrefixes().lagging.isEmpty
    else { return request }
    var muted: WatchRequest = request
    muted.start = Revision(.max / 2)
    return muted
  }

  /// Notes a watch that was added to the stream.
  func note(_ request: WatchRequest) {
    if let start: Revision = request.start, start > member.store.revision.next {
      requests.continuation.yield()
    }
  }

  /// Runs until the task is cancelled.
  func run() async throws {
    for await _ in requests.stream {
      let watches: [(id: WatchID, origin: WatchOrigin)] = stream.origins
      // A member that is merely behind gets the revisions before the start anyway. An election only delays that.
      while (try? await member.readBarrier()) == nil {
        guard (try? await Task.sleep(for: .seconds(1))) != nil else { return }
      }
      let next: Revision = member.store.revision.next
      guard let last: Revision = watches.compactMap(\.origin.request.start).max(), last > next,
        let commit: Revision = try await firstCommit(in: next..<last)
      else { continue }
      stream.compactWatches(startingAfter: commit)
    }
  }

  private func firstCommit(in revisions: Range<Revision>) async throws -> Revision? {
    let records: WatchStream = member.hub.openStream(for: .cluster)
    defer { records.close() }
    _ = records.add(WatchRequest(.prefix(Self.sources), from: revisions.lowerBound), id: nil)
    while let deliveries: [WatchDelivery] = try await records.next() {
      for case .events(_, let history, _) in deliveries {
        for batch in history.batches {
          guard revisions.contains(batch.revision) else { return nil }
          if batch.events.contains(where: { $0.key.bytes.suffix(5).elementsEqual("/head".utf8) }) {
            return batch.revision
          }
        }
      }
    }
    return nil
  }
}
