import Store

/// A relay made of the real `Replica`, `ReplicaFeed`, `ReadRounds` and `WatchHub`, with queues for its network.
final class SimulatedRelay: RelayUpstream {
  /// A linearizable read, which gets nil if it fails. The simulation has one thread.
  private final class Reader: @unchecked Sendable {
    let reply: (Replica?) -> Void
    init(reply: @escaping (Replica?) -> Void) { self.reply = reply }
  }

  /// An attempt to follow the upstream.
  private final class Link {
    var watch: (any UpstreamWatch)?
    var start: ReplicaFeed.Position?
    var feed: ReplicaFeed?
    var isVerified: Bool = false
    var inFlight: [UpstreamMessage] = []
    /// The answer to a linearizable read, on its way. The inner value is nil for a failure.
    var head: ReplicaFeed.Position??
    /// The replica's revision at the start of the running round.
    var askedAt: Revision?
  }

  private(set) var replica: Replica?
  private let upstream: any RelayUpstream
  private let historyBytes: Int
  private let count: (String) -> Void
  private var link: Link?
  private var rounds: ReadRounds<Reader> = ReadRounds()
  private var mayResume: Bool = true
  private var file: (position: ReplicaFeed.Position, items: [ReplicaItem])?

  /// - Parameter count: counts an event for the coverage.
  init(following upstream: any RelayUpstream, historyBytes: Int, count: @escaping (String) -> Void)
  {
    self.upstream = upstream
    self.historyBytes = historyBytes
    self.count = count
  }

  // MARK: - Faults

  func disconnect() {
    link?.watch?.close()
    link = nil
    rounds.restart()
  }

  /// Fails the waiting readers, as after six seconds without the cluster.
  func timeOut() {
    disconnect()
    for reader in rounds.removeAll() { reader.reply(nil) }
  }

  func save() {
    guard let replica else { return }
    file = (position(of: replica), replica.newest.items(in: .from(Key([0]))))
  }

  func crash() {
    timeOut()
    replica?.hub.allowStreams(false)
    replica = file.map { makeReplica($0.items, at: $0.position) }
    mayResume = true
  }

  // MARK: - Following

  /// Takes one of the steps that can happen next.
  func step(_ random: inout SeededRandom) throws {
    guard let link else { return connect() }
    switch random.number(in: 1...6) {
    case 1, 2:
      guard let watch: any UpstreamWatch = link.watch else { break }
      guard let messages: [UpstreamMessage] = try watch.produce(&random) else {
        // The responses before the end of a stream may still arrive.
        while self.link === link, !link.inFlight.isEmpty, random.happens(permille: 500) {
          try receive(link.inFlight.removeFirst(), on: link)
        }
        return disconnect()
      }
      link.inFlight += messages
    case 3, 4:
      for _ in 0..<random.number(in: 1...3) where self.link === link && !link.inFlight.isEmpty {
        try receive(link.inFlight.removeFirst(), on: link)
      }
    case 5:
      if let head: ReplicaFeed.Position? = link.head.take() {
        try receive(head: head, on: link, &random)
      }
    default:
      guard link.isVerified else { break }
      if link.feed?.isHolding == true || rounds.isCatchingUp { link.watch?.requestProgress() }
      guard rounds.begin() else { break }
      link.askedAt = replica?.revision
      upstream.askHead { link.head = .some($0) }
    }
  }

  private func connect() {
    let link: Link = Link()
    self.link = link
    upstream.askHead { link.head = .some($0) }
  }

  private func receive(head: ReplicaFeed.Position?, on link: Link, _ random: inout SeededRandom)
    throws
  {
    guard let head else { return disconnect() }
    guard let start: ReplicaFeed.Position = link.start else {
      let revision: Revision = ReplicaFeed.start(
        of: mayResume ? replica.map(position) : nil, following: head)
      link.start = ReplicaFeed.Position(cluster: head.cluster, revision: revision)
      link.feed = ReplicaFeed(after: revision, watches: ModelCluster.ranges.count)
      link.watch = upstream.watch(after: revision)
      if link.watch == nil { disconnect() }
      return
    }
    // A server that was restored has closed its connections before it answers.
    guard let messages: [UpstreamMessage] = try link.watch?.produce(&random),
      head.cluster == start.cluster, head.revision >= link.askedAt ?? head.revision
    else { return disconnect() }
    link.inFlight += messages
    rounds.answer(with: head.revision)
    releaseReaders()
  }

  private func receive(_ message: UpstreamMessage, on link: Link) throws {
    switch message {
    case .created:
      link.feed?.noteCreatedWatch()
      if link.feed?.isComplete == true { verify(link) }
    case .events(let changes): try link.feed?.hold(changes)
    case .progress(let revision):
      guard let batches: [ReplicaBatch] = link.feed?.release(through: revision) else { return }
      replica?.apply(batches, through: revision)
      releaseReaders()
    case .compacted: loseHistory()
    }
  }

  private func verify(_ link: Link) {
    guard let start: ReplicaFeed.Position = link.start,
      let items: [ReplicaItem] = upstream.items(at: start)
    else { return loseHistory() }
    link.isVerified = true
    if let replica, mayResume, position(of: replica) == start, replica.newest.matches(items) {
      return count("relay resumes")
    }
    count("relay loads")
    replica?.hub.retire(oldest: start.revision.next)
    replica = makeReplica(items, at: start)
    mayResume = true
  }

  private func loseHistory() {
    mayResume = false
    disconnect()
  }

  private func releaseReaders() {
    guard let replica else { return }
    for reader in rounds.release(at: replica.revision) { reader.reply(replica) }
  }

  private func position(of replica: Replica) -> ReplicaFeed.Position {
    ReplicaFeed.Position(cluster: replica.cluster, revision: replica.revision)
  }

  private func makeReplica(_ items: [ReplicaItem], at position: ReplicaFeed.Position) -> Replica {
    Replica(
      of: ModelCluster.ranges, cluster: position.cluster, revision: position.revision, items: items,
      historyBytes: historyBytes)
  }

  // MARK: - Serving

  func readLinearizably(reply: @escaping (Replica?) -> Void) { rounds.add(Reader(reply: reply)) }

  func askHead(reply: @escaping (ReplicaFeed.Position?) -> Void) {
    readLinearizably { [self] in reply($0.map(position)) }
  }

  func items(at position: ReplicaFeed.Position) -> [ReplicaItem]? {
    guard let replica, replica.cluster == position.cluster, position.revision <= replica.revision
    else { return nil }
    return replica.state(at: position.revision)?.items(in: .from(Key([0])))
      ?? upstream.items(at: position)
  }

  func watch(after start: Revision) -> (any UpstreamWatch)? {
    replica.map { RelayWatch(on: $0, ranges: ModelCluster.ranges, after: start) }
  }
}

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
