import Synchronization

/// A client's stream of watches, with the deliveries that wait for the client.
package final class WatchStream: Identifiable, Sendable {
  /// A function that runs a blocking read of the store.
  package typealias Reader = (@escaping @Sendable () throws -> Void) async throws -> Void

  /// The task that is suspended in `next`. The thread that takes it out of the state must resume it or put it
  /// back, and until then is the only one to take deliveries.
  private final class Waiter: Sendable {
    let stream: WatchStream
    let continuation: CheckedContinuation<Void, Never>
    let shortcut: WatchShortcut?

    init(
      stream: WatchStream, continuation: CheckedContinuation<Void, Never>, shortcut: WatchShortcut?
    ) {
      self.stream = stream
      self.continuation = continuation
      self.shortcut = shortcut
    }
  }

  private struct State {
    var table: WatchTable
    /// The number of the last publication that the table has taken.
    var publication: UInt64
    var waiter: Waiter?
    var isFollower: Bool = false
    var isClosed = false
    /// True if the stream closes once the waiting deliveries are taken.
    var isRetired: Bool = false

    var isIdle: Bool { !isClosed && !isRetired && !table.hasWork }

    mutating func take(_ newest: Publication) {
      guard newest.number > publication else { return }
      publication = newest.number
      table.skip(to: newest.settled)
      switch newest.change {
      case nil: break
      case .revisions(let run): table.publish(run)
      case .snapshot(let revision): table.fallBehind(at: revision)
      }
    }
  }

  package let id: UInt64
  let caller: Caller
  private let hub: WatchHub
  private let store: any WatchedStore
  private let state: Mutex<State>

  init(id: UInt64, caller: Caller, hub: WatchHub, store: any WatchedStore, after last: Publication)
  {
    self.id = id
    self.caller = caller
    self.hub = hub
    self.store = store
    self.state = Mutex(State(table: WatchTable(published: last.revision), publication: last.number))
  }

  /// Adds a watch and returns its id; nil if the wanted id is taken, or if the stream is closed.
  package func add(_ request: WatchRequest, id: WatchID?) -> WatchID? {
    let applied = store.revision
    let added: WatchID? = change { state in
      guard !state.isClosed, !state.isRetired else { return nil }
      state.take(hub.subscribe(self, to: request.range))
      // A watch for the next change begins after everything that the client could have read by now,
      // even if this stream has not published all of it yet.
      let current = max(state.table.published, applied)
      let added: WatchID? = state.table.add(request, id: id, current: current)
      if added == nil { hub.unsubscribe(self, from: [request.range]) }
      return added
    }
    wake()
    return added
  }

  /// Runs `body`, and tells the hub which changes the stream no longer needs.
  private func change<Result: Sendable>(_ body: (inout sending State) -> Result) -> Result {
    state.withLock { state in
      let result = body(&state)
      let ended: [KeyRange] = state.table.takeEnded()
      if !ended.isEmpty { hub.unsubscribe(self, from: ended) }
      if state.isFollower, !state.table.wantsProgress {
        state.isFollower = false
        hub.removeFollower(self)
      }
      return result
    }
  }

  /// The number of deliveries that wait for `next`.
  package var waiting: Int { state.withLock { $0.table.waiting } }

  /// The number of watches on the stream.
  package var watches: Int { state.withLock { $0.table.count } }

  /// The approximate size of the events that wait for `next`.
  package var waitingBytes: Int { state.withLock { $0.table.pendingBytes } }

  /// The watches on the stream, ascending by id.
  package var origins: [(id: WatchID, origin: WatchOrigin)] { state.withLock { $0.table.origins } }

  package func hasWatch(_ id: WatchID) -> Bool { state.withLock { $0.table.contains(id) } }

  /// Queues an encoded response of another server behind the stream's own.
  package func forward(_ response: [UInt8]) {
    state.withLock { $0.table.forward(response) }
    wake()
  }

  func retire(oldest: Revision) {
    change { state in
      state.isRetired = true
      state.table.compactAll(oldest: oldest)
    }
    wake()
  }

  /// Ends the watches that would miss a revision, and tells their clients to read again from it.
  package func compactWatches(startingAfter revision: Revision) {
    change { state in
      for (id, origin) in state.table.origins where origin.request.start ?? revision > revision.next
      {
        state.table.compacted(id, number: origin.number, oldest: revision)
      }
    }
    wake()
  }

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
    state.withLock { state in
      guard !state.isClosed else { return }
      state.isFollower = true
      state.take(hub.addFollower(self))
      state.table.requestProgress()
    }
    wake()
  }

  /// Tells each watch that it has missed nothing, if it wants progress, is in step, and had no
  /// event since the last call.
  package func tellProgress() {
    state.withLock { state in
      state.take(hub.publication)
      state.table.tellProgress()
    }
    wake()
  }

  func receive(_ publication: Publication) {
    let waiter: Waiter? = state.withLock { state in
      state.take(publication)
      return state.table.hasWork ? state.waiter.take() : nil
    }
    guard let waiter else { return }
    let isScheduled: Bool? = waiter.shortcut?.schedule { waiter.stream.takeShortcut(of: waiter) }
    if isScheduled != true { waiter.continuation.resume() }
  }

  /// Sends a lone change in place of the waiter, and resumes the waiter for anything else.
  private func takeShortcut(of waiter: Waiter) {
    // The lock is not held while sending: a failed write cancels the task, which closes this stream.
    guard
      case .events(let id, let history, let origin)? = state.withLock({
        $0.isClosed ? nil : $0.table.loneDelivery
      }), waiter.shortcut?.send(id, history, origin) == true
    else { return waiter.continuation.resume() }
    let isIdle: Bool = state.withLock { state in
      state.table.removeFirstDelivery(bytes: history.byteCount)
      if state.isIdle { state.waiter = waiter }
      return state.waiter != nil
    }
    if !isIdle { waiter.continuation.resume() }
  }

  package func close() {
    hub.close(self)
    change { state in
      state.isClosed = true
      state.table.removeAll()
    }
    wake()
  }

  /// Waits for the next deliveries and returns them; returns nil once the stream is closed.
  ///
  /// - Parameters:
  ///   - read: runs the reads of watches that are behind. By default they block the caller's thread.
  ///   - shortcut: may send changes while this call waits. The call doesn't return those.
  /// - Throws: SQLite's error if the store can't be read.
  package func next(readingWith read: Reader = { try $0() }, shortcut: WatchShortcut? = nil)
    async throws -> [WatchDelivery]?
  {
    while true {
      let next: WatchTable.Next? = takeNext()
      switch next {
      case nil: return nil
      case .deliver(let deliveries): return deliveries
      case .read(let id, let origin, let start):
        try await read { try self.catchUp(id, origin, from: start) }
      case .idle: await wait(shortcut: shortcut)
      }
    }
  }

  /// Returns the deliveries that are ready, without waiting; nil once the stream is closed.
  package func poll() throws -> [WatchDelivery]? {
    while true {
      switch takeNext() {
      case nil: return nil
      case .deliver(let deliveries): return deliveries
      case .read(let id, let origin, let start): try catchUp(id, origin, from: start)
      case .idle: return []
      }
    }
  }

  private func takeNext() -> WatchTable.Next? {
    change { state in
      let isOver: Bool = state.isClosed || state.isRetired && state.table.waiting == 0
      return isOver ? nil : state.table.takeNext()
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

  private func wait(shortcut: WatchShortcut?) async {
    await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        let waiter: Waiter = Waiter(stream: self, continuation: continuation, shortcut: shortcut)
        let mustWait = state.withLock { state in
          let isIdle: Bool = state.isIdle && !Task.isCancelled
          if isIdle { state.waiter = waiter }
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
    }?.continuation.resume()
  }
}
