/// The watches of a stream, and the deliveries that wait for its client.
///
/// A watch is either in step or behind. A watch in step gets each revision when it is published. A
/// watch that is behind reads the missing revisions from the store. No event is ever skipped.
///
/// - Complexity: publishing takes O(*m* log *m*) if *m* watches want an event, plus the smaller of the numbers of
///   watched and of touched ranges.
struct WatchTable: Sendable {
  private struct Watch: Sendable {
    var request: WatchRequest
    var number: UInt64
    /// The first revision that the watch may still get, so that none is delivered twice. A watch
    /// that is behind reads on from here.
    var next: Revision
    var isInStep: Bool
    /// True if the watch got events since the last `tellProgress`.
    var wasTold = false

    /// Returns true if the watch starts after the revision that follows `revision`. A client resumes
    /// after the last progress notification, so one for `revision` would move it backwards.
    func isAhead(of revision: Revision) -> Bool {
      request.start.map { $0 > revision.next } ?? false
    }
  }

  /// The last revision that was published to this stream.
  private(set) var published: Revision
  /// The newest revision that any watch was told of. It may be ahead of `published`, because a
  /// watch that is behind reads the store.
  private var told = Revision(0)
  private var watches: [WatchID: Watch] = [:]
  var count: Int { watches.count }
  /// The ids of the watches on each range.
  private var byRange: [KeyRange: Set<WatchID>] = [:]
  /// The range of each watch that has ended since the last `takeEnded`.
  private var ended: [KeyRange] = []
  /// The ids of the watches that are behind, ascending.
  private var behind: [WatchID] = []
  private var pending: [WatchDelivery] = []
  private(set) var pendingBytes = 0
  private(set) var wantsProgress = false
  private var nextID: WatchID = 0
  private var added: UInt64 = 0
  /// The watch that was the last to read from the store. The next one to read is the one with the
  /// next higher id.
  private var lastRead: WatchID = 0

  init(published: Revision) { self.published = published }

  /// Adds a watch and returns its id; nil if `wanted` is taken. If `wanted` is nil, the watch gets
  /// the next free id, counted from 0.
  ///
  /// - Parameter current: the newest revision that the client could have read by now.
  mutating func add(
    _ request: WatchRequest, id wanted: WatchID?, current: Revision
  ) -> WatchID? {
    let start = request.start ?? current.next
    if let wanted, watches[wanted] != nil { return nil }
    while wanted == nil, watches[nextID] != nil { nextID += 1 }
    let id = wanted ?? nextID
    if wanted == nil { nextID += 1 }
    added += 1
    watches[id] = Watch(request: request, number: added, next: start, isInStep: false)
    byRange[request.range, default: []].insert(id)
    behind.insert(id, at: behind.partitioningIndex { $0 >= id })
    if start > published { bringInStep(id) }
    told = max(told, current)
    pending.append(.created(id, at: current))
    return id
  }

  var waiting: Int { pending.count }

  /// The waiting delivery, if there is exactly one.
  var loneDelivery: WatchDelivery? { pending.count == 1 ? pending[0] : nil }

  /// Removes the oldest delivery, which was sent without `takeNext`.
  ///
  /// - Parameter bytes: the size of its events.
  mutating func removeFirstDelivery(bytes: Int) {
    pending.removeFirst()
    pendingBytes -= bytes
  }

  /// True if `takeNext` would not return `idle`.
  var hasWork: Bool { isProgressDue || !pending.isEmpty || !behind.isEmpty }

  /// True if the client has asked for progress and can be told. The answer must not name a revision
  /// before one that was already delivered, so it waits until `published` has reached `told`.
  /// It also waits for watches that start later, as after a failover to a lagging member.
  private var isProgressDue: Bool {
    wantsProgress && behind.isEmpty && published >= told
      && !watches.values.contains { $0.isAhead(of: published) }
  }

  /// Ends a watch; ignores an unknown id.
  mutating func remove(_ id: WatchID) {
    if forget(id) { pending.append(.cancelled(id)) }
  }

