import Synchronization

/// A hub that publishes applied changes to the watch streams of this member.
package final class WatchHub: Sendable {
  private struct State {
    var current: Revision
    /// The open streams, in the order of their opening, and so ascending by id.
    var streams: [WatchStream] = []
    var nextStream: UInt64 = 0
    var allowsStreams = true
    /// The version of the permissions at the last search for locked users.
    var authVersion: AuthVersion = .initial
  }

  private let store: KeyValueStore
  private let state: Mutex<State>
  private let count = Atomic(0)

  package init(store: KeyValueStore) {
    self.store = store
    self.state = Mutex(State(current: store.current.revision))
  }

  package var current: Revision { state.withLock { $0.current } }

  package var streams: Int { state.withLock { $0.streams.count } }

  /// The number of watches on all streams.
  package var watches: Int { count.load(ordering: .relaxed) }

  fileprivate func counted(_ difference: Int) {
    if difference != 0 { count.add(difference, ordering: .relaxed) }
  }

  /// Opens a stream, which the caller must close.
  ///
  /// - Parameter caller: the client whose lockout closes the stream.
  package func openStream(for caller: Caller = .cluster) -> WatchStream {
    let (stream, isAllowed) = state.withLock { state in
      state.nextStream += 1
      let stream = WatchStream(
        id: state.nextStream, caller: caller, hub: self, store: store, published: state.current)
      state.streams.append(stream)
      return (stream, state.allowsStreams)
    }
    if !isAllowed { stream.close() }
    return stream
  }

  func close(_ stream: UInt64) {
    state.withLock { $0.streams.removeAll { $0.id == stream } }
  }

  /// Closes all streams if `areAllowed` is false. New streams are then closed at once, until
  /// streams are allowed again.
  package func allowStreams(_ areAllowed: Bool) {
    let open = state.withLock { state in
      state.allowsStreams = areAllowed
      return areAllowed ? [] : state.streams
    }
    for stream in open { stream.close() }
  }

  /// Sends the events of applied commands to all streams, in the order of revisions.
  package func publish(_ applied: [AppliedCommand]) {
    closeLockedStreams()
    let batches = applied.compactMap {
      $0.events.isEmpty ? nil : EventBatch(revision: $0.outcome.revision, events: $0.events)
    }
    guard let last = batches.last else { return }
    // The revision and the list of streams are taken under one lock. So each stream either gets
    // the batches, or was opened later and knows that they were published before.
    let streams = state.withLock { state in
      state.current = last.revision
      return state.streams
    }
    let run = RevisionRun(batches, forStreams: streams.count)
    for stream in streams { stream.publish(run) }
  }

  /// Closes the streams of locked users, if the permissions have changed.
  private func closeLockedStreams() {
    let auth: AuthState = store.auth
    let streams: [WatchStream] = state.withLock { state in
      defer { state.authVersion = auth.version }
      return state.authVersion == auth.version ? [] : state.streams
    }
    for stream in streams where auth.bars(stream.caller) { stream.close() }
  }

  /// Makes all watches read on from the store, because a snapshot has replaced it.
  package func resynchronize() {
    closeLockedStreams()
    let current = store.current.revision
    let streams = state.withLock { state in
      state.current = current
      return state.streams
    }
    for stream in streams { stream.fallBehind(at: current) }
  }
}

