import RecordModel
import RelayCore
import Store

/// The network and the disk of a relay. The real `FollowerState`, `LinkProgress`, `ReplicaFeed` and
/// `ReadRounds` make all decisions.
final class SimulatedRelay: RelayUpstream {
  private typealias Failure = FollowerState.Failure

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
    var isHalfOpen: Bool = false
    var inFlight: [UpstreamMessage] = []
    /// The answer to a linearizable read, on its way. The inner value is nil for a failure.
    var head: UpstreamHead??
    /// The replica's revision at the start of the running round.
    var askedAt: Revision?
    var progress = LinkProgress(timeout: .seconds(6))
    var now: Duration = .zero
    var lastMessage: Duration = .zero
    var bytes: Int = 0

    /// Lets a second pass in which some bytes arrive, and returns true if the link counts as alive.
    func carry(bytes count: Int) -> Bool {
      now += .seconds(1)
      bytes += count
      return progress.isAlive(lastMessage: lastMessage, receivedBytes: bytes, at: now)
    }
  }

  private(set) var replica: Replica?
  private(set) var isOnline: Bool = false
  let upstream: any RelayUpstream
  private let historyBytes: Int
  private let count: (String) -> Void
  private var state = FollowerState(prefixes: ModelCluster.ranges, maxBytes: .max)
  private(set) var maxBytes: Int = .max
  private var link: Link?
  private var rounds: ReadRounds<Reader> = ReadRounds()
  private var file: (position: ReplicaFeed.Position, items: [ReplicaItem])?

  /// - Parameter count: counts an event for the coverage.
  init(following upstream: any RelayUpstream, historyBytes: Int, count: @escaping (String) -> Void)
  {
    self.upstream = upstream
    self.historyBytes = historyBytes
    self.count = count
  }

  // MARK: - Faults

  func disconnect() { react(to: .unreachable) }

  func leaveHalfOpen() { link?.isHalfOpen = true }

  /// Fails the waiting readers, as after six seconds without the cluster.
  func timeOut() {
    disconnect()
    isOnline = false
    for reader in rounds.removeAll() { reader.reply(nil) }
  }

  func save() {
    guard let replica else { return }
    file = (replica.position, replica.newest.items(in: .from(Key([0]))))
  }

  /// Starts again from the file.
  func crash(maxBytes: Int = .max) {
    timeOut()
    replica?.hub.allowStreams(false)
    replica = file.map { makeReplica($0.items, at: $0.position) }
    self.maxBytes = maxBytes
    state = FollowerState(prefixes: ModelCluster.ranges, maxBytes: maxBytes)
  }

  // MARK: - Following

  /// Takes one of the steps that can happen next.
  func step(_ random: inout SeededRandom) throws {
    guard let link else { return connect() }
    do {
      if link.isHalfOpen {
        // A proxy still answers pings.
        guard link.carry(bytes: 17) else { throw Failure.unreachable }
      } else {
        try step(on: link, &random)
      }
    } catch let failure as Failure {
      count("relay failures \(failure)")
      react(to: failure)
    }
  }

  private func step(on link: Link, _ random: inout SeededRandom) throws {
    switch random.number(in: 1...6) {
    case 1, 2:
      guard let watch: any UpstreamWatch = link.watch else { break }
      guard let messages: [UpstreamMessage] = try watch.produce(&random) else {
        // The responses before the end of a stream may still arrive.
        while !link.inFlight.isEmpty, random.happens(permille: 500) {
          try receive(link.inFlight.removeFirst(), on: link)
        }
        throw Failure.unreachable
      }
      link.inFlight += messages
    case 3, 4:
      for _ in 0..<random.number(in: 1...3) where !link.inFlight.isEmpty {
        if random.happens(permille: 20) { try crawl(on: link, &random) }
        try receive(link.inFlight.removeFirst(), on: link)
      }
    case 5:
      guard let answer: UpstreamHead? = link.head.take() else { break }
      guard let head: UpstreamHead = answer else { throw Failure.unreachable }
      if link.start == nil {
        try open(link, to: head)
      } else {
        try confirm(head, on: link, &random)
      }
    default:
      guard link.isVerified else { break }
      if link.feed?.isHolding == true || rounds.isCatchingUp { link.watch?.requestProgress() }
      guard rounds.begin() else { break }
      link.askedAt = replica?.revision
      upstream.askHead { link.head = .some($0) }
    }
  }

  /// Takes up to a minute for one message, at 64 kbit/s to 2 Mbit/s.
  private func crawl(on link: Link, _ random: inout SeededRandom) throws {
    count("messages on slow links")
    for _ in 0..<random.number(in: 1...60) where !link.carry(bytes: random.spread(8_000, 250_000)) {
      throw RelayViolation(5, "a link counts as dead while a message arrives")
    }
    link.lastMessage = link.now
  }

  private func connect() {
    let link = Link()
    self.link = link
    upstream.askHead { link.head = .some($0) }
  }

  private func open(_ link: Link, to head: UpstreamHead) throws {
    switch state.plan(
      for: replica, in: ModelCluster.ranges, head: head.position, isStale: head.isStale)
    {
    case .follow(let start):
      link.start = start
      link.feed = ReplicaFeed(after: start.revision, watches: ModelCluster.ranges.count)
      link.watch = upstream.watch(after: start.revision)
    case .copy:
      guard let items: [ReplicaItem] = upstream.items(at: head.position) else { break }
      count("copies from stale relays")
      load(items, at: head.position)
      timeOut()
    case .keep: break
    }
    if link.watch == nil { throw Failure.unreachable }
  }

  private func confirm(_ head: UpstreamHead, on link: Link, _ random: inout SeededRandom) throws {
    // A server that was restored has closed its connections before it answers.
    guard let messages: [UpstreamMessage] = try link.watch?.produce(&random), !head.isStale,
      head.position.cluster == link.start?.cluster,
      head.position.revision >= link.askedAt ?? Revision(0)
    else { throw Failure.unreachable }
    link.inFlight += messages
    rounds.answer(with: head.position.revision)
    releaseReaders()
  }

  private func receive(_ message: UpstreamMessage, on link: Link) throws {
    switch message {
    case .created:
      link.feed?.noteCreatedWatch()
      if link.feed?.isComplete == true { try verify(link) }
    case .events(let changes): try link.feed?.hold(changes)
    case .progress(let revision):
      guard let batches: [ReplicaBatch] = link.feed?.release(through: revision), let replica else {
        return
      }
      replica.apply(batches, through: revision)
      releaseReaders()
      try state.checkSize(of: replica.newest)
    case .compacted: throw Failure.historyLost
    }
  }

  private func verify(_ link: Link) throws {
    guard let start: ReplicaFeed.Position = link.start,
      let items: [ReplicaItem] = upstream.items(at: start)
    else { throw Failure.historyLost }
    // The model's store has no sources.
    try state.checkRestore(
      of: replica, against: items, at: start, head: start.revision, origin: StoreOrigin(),
      now: .zero)
    let result = try state.verify(replica, against: items, in: ModelCluster.ranges, at: start)
    count(result == .resume ? "relay resumes" : "relay loads")
    if result != .resume { load(items, at: start) }
    link.isVerified = true
    readLinearizably { _ in }
  }

  private func react(to failure: Failure) {
    link?.watch?.close()
    link = nil
    rounds.restart()
    let copy: FollowerState.Reaction.Copy = state.react(to: failure).copy
    if copy != .serve { replica = nil }
    if copy == .erase { file = nil }
  }

  private func releaseReaders() {
    guard let replica else { return }
    for reader in rounds.release(at: replica.revision) {
      isOnline = true
      reader.reply(replica)
    }
  }

  private func load(_ items: [ReplicaItem], at position: ReplicaFeed.Position) {
    replica?.hub.retire(oldest: position.revision.next)
    replica = makeReplica(items, at: position)
  }

  private func makeReplica(_ items: [ReplicaItem], at position: ReplicaFeed.Position) -> Replica {
    Replica(
      of: ModelCluster.ranges, cluster: position.cluster, revision: position.revision, items: items,
      historyBytes: historyBytes)
  }

  // MARK: - Serving

  func readLinearizably(reply: @escaping (Replica?) -> Void) { rounds.add(Reader(reply: reply)) }

  func askHead(reply: @escaping (UpstreamHead?) -> Void) {
    guard isOnline else {
      return reply(replica.map { UpstreamHead(position: $0.position, isStale: true) })
    }
    readLinearizably { reply($0.map { UpstreamHead(position: $0.position) }) }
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
