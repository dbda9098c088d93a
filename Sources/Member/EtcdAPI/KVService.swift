import Cluster
import EtcdProtos
import Foundation
import GRPCServer
import Store
import SwiftProtobuf

/// The service etcdserverpb.KV: range, put, delete, transactions and compaction.
struct KVService: Sendable {
  let base: ServiceBase

  func register(in services: inout GRPCServices) {
    services.add("/etcdserverpb.KV/Range", base.unary(shortcut: rangeShortcut, range))
    services.add("/etcdserverpb.KV/Put", base.unary(put))
    services.add("/etcdserverpb.KV/DeleteRange", base.encodedUnary(runs: .onEventLoop, delete))
    services.add("/etcdserverpb.KV/Txn", base.unary(transact))
    services.add("/etcdserverpb.KV/Compact", base.unary(compact))
  }

  private func range(
    _ request: Result<RangeCall, GRPCStatus>, _ session: Session
  ) async throws -> [UInt8] {
    let call = try request.get()
    if !call.isSerializable {
      try base.checkVoter()
      if let barrier: Result<Void, GRPCStatus> = session.call.barrier {
        try barrier.get()
      } else {
        try await base.member.readBarrier()
      }
    }
    let session = try await session.reading(.range(call.query))
    let stored =
      if let answer = try await session.smallAnswer(call.query) { encode(answer) } else {
        try await offEventLoop { encode(try await session.answer(call.query)) }
      }
    guard session.mayHaveSecrets,
      call.query.sort?.target == .value || EncryptedValue.mayOccur(in: stored)
    else { return stored }
    return try await offEventLoop {
      if call.query.sort?.target != .value, let known = session.revealFromMemory(response: stored) {
        return known
      }
      var (response, revision) = try await session.revealedRange(call.query)
      response.header = base.header(revision: revision.rawValue)
      return try response.serializedBytes()
    }
  }

  func encode(_ answer: RangeAnswer) -> [UInt8] {
    answer.response(header: base.encodedHeader(revision: answer.state.revision.rawValue))
  }

  private func put(
    _ request: Result<PutRequest, GRPCStatus>, _ session: Session
  ) async throws -> [UInt8] {
    let (result, revision) = try await propose(.put(try request.get()), session)
    return try encode(put: result, revision: revision)
  }

  private func encode(put result: OperationResult, revision: Int64) throws -> [UInt8] {
    // A response without the former version has its header alone.
    guard case .put(let previous?) = result else {
      var response = base.encodedHeader(revision: revision)
      response.insert(contentsOf: [0x0a, UInt8(response.count)], at: 0)
      return response
    }
    var response = Etcdserverpb_PutResponse()
    response.header = base.header(revision: revision)
    response.prevKv = Mvccpb_KeyValue(previous)
    return try response.serializedBytes()
  }

  private func delete(
    _ request: Etcdserverpb_DeleteRangeRequest, _ session: Session
  ) async throws -> [UInt8] {
    let (result, revision) = try await propose(.delete(try DeleteRequest(request)), session)
    return try await encode(large: result.isLarge) {
      var response = Etcdserverpb_DeleteRangeResponse()
      response.header = base.header(revision: revision)
      if case .delete(let count, let previous) = result {
        response.deleted = Int64(count)
        response.prevKvs = previous.map(Mvccpb_KeyValue.init)
      }
      return response
    }
  }

  private func transact(
    _ request: Result<Transaction, GRPCStatus>, _ session: Session
  ) async throws -> [UInt8] {
    let transaction = try request.get()
    guard transaction.fits(base.options.transactionOperations) else {
      throw StoreError.tooManyOperations(limit: base.options.transactionOperations)
    }
    try transaction.validate()
    try base.checkVoter()
    if transaction.isReadOnly {
      try await base.member.readBarrier()
      let session = try await session.reading(.transaction(transaction))
      let read = try await offEventLoop { () -> [UInt8]? in
        guard let (result, state) = try await session.evaluate(transaction) else { return nil }
        return try encode(result, revision: state.revision.rawValue)
      }
      if let read { return read }
    }
    let (result, revision) = try await propose(.transaction(transaction), session)
    guard case .transaction(let done) = result else {
      throw GRPCStatus(.internalError, "etcdserver: a transaction gave another result")
    }
    guard result.isLarge else { return try encode(done, revision: revision) }
    return try await offEventLoop { try encode(done, revision: revision) }
  }

  /// Encodes a response. A large one is built away from the event loop, which it would block.
  private func encode<Response: Message>(
    large: Bool, _ make: @Sendable () -> Response
  ) async throws -> [UInt8] {
    guard large else { return try make().serializedBytes() }
    return try await offEventLoop { try make().serializedBytes() }
  }

  private func compact(
    _ request: Etcdserverpb_CompactionRequest, _ session: Session
  ) async throws -> Etcdserverpb_CompactionResponse {
    try base.checkVoter()
    let revision = try await base.member.compact(
      at: Revision(request.revision), waitsForRemoval: request.physical,
      for: session.caller())
    var response = Etcdserverpb_CompactionResponse()
    response.header = base.header(revision: revision.rawValue)
    return response
  }

  private func encode(_ result: TransactionResult, revision: Int64) throws -> [UInt8] {
    try result.encoded(revision: revision, header: base.encodedHeader(revision: revision))
  }

  private func propose(
    _ action: Command.Action, _ session: Session
  ) async throws -> (result: OperationResult, revision: Int64) {
    try base.checkVoter()
    let outcome = try await session.propose(action)
    return (try outcome.result.get(), outcome.revision.rawValue)
  }
}

extension OperationResult {
  /// Largest answer that is built on the event loop, in items and in bytes of their values.
  private static let smallItems = 16
  private static let smallBytes = 64 << 10
  /// Results of a transaction, without items, that cost as much to encode as one item.
  private static let resultsPerItem = 100

  fileprivate var isLarge: Bool {
    let (items, bytes) = weight
    return items > OperationResult.smallItems || bytes > OperationResult.smallBytes
  }

  private var weight: (items: Int, bytes: Int) {
    func sum(_ items: [KeyValue]) -> (Int, Int) {
      (items.count, items.reduce(0) { $0 + $1.value.count })
    }
    switch self {
    case .range(let range): return sum(range.items)
    case .delete(_, let previous): return sum(previous)
    case .put(let previous): return sum(previous.map { [$0] } ?? [])
    case .transaction(let result):
      return result.results.map(\.weight).reduce(
        (result.results.count / OperationResult.resultsPerItem, 0)
      ) {
        ($0.0 + $1.items, $0.1 + $1.bytes)
      }
    case .done, .unchanged: return (0, 0)
    }
  }
}