/// A client's stream of watches, with the deliveries that wait for the client.
package final class WatchStream: Sendable {
  private struct State {
    var table: WatchTable
    var waiter: CheckedContinuation<Void, Never>?
    var isClosed = false

    /// The number of watches that still get events.
    var watches: Int { isClosed ? 0 : table.count }
  }

  fileprivate let id: UInt64
  fileprivate let caller: Caller
  private let hub: WatchHub
  private let store: KeyValueStore
  private let state: Mutex<State>

  init(id: UInt64, caller: Caller, hub: WatchHub, store: KeyValueStore, published: Revision) {
    self.id = id
    self.caller = caller
    self.hub = hub
    self.store = store
    self.state = Mutex(State(table: WatchTable(published: published)))
  }

  /// Adds a watch and returns its id; nil if the wanted id is taken.
  package func add(_ request: WatchRequest, id: WatchID?) -> WatchID? {
    let applied = store.current.revision
    let added = change { state in
      // A watch for the next change begins after everything that the client could have read by now,
      // even if this stream has not published all of it yet.
      let current = max(state.table.published, applied)
      return state.table.add(request, id: id, current: current)
    }
    wake()
    return added
  }

  /// Runs `body`, which may add or remove watches, and corrects the hub's count of watches.
  private func change<Result: Sendable>(_ body: (inout sending State) -> Result) -> Result {
    let (result, difference) = state.withLock { state in
      let before = state.watches
      let result = body(&state)
      return (result, state.watches - before)
    }
    hub.counted(difference)
    return result
  }

  /// The number of deliveries that wait for `next`.
  package var waiting: Int { state.withLock { $0.table.waiting } }

  /// The number of watches on the stream.
  package var watches: Int { state.withLock { $0.watches } }

  /// Ends a watch, unless a newer one has taken over its id.
  package func cancel(_ id: WatchID, number: UInt64) {
    change { $0.table.remove(id, number: number) }
    wake()
  }

  package func cancel(_ id: WatchID) {
    change { $0.table.remove(id) }
    wake()
  }

  /// Tells the client why a watch was refused.
  package func refuse(_ reason: String) {
    state.withLock { $0.table.refuse(reason) }
    wake()
  }

  package func requestProgress() {
    state.withLock { $0.table.requestProgress() }
    wake()
  }

  /// Tells each watch that it has missed nothing, if it wants progress, is in step, and had no
  /// event since the last call.
  package func tellProgress() {
    state.withLock { $0.table.tellProgress() }
    wake()
  }

  func publish(_ run: RevisionRun) {
    state.withLock { state in
      state.table.publish(run)
      // Most changes concern few streams, and waking a task costs far more than this look.
      return state.table.hasWork ? state.waiter.take() : nil
    }?.resume()
  }

  func fallBehind(at current: Revision) {
    state.withLock { $0.table.fallBehind(at: current) }
    wake()
  }

  package func close() {
    hub.close(id)
    change { $0.isClosed = true }
    wake()
  }

  /// Waits for the next deliveries and returns them; returns nil once the stream is closed.
  ///
  /// - Throws: SQLite's error if the store can't be read.
  package func next() async throws -> [WatchDelivery]? {
    while true {
      let next = state.withLock { $0.isClosed ? nil : $0.table.takeNext() }
      switch next {
      case nil: return nil
      case .deliver(let deliveries): return deliveries
      case .read(let id, let origin, let start): try catchUp(id, origin, from: start)
      case .idle: await wait()
      }
    }
  }

  private func catchUp(_ id: WatchID, _ origin: WatchOrigin, from start: Revision) throws {
    let (request, number) = (origin.request, origin.number)
    do {
      let history = try store.events(
        in: request.range, from: start, withPrevious: request.wantsPrevious,
        maximumBytes: WatchLimits.catchUpBytes)
      state.withLock { $0.table.caughtUp(id, number: number, with: history) }
    } catch StoreError.compacted(let oldest) {
      change { $0.table.compacted(id, number: number, oldest: oldest) }
    }
  }

  private func wait() async {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let mustWait = state.withLock { state in
          let isIdle = !state.isClosed && !state.table.hasWork && !Task.isCancelled
          if isIdle { state.waiter = continuation }
          return isIdle
        }
        if !mustWait { continuation.resume() }
      }
    } onCancel: {
      close()
    }
  }

  private func wake() {
    state.withLock { state in
      defer { state.waiter = nil }
      return state.waiter
    }?.resume()
  }
}
