import Store

/// A violated invariant of the relay simulation.
struct RelayViolation: Error, CustomStringConvertible {
  let description: String

  init(_ invariant: Int, _ text: String) { description = "relay invariant \(invariant): \(text)" }
}

/// A client that reads a range at some relay and then watches it. It checks each response against the cluster.
final class RelayClient {
  private let cluster: ModelCluster
  private let range: KeyRange
  private var watch: RelayWatch?
  /// The keys as of `revision`; nil if they must be read again.
  private var keys: [Key: ReplicaItem]?
  private var revision: Revision = Revision(0)
  private(set) var events: Int = 0

  init(of range: KeyRange, in cluster: ModelCluster) {
    self.range = range
    self.cluster = cluster
  }

  var isCurrent: Bool {
    watch != nil && revision == cluster.current.revision
      && sortedKeys == cluster.current.items(in: range, at: revision)
  }

  private var sortedKeys: [ReplicaItem]? { keys?.values.sorted { $0.item.key < $1.item.key } }

  func disconnect() { watch = nil }

  func step(among relays: [SimulatedRelay], _ random: inout SeededRandom) throws {
    guard let watch else {
      guard let replica: Replica = random.pick(from: relays)?.replica else { return }
      // As with etcd, a revision means nothing once the cluster has been restored.
      if keys == nil || cluster.timelines.count > 1 {
        revision = replica.revision
        keys = Dictionary(
          uniqueKeysWithValues: replica.newest.items(in: range).map { ($0.item.key, $0) })
      }
      self.watch = RelayWatch(on: replica, ranges: [range], after: revision)
      return
    }
    if random.happens(permille: 300) { watch.requestProgress() }
    guard let messages: [UpstreamMessage] = try watch.produce(&random) else { return disconnect() }
    for message in messages {
      switch message {
      case .created: break
      case .compacted:
        keys = nil
        return disconnect()
      case .progress(let last): try advance(to: last, by: [])
      case .events(let changes):
        for number in Set(changes.map(\.item.modRevision)).sorted() {
          try advance(to: number, by: changes.filter { $0.item.modRevision == number })
        }
      }
    }
  }

  /// Checks that some timeline has exactly these changes since the last response, and the resulting keys.
  private func advance(to last: Revision, by changes: [ReplicaItem]) throws {
    guard last > revision || last == revision && changes.isEmpty else {
      throw RelayViolation(2, "a watch at revision \(revision) goes back to \(last)")
    }
    for change in changes { keys?[change.item.key] = change.isDeletion ? nil : change }
    let isTrue: Bool = cluster.timelines.contains { timeline in
      guard let items: [ReplicaItem] = timeline.items(in: range, at: last), items == sortedKeys
      else { return false }
      let numbers: StrideThrough<Int64> = stride(
        from: revision.rawValue + 1, through: last.rawValue, by: 1)
      return numbers.flatMap { timeline.changes(in: range, at: $0) } == changes
    }
    guard isTrue else {
      throw RelayViolation(
        2, "a watch gets other changes than those after \(revision) and up to \(last)")
    }
    revision = last
    events += changes.count
  }
}