  /// Ends a watch, unless a newer one has taken over its id.
  mutating func remove(_ id: WatchID, number: UInt64) {
    if watches[id]?.number == number { remove(id) }
  }

  private mutating func forget(_ id: WatchID) -> Bool {
    guard let watch = watches.removeValue(forKey: id) else { return false }
    let range: KeyRange = watch.request.range
    byRange[range]?.remove(id)
    if byRange[range]?.isEmpty == true { byRange[range] = nil }
    ended.append(range)
    if !watch.isInStep { removeFromBehind(id) }
    return true
  }

  var origins: [(id: WatchID, origin: WatchOrigin)] {
    watches.sorted { $0.key < $1.key }.map {
      ($0.key, WatchOrigin(request: $0.value.request, number: $0.value.number))
    }
  }

  func contains(_ id: WatchID) -> Bool { watches[id] != nil }

  mutating func forward(_ response: [UInt8]) {
    pending.append(.forwarded(response))
    pendingBytes += response.count
  }

  mutating func compactAll(oldest: Revision) {
    wantsProgress = false
    for (id, origin) in origins { compacted(id, number: origin.number, oldest: oldest) }
  }

  /// Ends all watches without telling the client.
  mutating func removeAll() {
    behind = []
    wantsProgress = false
    for id in watches.keys.sorted() { _ = forget(id) }
  }

  /// Returns the range of each watch that has ended since the last call.
  mutating func takeEnded() -> [KeyRange] { exchange(&ended, with: []) }

  private mutating func removeFromBehind(_ id: WatchID) {
    let place = behind.partitioningIndex { $0 >= id }
    if place < behind.count, behind[place] == id { behind.remove(at: place) }
  }

  private mutating func bringInStep(_ id: WatchID) {
    removeFromBehind(id)
    watches[id]?.isInStep = true
  }

  /// Notes that the revisions up to `revision` had no events for this stream.
  mutating func skip(to revision: Revision) { published = revision }

  mutating func publish(_ run: RevisionRun) {
    guard let first: Revision = run.batches.first?.revision,
      let last: Revision = run.batches.last?.revision
    else { return }
    published = last
    // Most streams have a single watch, for which the lookup by range would be most of the work.
    if watches.count == 1, run.touched.count == 1, let (id, watch) = watches.first {
      if watch.request.range == run.touched.first {
        publish(run, from: first, to: id, watch: watch)
      }
      return
    }
    for id in ids(on: run.touched) {
      if let watch: Watch = watches[id] { publish(run, from: first, to: id, watch: watch) }
    }
  }

  private mutating func publish(
    _ run: RevisionRun, from first: Revision, to id: WatchID, watch: Watch
  ) {
    guard watch.isInStep else { return }
    // A full stream selects nothing, since the run would keep each selection in memory.
    guard pendingBytes <= WatchLimits.pendingBytes else { return leaveBehind(id, from: first) }
    for history in run.histories(for: watch.request) where history.through >= watch.next {
      guard pendingBytes <= WatchLimits.pendingBytes else {
        return leaveBehind(id, from: history.through)
      }
      push(id, watch, history)
    }
  }

  /// Returns the ids of the watches on the ranges, ascending.
  private func ids(on ranges: Set<KeyRange>) -> [WatchID] {
    var ids: [WatchID] = []
    if byRange.count <= ranges.count {
      for (range, own) in byRange where ranges.contains(range) { ids += own }
    } else {
      for range in ranges { ids += byRange[range] ?? [] }
    }
    if ids.count > 1 { ids.sort() }
    return ids
  }

  /// Makes a watch that was in step read `revision` and all later ones from the store.
  private mutating func leaveBehind(_ id: WatchID, from revision: Revision) {
    guard let watch = watches[id] else { return }
    watches[id]?.isInStep = false
    watches[id]?.next = max(watch.next, revision)
    behind.insert(id, at: behind.partitioningIndex { $0 >= id })
  }

