import Store

/// A response on a watch stream between a relay and its upstream.
enum UpstreamMessage {
  case created
  case events([ReplicaItem])
  case progress(Revision)
  case compacted
}

/// The server's end of a relay's watch stream.
protocol UpstreamWatch: AnyObject {
  /// Returns the next responses; nil once the stream has ended.
  func produce(_ random: inout SeededRandom) throws -> [UpstreamMessage]?
  func requestProgress()
  func close()
}

/// The position of an upstream, and whether the cluster has confirmed it.
struct UpstreamHead {
  var position: ReplicaFeed.Position
  var isStale: Bool = false
}

/// The cluster or the relay that a simulated relay follows.
protocol RelayUpstream: AnyObject {
  /// Starts a linearizable read. The reply is nil if it fails.
  func askHead(reply: @escaping (UpstreamHead?) -> Void)
  /// Returns the replicated keys at a revision; nil if that fails.
  func items(at position: ReplicaFeed.Position) -> [ReplicaItem]?
  func watch(after start: Revision) -> (any UpstreamWatch)?
}

/// The truth of the relay simulation: a store that behaves like etcd, with compactions and restores.
final class ModelCluster: RelayUpstream {
  /// The states of a cluster from revision 1 on. A restore starts another timeline with some of them.
  struct Timeline {
    var cluster: UInt64
    var states: [[Key: ReplicaItem]] = [[:]]
    var changes: [[ReplicaItem]] = [[]]

    var revision: Revision { Revision(Int64(states.count)) }

    /// Returns nil for a later revision.
    func items(in range: KeyRange, at revision: Revision) -> [ReplicaItem]? {
      guard revision <= self.revision else { return nil }
      return states[Int(revision.rawValue) - 1].values.filter { range.contains($0.item.key) }
        .sorted { $0.item.key < $1.item.key }
    }

    func changes(in range: KeyRange, at revision: Int64) -> [ReplicaItem] {
      changes[Int(revision) - 1].filter { range.contains($0.item.key) }
    }
  }

  /// The ranges that relays follow. Keys below `/b/` only advance the revision.
  static let ranges: [KeyRange] = [.prefix("/a/"), .prefix("/c/")]

  private(set) var timelines: [Timeline] = [Timeline(cluster: 1)]
  fileprivate private(set) var compacted: Revision = Revision(0)
  private var values: Int = 0
  var isDown: Bool = false

  var current: Timeline { timelines[timelines.count - 1] }

  /// - Parameter isRebuild: true to put every key, as a reconciler does in a new cluster.
  func write(_ random: inout SeededRandom, isRebuild: Bool = false) {
    let all: [Key] = ["a", "b", "c"].flatMap { name in (1...3).map { Key("/\(name)/\($0)") } }
    let keys: [Key] =
      isRebuild ? all : (0..<random.spread(1, 5)).compactMap { _ in random.pick(from: all) }
    let revision: Revision = current.revision.next
    var state: [Key: ReplicaItem] = current.states[current.states.count - 1]
    var changes: [ReplicaItem] = []
    for key in keys {
      guard !changes.contains(where: { $0.item.key == key }) else { continue }
      guard isRebuild || state[key] == nil || random.happens(permille: 750) else {
        state[key] = nil
        changes.append(ReplicaItem(deleting: key, at: revision))
        continue
      }
      values += 1
      let item: KeyValue = KeyValue(
        key: key, value: Array("\(values)".utf8),
        createRevision: state[key]?.item.createRevision ?? revision,
        modRevision: revision, version: (state[key]?.item.version ?? 0) + 1, lease: 0)
      let change: ReplicaItem = ReplicaItem(
        item, secret: key.bytes.last == UInt8(ascii: "3") ? .known(item.value) : nil)
      state[key] = change
      changes.append(change)
    }
    timelines[timelines.count - 1].states.append(state)
    timelines[timelines.count - 1].changes.append(changes)
  }

  func compact(_ random: inout SeededRandom) {
    compacted = max(
      compacted, Revision(current.revision.rawValue - Int64(random.number(in: 0...10))))
  }

