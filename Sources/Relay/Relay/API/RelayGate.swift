import ConfigSyncClient
import EtcdAPI
import EtcdProtos
import Foundation
import GRPCServer
import Store
import SwiftProtobuf

/// Checks the caller's permission before each event of a relay's stream, and fills in the secrets.
struct RelayGate: WatchGate {
  private let session: WatchSession
  private let view: SecretsView
  private var known: (permit: Permit, generation: UInt64)?
  /// The watches that have missed an event, until their cancellation is sent.
  private var broken: Set<WatchID> = []

  init(session: WatchSession) {
    self.session = session
    view = SecretsView(of: session.call)
  }

  mutating func released(_ delivery: WatchDelivery, of stream: WatchStream) async -> WatchDelivery?
  {
    switch delivery {
    case .events(let id, let history, let origin):
      guard !broken.contains(id) else { return nil }
      do {
        let sight: Permit.Sight = try await permit().check(watchOf: origin.request.range)
        guard view != .hidden, history.hasHiddenValues else { return delivery }
        return .events(id, try await reveal(history, to: sight), origin)
      } catch {
        broken.insert(id)
        let status: GRPCStatus = GRPCStatus(error)
        if status.code == .unavailable { session.end(with: status) }
        session.cancel(id, origin: origin, because: status)
        return nil
      }
    case .upToDate(let id, _): return broken.contains(id) ? nil : delivery
    case .progress(let revision):
      return broken.isEmpty && session.forwarded?.confirms(revision) != false ? delivery : nil
    case .cancelled(let id), .compacted(let id, _):
      broken.remove(id)
      return delivery
    case .created, .refused, .forwarded: return delivery
    }
  }

  func passesUnchanged(_ history: EventHistory, to id: WatchID, origin: WatchOrigin) -> Bool {
    guard !broken.contains(id), let known, known.generation == session.relay.authority.generation,
      (try? known.permit.check(watchOf: origin.request.range)) != nil
    else { return false }
    return view == .hidden || !history.hasHiddenValues
  }

  mutating func takeReason(of id: WatchID) -> String? { session.takeReason(of: id) }

  private mutating func permit() async throws(GRPCStatus) -> Permit {
    let generation: UInt64 = session.relay.authority.generation
    if let known, known.generation == generation { return known.permit }
    let permit: Permit = try await session.relay.authority.permit(for: session.credential)
    known = (permit, generation)
    return permit
  }

  private func reveal(_ history: EventHistory, to sight: Permit.Sight) async throws -> EventHistory
  {
    var revealed: EventHistory = history
    for (number, batch) in history.batches.enumerated() {
      var events: [KeyEvent] = []
      for var event in batch.events {
        if case .put(let item) = event.change {
          event.change = .put(try await reveal(item, at: batch.revision, to: sight))
        }
        if let previous: KeyValue = event.previous {
          // A previous value that is unavailable is left out, like a compacted one.
          let before: Revision = Revision(batch.revision.rawValue - 1)
          event.previous = try? await reveal(previous, at: before, to: sight)
        }
        events.append(event)
      }
      revealed.batches[number].events = events
    }
    return revealed
  }

  /// - Parameter revision: a revision at which the key had this version.
  private func reveal(_ item: KeyValue, at revision: Revision, to sight: Permit.Sight) async throws
    -> KeyValue
  {
    guard item.value == ReplicaItem.hidden, !sight.masks(item.key) else { return item }
    let state: ReplicaState? = session.replica.state(at: revision)
    var revealed: KeyValue = item
    switch session.replica.secret(of: item, at: revision) {
    case .known(let value): revealed.value = value
    case nil where state != nil: break
    case .withheld, nil: revealed.value = try await fetch(item.key, at: revision)
    }
    await session.relay.noteSecretRead(of: .single(item.key), by: session.credential)
    return revealed
  }

  private func fetch(_ key: Key, at revision: Revision) async throws -> [UInt8] {
    var request: Etcdserverpb_RangeRequest = Etcdserverpb_RangeRequest(.single(key))
    request.revision = revision.rawValue
    var call: GRPCCall = session.call
    call.path = "/etcdserverpb.KV/Range"
    let response: Etcdserverpb_RangeResponse
    do {
      response = try decode(
        await session.relay.forwarder.forward(call, request: request.serializedBytes(), kind: .read)
      )
    } catch let status as GRPCStatus where status.code == .unauthenticated {
      // A watch outlives its token, and the caller's permission for this key has just been checked.
      let own: Etcdserverpb_RangeResponse? = try? await session.relay.authority.upstream.call(
        call.path, request)
      guard let own, own.kvs.first?.value.elementsEqual(ReplicaItem.hidden) == false else {
        throw GRPCStatus.serverStopped
      }
      response = own
    }
    guard let item: Mvccpb_KeyValue = response.kvs.first else {
      throw GRPCStatus(
        .failedPrecondition, "configsync: " + session.relay.settings.explainWithheldSecret(key))
    }
    return Array(item.value)
  }
}

extension Replica {
  /// Returns the secret of an event. After an abort, a canary's event has another revision than the key itself.
  func secret(of item: KeyValue, at revision: Revision) -> ReplicaItem.Secret? {
    newest.secret(of: item) ?? state(at: revision)?.item(item.key)?.secret
  }
}

extension EventHistory {
  fileprivate var hasHiddenValues: Bool { containsItem { $0.value == ReplicaItem.hidden } }
}
