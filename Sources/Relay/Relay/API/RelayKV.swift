import ConfigSyncClient
import EtcdAPI
import EtcdProtos
import Foundation
import GRPCServer
import RelayCore
import Store
import SwiftProtobuf
import TextCoding

/// The service etcdserverpb.KV of a relay. It answers reads from the replica where it can, and forwards the rest.
struct RelayKV: Sendable {
  /// The relay lacks a secret that the caller may read.
  private struct Withheld: Error {
    var key: Key
  }

  let relay: RelayParts

  func register(in services: inout GRPCServices) {
    services.add("/etcdserverpb.KV/Range", relay.unary(runs: .onEventLoop, range))
    services.add("/etcdserverpb.KV/Txn", relay.unary(transact))
    services.add("/etcdserverpb.KV/Compact", relay.unary(compact))
  }

  // MARK: - Ranges

  private func range(_ call: GRPCCall, _ bytes: [UInt8]) async throws -> [UInt8] {
    let request: Etcdserverpb_RangeRequest = try decode(bytes)
    let query: RangeQuery = try RangeQuery(request)
    if relay.keeper.served == nil, relay.authority.checksCallers {
      // A child relay must hear of its own revocation, which it would otherwise take for an outage.
      _ = try await relay.authority.check(.range(query), of: Credential(of: call))
    }
    guard try relay.keeper.current().replica.covers(query.range) else {
      return try await forward(call, bytes, relay.coverage(ofUnanswered: [query.range]))
    }
    let served: ReplicaKeeper.Served = try await served(for: request, of: call)
    let sight: Permit.Sight = try await relay.authority.check(
      .range(query), of: Credential(of: call))
    let replica: Replica = served.replica(for: SecretsView(of: call))
    let newest: ReplicaState = replica.newest
    if let revision: Revision = query.revision, revision > newest.revision {
      throw StoreError.futureRevision(current: newest.revision)
    }
    guard replica.covers(query.range),
      let state: ReplicaState = query.revision.map(replica.state(at:)) ?? newest
    else { return try await forward(call, bytes, .expired) }
    let header: ResponseHeader = relay.keeper.header(revision: newest.revision, of: replica)
    do {
      let response: [UInt8] = try await answer(
        query, from: state, under: header, as: SecretsView(of: call), sight)
      if query.content == .full, SecretsView(of: call) != .hidden, state.hasSecrets(in: query.range)
      {
        await noteSecrets(in: query.range, of: state, to: sight, call)
      }
      return response
    } catch let withheld as Withheld {
      return try await forward(call, bytes, .covered, lacking: withheld.key)
    }
  }

  private func answer(
    _ query: RangeQuery, from state: ReplicaState, under header: ResponseHeader,
    as view: SecretsView, _ sight: Permit.Sight
  ) async throws -> [UInt8] {
    let hasSecrets: Bool = state.hasSecrets(in: query.range)
    if hasSecrets, query.sort?.target == .value { throw Withheld(key: query.range.start) }
    if !hasSecrets || view == .hidden || query.content != .full {
      let small: RangeAnswer? = state.smallAnswer(query, maximumBytes: RelayLimits.smallAnswerBytes)
      if let small { return small.response(header: header.encoded) }
      return await offEventLoop { state.answer(query).response(header: header.encoded) }
    }
    return try await offEventLoop {
      let result: RangeResult = state.range(query)
      var response: Etcdserverpb_RangeResponse = Etcdserverpb_RangeResponse(result)
      response.header = header.message
      for (index, item) in result.items.enumerated() where state.secret(of: item) != nil {
        response.kvs[index].value = Data(try reveal(item, in: state, to: sight).value)
        if view == .marked { response.kvs[index].secrecy = .encrypted }
      }
      return try response.serializedBytes()
    }
  }

  private func reveal(_ item: KeyValue, in state: ReplicaState, to sight: Permit.Sight) throws
    -> KeyValue
  {
    guard item.value == ReplicaItem.hidden, !sight.masks(item.key),
      let secret: ReplicaItem.Secret = state.secret(of: item)
    else { return item }
    guard case .known(let value) = secret else { throw Withheld(key: item.key) }
    var revealed: KeyValue = item
    revealed.value = value
    return revealed
  }

  /// Returns the replica once it is as current as the request needs.
  private func served(for request: Etcdserverpb_RangeRequest, of call: GRPCCall) async throws
    -> ReplicaKeeper.Served
  {
    let hasRevision: Bool = request.revision > 0 && relay.keeper.isOnline
    guard request.serializable || hasRevision else { return try await confirmed(for: call) }
    // A past revision is the same everywhere. A later one may come from another relay that is a moment ahead.
    let served: ReplicaKeeper.Served = try await relay.keeper.caughtUp()
    let isAhead: Bool = hasRevision && request.revision > served.replica.revision.rawValue
    return isAhead ? try await confirmed(for: call) : served
  }

