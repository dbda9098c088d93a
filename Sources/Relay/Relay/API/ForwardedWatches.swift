import EtcdAPI
import EtcdProtos
import GRPCServer
import Store
import SwiftProtobuf
import Synchronization

/// The watches of a stream that lie outside the replica. They share an upstream stream with the caller's token.
final class ForwardedWatches: Sendable {
  private struct State {
    /// The client's id of each watch, by its id upstream.
    var ids: [WatchID: WatchID] = [:]
    var upstreamIDs: [WatchID: WatchID] = [:]
    /// The watch whose creation is not confirmed yet.
    var creating: (id: WatchID, done: AsyncStream<Void>.Continuation)?
    /// The upstream's last progress notification, unless an event has followed it.
    var progress: Revision?
    var hasEnded: Bool = false
  }

  private let stream: WatchStream
  private let keeper: ReplicaKeeper
  private let state: Mutex<State> = Mutex(State())
  private let requests = AsyncStream.makeStream(
    of: [UInt8].self, bufferingPolicy: .bufferingOldest(WatchLimits.pendingDeliveries))

  init(to stream: WatchStream, keeper: ReplicaKeeper) {
    self.stream = stream
    self.keeper = keeper
  }

  func contains(_ id: WatchID) -> Bool { state.withLock { $0.upstreamIDs[id] != nil } }

  /// Runs the upstream stream, and returns the status with which the client's stream must end.
  func run(_ call: GRPCCall, through forwarder: Forwarder) async -> GRPCStatus {
    defer {
      state.withLock { state in
        state.hasEnded = true
        state.creating?.done.finish()
      }
    }
    do {
      try await forwarder.forward(call, requests: requests.stream) {
        try await self.receive(try decode($0))
      }
      return .serverStopped
    } catch {
      return error
    }
  }

  /// Returns once the upstream has answered. Clients match these answers with their requests by the order.
  func create(_ request: Etcdserverpb_WatchCreateRequest, id: WatchID) async throws {
    let (answered, done) = AsyncStream.makeStream(
      of: Void.self, bufferingPolicy: .bufferingNewest(1))
    state.withLock { state in
      state.creating = (id, done)
      if state.hasEnded { done.finish() }
    }
    try send { message in
      message.createRequest = request
      message.createRequest.watchID = 0
    }
    for await _ in answered {}
  }

  /// Returns false if the watch is not forwarded.
  func cancel(_ id: WatchID) throws -> Bool {
    guard let upstreamID: WatchID = state.withLock({ $0.upstreamIDs[id] }) else { return false }
    try send { $0.cancelRequest.watchID = upstreamID }
    return true
  }

  /// Returns false if no watch is forwarded.
  func requestProgress() throws -> Bool {
    guard state.withLock({ !$0.ids.isEmpty }) else { return false }
    try send { $0.progressRequest = Etcdserverpb_WatchProgressRequest() }
    return true
  }

  /// Returns true if a progress notification of the replica also holds for the forwarded watches. Otherwise the
  /// request stays unanswered, as it may with etcd.
  func confirms(_ revision: Revision) -> Bool {
    state.withLock { $0.ids.isEmpty || $0.progress == revision }
  }

  private func send(_ fill: (inout Etcdserverpb_WatchRequest) -> Void) throws {
    var message: Etcdserverpb_WatchRequest = Etcdserverpb_WatchRequest()
    fill(&message)
    if case .dropped = requests.continuation.yield(try message.serializedBytes()) {
      throw GRPCStatus.tooManyPending
    }
  }

  private func receive(_ message: Etcdserverpb_WatchResponse) async throws {
    if message.watchID == -1, !message.created, !message.canceled, stream.watches > 0 {
      // If this fails, the replica's revision differs, and the notification is dropped.
      _ = try? await keeper.confirmed()
      state.withLock { $0.progress = Revision(message.header.revision) }
      return stream.requestProgress()
    }
    var response: Etcdserverpb_WatchResponse = message
    let created: AsyncStream<Void>.Continuation? = state.withLock { state in
      let creating = message.created ? state.creating.take() : nil
      if let creating, !message.canceled {
        state.ids[message.watchID] = creating.id
        state.upstreamIDs[creating.id] = message.watchID
      }
      if !message.events.isEmpty { state.progress = nil }
      response.watchID = state.ids[message.watchID] ?? -1
      if message.canceled, let id: WatchID = state.ids.removeValue(forKey: message.watchID) {
        state.upstreamIDs[id] = nil
      }
      return creating?.done
    }
    // etcd confirms the cancellation of a watch that it has already cancelled as compacted.
    guard response.watchID != -1 || message.watchID == -1 || message.created else { return }
    stream.forward(try response.serializedBytes())
    created?.finish()
    // The upstream's flow control holds further events back while the client is slow.
    while stream.waitingBytes > WatchLimits.pendingBytes {
      try await Task.sleep(for: RelayLimits.tick)
    }
  }
}
