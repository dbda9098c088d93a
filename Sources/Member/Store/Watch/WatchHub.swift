import Synchronization

/// The hub's newest change. Streams that have no watch on it are passed over, and ask for it when they need to
/// know the revision.
///
/// Changes are published one at a time. So all earlier ones have reached the streams that want them.
struct Publication: Sendable {
  enum Change: Sendable {
    case revisions(RevisionRun)
    /// A snapshot at a revision has replaced the store.
    case snapshot(Revision)
  }

  /// A number that grows with each change, so that a stream takes none twice.
  var number: UInt64 = 0
  /// The revision up to which every stream has the events that it wants.
  var settled: Revision
  /// The change after `settled`; nil once it has reached its streams.
  var change: Change?

  /// The revision after the change.
  var revision: Revision {
    switch change {
    case nil: settled
    case .revisions(let run): run.batches.last?.revision ?? settled
    case .snapshot(let revision): revision
    }
  }
}

/// A hub that publishes applied changes to the watch streams of a member or a relay.
///
/// A stream may call the hub under its own lock. The hub never calls a stream under the hub's lock.
package final class WatchHub: Sendable {
  private struct State {
    var publication: Publication
    var streams: DenseSet<WatchStream> = DenseSet()
    var subscriptions: Subscriptions<WatchStream> = Subscriptions()
    /// The streams that get every change, because they owe their client a progress notification.
    var followers: DenseSet<WatchStream> = DenseSet()
    var nextStream: UInt64 = 0
    var allowsStreams = true
    /// The version of the permissions at the last search for locked users.
    var authVersion: AuthVersion = .initial
  }

  private let store: any WatchedStore
  private let state: Mutex<State>

  package init(store: any WatchedStore) {
    self.store = store
    self.state = Mutex(State(publication: Publication(settled: store.revision)))
  }

  package var current: Revision { publication.revision }

  package var streams: Int { state.withLock { $0.streams.elements.count } }

  /// The number of watches on all streams.
  package var watches: Int { state.withLock { $0.subscriptions.watches } }

  /// Returns a measure of the work to publish a change of the key: the watches and streams that would get it.
  package func recipients(of key: Key) -> Int {
    state.withLock { $0.subscriptions.watches(wanting: key) + $0.followers.elements.count }
  }

  /// Opens a stream, which the caller must close.
  ///
  /// - Parameter caller: the client whose lockout closes the stream.
  package func openStream(for caller: Caller = .cluster) -> WatchStream {
    let (stream, isAllowed) = state.withLock { state in
      state.nextStream += 1
      let stream = WatchStream(
        id: state.nextStream, caller: caller, hub: self, store: store, after: state.publication)
      state.streams.insert(stream)
      return (stream, state.allowsStreams)
    }
    if !isAllowed { stream.close() }
    return stream
  }

  /// Closes all streams if `areAllowed` is false. New streams are then closed at once, until
  /// streams are allowed again.
  package func allowStreams(_ areAllowed: Bool) {
    let open = state.withLock { state in
      state.allowsStreams = areAllowed
      return areAllowed ? [] : state.streams.elements
    }
    for stream in open { stream.close() }
  }

  /// Cancels all watches as compacted and ends their streams, because the store's history ends here.
  ///
  /// - Parameter oldest: the first revision that can be watched in the history that follows.
  package func retire(oldest: Revision) {
    let open: [WatchStream] = state.withLock { state in
      state.allowsStreams = false
      return state.streams.elements
    }
    for stream in open { stream.retire(oldest: oldest) }
  }

  /// Sends the events of applied commands to the streams that want them, in the order of revisions.
  ///
  /// - Precondition: no other call of this method or of `resynchronize` is running.
  package func publish(_ applied: [AppliedCommand]) {
    closeLockedStreams()
    let batches = applied.compactMap {
      $0.events.isEmpty ? nil : EventBatch(revision: $0.outcome.revision, events: $0.events)
    }
    publish(batches: batches)
  }

  /// Sends revisions to the streams that want them. A batch without events only advances the revision.
  func publish(batches: [EventBatch]) {
    guard !batches.isEmpty else { return }
    publish { state in
      let (ranges, streams) = state.subscriptions.touched(by: batches)
      return (
        .revisions(RevisionRun(batches, touching: ranges)), streams + state.followers.elements
      )
    }
  }

  /// Makes all watches read on from the store, because a snapshot has replaced it.
  package func resynchronize() {
    closeLockedStreams()
    let current = store.revision
    publish { (.snapshot(current), $0.streams.elements) }
  }

  private func publish(_ prepare: (State) -> (Publication.Change, [WatchStream])) {
    // The change and its streams are taken under one lock. So each watch either gets the change,
    // or is added later and knows that it was published before.
    let (publication, streams) = state.withLock { state in
      precondition(state.publication.change == nil, "changes are published one at a time")
      let (change, streams) = prepare(state)
      state.publication.number += 1
      state.publication.change = change
      return (state.publication, streams)
    }
    for stream in streams { stream.receive(publication) }
    state.withLock {
      $0.publication = Publication(number: publication.number, settled: publication.revision)
    }
  }

  /// Closes the streams of locked users, if the permissions have changed.
  private func closeLockedStreams() {
    let auth: AuthState = store.auth
    let streams: [WatchStream] = state.withLock { state in
      defer { state.authVersion = auth.version }
      return state.authVersion == auth.version ? [] : state.streams.elements
    }
    for stream in streams where auth.bars(stream.caller) { stream.close() }
  }

  // MARK: - Calls of streams

  var publication: Publication { state.withLock { $0.publication } }

  /// Counts a watch, and returns the last publication that does not know of it.
  func subscribe(_ stream: WatchStream, to range: KeyRange) -> Publication {
    state.withLock { state in
      state.subscriptions.add(range, of: stream)
      return state.publication
    }
  }

  func unsubscribe(_ stream: WatchStream, from ranges: [KeyRange]) {
    state.withLock { state in
      for range in ranges { state.subscriptions.remove(range, of: stream.id) }
    }
  }

  /// Sends the stream all changes after the returned publication.
  func addFollower(_ stream: WatchStream) -> Publication {
    state.withLock { state in
      state.followers.insert(stream)
      return state.publication
    }
  }

  func removeFollower(_ stream: WatchStream) { state.withLock { $0.followers.remove(stream.id) } }

  func close(_ stream: WatchStream) { state.withLock { $0.streams.remove(stream.id) } }
}
