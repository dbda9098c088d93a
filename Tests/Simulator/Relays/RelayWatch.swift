import Store

/// A stream at a relay's hub, which reveals secrets as the relay does.
final class RelayWatch: UpstreamWatch {
  private let replica: Replica
  private let stream: WatchStream

  init(on replica: Replica, ranges: [KeyRange], after start: Revision) {
    self.replica = replica
    stream = replica.hub.openStream()
    for range in ranges { _ = stream.add(WatchRequest(range, from: start.next), id: nil) }
  }

  deinit { stream.close() }

  func produce(_ random: inout SeededRandom) throws -> [UpstreamMessage]? {
    guard let deliveries: [WatchDelivery] = try stream.poll() else { return nil }
    return deliveries.compactMap { delivery in
      switch delivery {
      case .created: return .created
      case .progress(let revision): return .progress(revision)
      case .compacted: return .compacted
      case .events(_, let history, _):
        stream.requestProgress()
        let changes: [ReplicaItem?] = history.batches.flatMap(\.events).map(change)
        return changes.contains(nil) ? .compacted : .events(changes.compactMap(\.self))
      case .refused, .cancelled, .upToDate, .forwarded: return nil
      }
    }
  }

  func requestProgress() { stream.requestProgress() }
  func close() { stream.close() }

  /// Returns nil for a secret that has left the history.
  private func change(_ event: KeyEvent) -> ReplicaItem? {
    switch event.change {
    case .delete(let key, let revision): return ReplicaItem(deleting: key, at: revision)
    case .put(let item):
      guard item.value == ReplicaItem.hidden else { return ReplicaItem(item) }
      return replica.state(at: item.modRevision)?.secret(of: item).map {
        ReplicaItem(item, secret: $0)
      }
    }
  }
}