  /// Makes each watch read on from the store where it is, because a snapshot at `revision` has
  /// replaced the state.
  mutating func fallBehind(at revision: Revision) {
    let next = published.next
    for id in watches.keys.sorted() where watches[id]?.isInStep == true {
      leaveBehind(id, from: next)
    }
    published = revision
  }

  /// Queues the reason why a watch was refused behind earlier answers, so that the client gets them
  /// in the order of its requests.
  mutating func refuse(_ reason: String) { pending.append(.refused(reason)) }

  mutating func requestProgress() { wantsProgress = true }

  /// Tells each watch that it has missed nothing, if it wants progress, is in step, and had no
  /// event since the last call.
  mutating func tellProgress() {
    // While deliveries wait, no progress is told: the client will hear from the stream anyway.
    let isIdle = pending.isEmpty
    for id in watches.keys.sorted() where watches[id]?.request.wantsProgress == true {
      guard let watch = watches[id], watch.isInStep, !watch.isAhead(of: published) else { continue }
      if !watch.wasTold, isIdle { pending.append(.upToDate(id, published)) }
      watches[id]?.wasTold = false
    }
  }

  /// The next step of a stream: to send deliveries, or to read from the store for a watch.
  enum Next {
    case deliver([WatchDelivery])
    case read(WatchID, WatchOrigin, from: Revision)
    case idle
  }

  mutating func takeNext() -> Next {
    if pending.isEmpty, !behind.isEmpty {
      let place = behind.partitioningIndex { $0 > lastRead }
      lastRead = behind[place < behind.count ? place : 0]
      if let watch = watches[lastRead] {
        let origin = WatchOrigin(request: watch.request, number: watch.number)
        return .read(lastRead, origin, from: watch.next)
      }
    }
    if isProgressDue {
      wantsProgress = false
      pending.append(.progress(published))
    }
    guard !pending.isEmpty else { return .idle }
    defer {
      pending = []
      pendingBytes = 0
    }
    return .deliver(pending)
  }

  /// Queues the events that were read from the store for a watch that is behind. If a newer watch
  /// has taken over the id, the events are ignored.
  mutating func caughtUp(_ id: WatchID, number: UInt64, with history: EventHistory) {
    guard let watch = watches[id], watch.number == number, !watch.isInStep else { return }
    let next = max(watch.next, history.next)
    var missed = EventHistory(batches: [], next: next)
    for batch in history.batches where batch.revision >= watch.next {
      let events = watch.request.select(batch.events)
      if !events.isEmpty {
        missed.batches.append(EventBatch(revision: batch.revision, events: events))
      }
    }
    for part in missed.split() { push(id, watch, part) }
    watches[id]?.next = next
    if next > published { bringInStep(id) }
  }

  mutating func compacted(_ id: WatchID, number: UInt64, oldest: Revision) {
    if watches[id]?.number == number, forget(id) { pending.append(.compacted(id, oldest: oldest)) }
  }

  private mutating func push(_ id: WatchID, _ watch: Watch, _ history: EventHistory) {
    if !watch.wasTold { watches[id]?.wasTold = true }
    told = max(told, history.through)
    let origin = WatchOrigin(request: watch.request, number: watch.number)
    pending.append(.events(id, history, origin))
    pendingBytes += history.byteCount
  }
}

extension EventHistory {
  /// Splits the history into parts that are small enough for one delivery. A revision is never
  /// split.
  fileprivate func split() -> [EventHistory] {
    var parts: [EventHistory] = []
    var start = 0
    var bytes = 0
    for (index, batch) in batches.enumerated() {
      let size = batch.byteCount
      let isFull =
        index - start == WatchLimits.togetherRevisions || bytes + size > WatchLimits.togetherBytes
      if index > start, isFull {
        parts.append(EventHistory(batches: Array(batches[start..<index]), next: batch.revision))
        (start, bytes) = (index, 0)
      }
      bytes += size
    }
    if start < batches.count {
      parts.append(EventHistory(batches: Array(batches[start...]), next: next))
    }
    return parts
  }
}