  private func confirmed(for call: GRPCCall) async throws(GRPCStatus) -> ReplicaKeeper.Served {
    do {
      return try await relay.keeper.confirmed()
    } catch {
      let acceptsStale: Bool =
        relay.settings.servesStale || call.metadata["configsync-stale"] == "true"
      guard !relay.keeper.isOnline else { throw error }
      try relay.checkRoute(
        of: call, for: acceptsStale ? .acceptsStale : .needsCurrent, coverage: .covered)
      try relay.keeper.checkLeader(call)
      return try relay.keeper.current()
    }
  }

  private func forward(
    _ call: GRPCCall, _ bytes: [UInt8], _ coverage: ReadRoute.Coverage, lacking secret: Key? = nil
  ) async throws -> [UInt8] {
    try relay.checkRoute(of: call, coverage: coverage, lacking: secret)
    return try await relay.forwarder.forward(call, request: bytes, kind: .read)
  }

  private func noteSecrets(
    in range: KeyRange, of state: ReplicaState, to sight: Permit.Sight, _ call: GRPCCall
  ) async {
    if case .masked = sight,
      state.items(in: range).allSatisfy({ $0.secret == nil || sight.masks($0.item.key) })
    {
      return
    }
    await relay.noteSecretRead(of: range, by: Credential(of: call))
  }

  // MARK: - Transactions

  private func transact(_ call: GRPCCall, _ bytes: [UInt8]) async throws -> [UInt8] {
    let transaction: Transaction = try Transaction(try decode(bytes) as Etcdserverpb_TxnRequest)
    guard transaction.isReadOnly else {
      return try await relay.forwarder.forward(call, request: bytes, kind: .write)
    }
    do {
      if let response: [UInt8] = try await evaluate(transaction, of: call) { return response }
      let ranges: [KeyRange] = Store.Operation.transaction(transaction).readRanges
      return try await forward(call, bytes, relay.coverage(ofUnanswered: ranges))
    } catch let withheld as Withheld {
      return try await forward(call, bytes, .covered, lacking: withheld.key)
    }
  }

  /// Returns the response to a read-only transaction; nil if the cluster must give it.
  private func evaluate(_ transaction: Transaction, of call: GRPCCall) async throws -> [UInt8]? {
    let operation: Store.Operation = .transaction(transaction)
    let ranges: [KeyRange] = operation.readRanges
    guard !ranges.isEmpty, transaction.fits(TransactionLimits.operations),
      (try? transaction.validate()) != nil,
      ranges.allSatisfy(try relay.keeper.current().replica.covers)
    else { return nil }
    let view: SecretsView = SecretsView(of: call)
    let replica: Replica = try await confirmed(for: call).replica(for: view)
    let sight: Permit.Sight = try await relay.authority.check(operation, of: Credential(of: call))
    let state: ReplicaState = replica.newest
    guard ranges.allSatisfy(replica.covers),
      !operation.valueRanges.contains(where: state.hasSecrets),
      var result: TransactionResult = state.evaluate(transaction)
    else { return nil }
    if view != .hidden, ranges.contains(where: state.hasSecrets) {
      try result.mapItems { try reveal($0, in: state, to: sight) }
      for range in ranges.filter(state.hasSecrets) {
        await noteSecrets(in: range, of: state, to: sight, call)
      }
    }
    return try result.encoded(
      revision: state.revision.rawValue,
      header: relay.keeper.header(revision: state.revision, of: replica).encoded)
  }

  private func compact(_ call: GRPCCall, _ bytes: [UInt8]) async throws -> [UInt8] {
    let request: Etcdserverpb_CompactionRequest = try decode(bytes)
    let served: ReplicaKeeper.Served? = relay.keeper.served
    let response: [UInt8] = try await relay.forwarder.forward(call, request: bytes, kind: .wait)
    // A child relay that is behind would otherwise have to read everything again.
    _ = try? await relay.keeper.caughtUp()
    served?.compact(at: Revision(request.revision))
    return response
  }
}

extension RelaySettings {
  /// Returns the reason why a read fails that includes a secret which the relay does not have.
  func explainWithheldSecret(_ key: Key) -> String {
    let cause: String =
      !holdsSecrets
      ? "it runs with --no-secrets"
      : "it has started without the cluster and without --cache-key-file, its user may not read "
        + "the secret, or the cluster can't decrypt it"
    return "the relay does not have the secret \(KeyRangeText.quoted(key.bytes)): \(cause)"
  }
}

extension Store.Operation {
  /// The ranges whose values the operation compares or sorts by.
  fileprivate var valueRanges: [KeyRange] {
    switch self {
    case .range(let query): return query.sort?.target == .value ? [query.range] : []
    case .put, .delete: return []
    case .transaction(let transaction):
      let compared: [KeyRange] = transaction.compares.compactMap { compare in
        if case .value = compare.target { compare.range } else { nil }
      }
      return compared + (transaction.success + transaction.failure).flatMap(\.valueRanges)
    }
  }
}

extension TransactionResult {
  fileprivate mutating func mapItems(_ transform: (KeyValue) throws -> KeyValue) rethrows {
    for (index, result) in results.enumerated() {
      switch result {
      case .range(var range):
        range.items = try range.items.map(transform)
        results[index] = .range(range)
      case .transaction(var nested):
        try nested.mapItems(transform)
        results[index] = .transaction(nested)
      case .put, .delete, .done, .unchanged: break
      }
    }
  }
}