  /// Goes back a few revisions, mostly with the same id. Half of the time, it then writes the same keys again.
  func restore(_ random: inout SeededRandom) {
    let lost: Timeline = current
    var restored: Timeline = lost
    let count: Int = min(restored.states.count - 1, random.number(in: 1...4))
    restored.states.removeLast(count)
    restored.changes.removeLast(count)
    if random.happens(permille: 200) { restored.cluster += 1 }
    compacted = min(compacted, restored.revision)
    for changes in lost.changes.suffix(random.happens(permille: 500) ? count : 0) {
      var state: [Key: ReplicaItem] = restored.states[restored.states.count - 1]
      let others: [ReplicaItem] = changes.map { change in
        var item: KeyValue = change.item
        item.value = (change.value ?? []) + Array("'".utf8)
        return change.isDeletion
          ? change : ReplicaItem(item, secret: change.secret.map { _ in .known(item.value) })
      }
      for change in others { state[change.item.key] = change.isDeletion ? nil : change }
      restored.states.append(state)
      restored.changes.append(others)
    }
    timelines.append(restored)
  }

  /// Puts an empty cluster with another id at the same address.
  func replace() {
    timelines.append(Timeline(cluster: current.cluster + 1))
    compacted = Revision(0)
  }

  func askHead(reply: @escaping (UpstreamHead?) -> Void) {
    reply(
      isDown
        ? nil : UpstreamHead(position: .init(cluster: current.cluster, revision: current.revision)))
  }

  func items(at position: ReplicaFeed.Position) -> [ReplicaItem]? {
    guard position.cluster == current.cluster,
      (compacted...current.revision).contains(position.revision)
    else { return nil }
    return ModelCluster.ranges.flatMap { current.items(in: $0, at: position.revision) ?? [] }
  }

  func watch(after start: Revision) -> (any UpstreamWatch)? { ModelWatch(of: self, from: start) }
}

/// A stream of etcd at a member that may lag. Its watches advance independently, and it drops a progress request
/// while one is behind.
private final class ModelWatch: UpstreamWatch {
  private let cluster: ModelCluster
  private let timeline: Int
  /// The next revision of each watch. As on etcd, the relay asks for its own revision again.
  private var cursors: [Revision] = []
  private let start: Revision
  private var applied: Revision
  private var wantsProgress: Bool = false

  init(of cluster: ModelCluster, from start: Revision) {
    self.cluster = cluster
    self.start = start
    timeline = cluster.timelines.count
    applied = Revision(max(1, start.rawValue - 2))
  }

  func produce(_ random: inout SeededRandom) -> [UpstreamMessage]? {
    guard timeline == cluster.timelines.count, !cluster.isDown else { return nil }
    applied = min(
      cluster.current.revision, Revision(applied.rawValue + Int64(random.number(in: 0...4))))
    if cursors.count < ModelCluster.ranges.count, cursors.isEmpty || random.happens(permille: 500) {
      cursors.append(start)
      return [.created]
    }
    let behind: [Int] = cursors.indices.filter { cursors[$0] <= applied }
    guard let index: Int = random.pick(from: behind) else {
      // An answer may also come unasked, as a member's does after events.
      let isDue: Bool = exchange(&wantsProgress, with: false) || random.happens(permille: 100)
      return isDue && applied >= start ? [.progress(applied)] : []
    }
    wantsProgress = wantsProgress && random.happens(permille: 700)
    guard cursors[index] >= cluster.compacted else { return [.compacted] }
    let last: Int64 = min(
      applied.rawValue, cursors[index].rawValue + Int64(random.number(in: 0...5)))
    let changes: [ReplicaItem] = (cursors[index].rawValue...last).flatMap {
      cluster.current.changes(in: ModelCluster.ranges[index], at: $0)
    }
    cursors[index] = Revision(last + 1)
    return changes.isEmpty ? [] : [.events(changes)]
  }

  func requestProgress() { wantsProgress = true }
  func close() {}
}
