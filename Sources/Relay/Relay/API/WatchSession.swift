import EtcdAPI
import EtcdProtos
import GRPCServer
import RelayCore
import Store
import SwiftProtobuf
import Synchronization

/// A client's watch stream at a relay. Watches within the replica are served from it, and others are forwarded.
final class WatchSession: Sendable {
  private struct State {
    var ending: GRPCStatus?
    /// The reason for each cancellation that is not sent yet.
    var reasons: [WatchID: String] = [:]
    var nextID: WatchID = 0
    var forwarded: ForwardedWatches?
  }

  let call: GRPCCall
  let credential: Credential
  let replica: Replica
  let stream: WatchStream
  let relay: RelayParts
  private let state: Mutex<State> = Mutex(State())

  init(of call: GRPCCall, credential: Credential, on replica: Replica, relay: RelayParts) {
    self.call = call
    self.credential = credential
    self.replica = replica
    self.relay = relay
    stream = replica.hub.openStream()
  }

  /// The status of the call once its stream has closed. With the default, clients reconnect.
  var ending: GRPCStatus { state.withLock { $0.ending } ?? .serverStopped }

  var forwarded: ForwardedWatches? { state.withLock { $0.forwarded } }

  func end(with status: GRPCStatus) {
    state.withLock { $0.ending = $0.ending ?? status }
    stream.close()
  }

  func cancel(_ id: WatchID, origin: WatchOrigin, because status: GRPCStatus) {
    state.withLock { $0.reasons[id] = status.cancelReason(for: call) }
    stream.cancel(id, number: origin.number)
  }

  func takeReason(of id: WatchID) -> String? {
    state.withLock { $0.reasons.removeValue(forKey: id) }
  }

  /// Cancels the watches that the caller may no longer read. If that is unknown, their next event decides.
  func review() async {
    guard let permit: Permit = try? await relay.authority.permit(for: credential) else { return }
    for (id, origin) in stream.origins {
      do {
        _ = try permit.check(watchOf: origin.request.range)
      } catch {
        cancel(id, origin: origin, because: error)
      }
    }
  }

  /// Carries out the client's requests. If the client ends its side of the stream, its watches continue.
  func take(_ requests: AsyncStream<[UInt8]>) async {
    await withDiscardingTaskGroup { group in
      do {
        for await bytes in requests {
          guard stream.waiting < WatchLimits.pendingDeliveries else {
            throw GRPCStatus.tooManyPending
          }
          try await take(try decode(bytes), group: &group)
        }
      } catch {
        end(with: GRPCStatus(error))
      }
    }
  }

  private func take(_ request: Etcdserverpb_WatchRequest, group: inout DiscardingTaskGroup)
    async throws
  {
    switch request.requestUnion {
    case .createRequest(let create): try await self.create(create, group: &group)
    case .cancelRequest(let cancel):
      if try forwarded?.cancel(cancel.watchID) != true { stream.cancel(cancel.watchID) }
    case .progressRequest:
      // The answer must not be older than a write that the client has made through this relay.
      _ = try await relay.keeper.caughtUp()
      if try forwarded?.requestProgress() != true { stream.requestProgress() }
    case nil: break
    }
  }

  private func create(_ request: Etcdserverpb_WatchCreateRequest, group: inout DiscardingTaskGroup)
    async throws
  {
    var wanted: WatchRequest = WatchRequest(request)
    guard !wanted.range.isEmpty else { return stream.refuse(WatchRequest.emptyRange) }
    let isLocal: Bool = replica.covers(wanted.range)
    do throws(GRPCStatus) {
      if isLocal {
        _ = try await relay.authority.check(.range(RangeQuery(wanted.range)), of: credential)
        _ = try await relay.keeper.caughtUp()
      } else {
        try await relay.authority.permit(for: credential).checkCaller()
        try relay.checkRoute(of: call, coverage: relay.coverage(ofUnanswered: [wanted.range]))
      }
    } catch {
      // Clients give up a refused watch, but they reconnect a stream.
      guard error.code != .unavailable, error.code != .resourceExhausted else { throw error }
      return stream.refuse(error.cancelReason(for: call))
    }
    guard let id: WatchID = freeID(wanted: request.watchID) else {
      return stream.refuse(WatchRequest.duplicateID)
    }
    guard !isLocal else {
      if let start: Revision = wanted.start {
        wanted.start = await relay.gaps.equivalent(of: start, in: wanted.range, on: replica)
      }
      // This fails only if the stream is ending.
      _ = stream.add(wanted, id: id)
      return
    }
    let watches: ForwardedWatches = forwarded ?? ForwardedWatches(to: stream, keeper: relay.keeper)
    if state.withLock({ exchange(&$0.forwarded, with: watches) }) == nil {
      group.addTask { self.end(with: await watches.run(self.call, through: self.relay.forwarder)) }
    }
    try await watches.create(request, id: id)
  }

  /// Returns the wanted id, or for 0 the next free one; nil if the wanted id is taken.
  private func freeID(wanted: WatchID) -> WatchID? {
    func isTaken(_ id: WatchID) -> Bool { stream.hasWatch(id) || forwarded?.contains(id) == true }
    guard wanted == 0 else { return isTaken(wanted) ? nil : wanted }
    while true {
      let id: WatchID = state.withLock { state in
        defer { state.nextID += 1 }
        return state.nextID
      }
      if !isTaken(id) { return id }
    }
  }
}

extension Permit {
  /// Checks an existing watch. etcd checks a watch only when it is created, and so does a relay in front of it.
  func check(watchOf range: KeyRange) throws(GRPCStatus) -> Sight {
    try checkCaller()
    if case .everything = rights { return .all }
    return needsProbes ? .all : try check(.range(RangeQuery(range)))
  }
}
