import ConfigSyncClient
import EtcdProtos
import Foundation
import GRPCServer
import RelayCore
import Store
import StoreModel
import SwiftProtobuf
import Synchronization

/// Checks callers in front of etcd, which tells only root who may do what. It tries a harmless request with the
/// caller's token, and caches a success.
final class AccessProbes: Sendable {
  private struct Probe: Hashable {
    enum Kind { case read, write }

    var token: String
    var range: KeyRange
    var kind: Kind
  }

  /// A client without the relay's login.
  private let client: ConfigClient
  private let keeper: ReplicaKeeper
  private let passed: Mutex<[Probe: ContinuousClock.Instant]> = Mutex([:])

  init(client: ConfigClient, keeper: ReplicaKeeper) {
    self.client = client
    self.keeper = keeper
  }

  /// Checks a read-only operation, or a deletion, which stands for any write.
  func check(_ operation: Store.Operation, token: String) async throws(GRPCStatus) {
    if case .delete(let delete) = operation {
      try await check(Probe(token: token, range: delete.range, kind: .write))
    }
    for range in operation.readRanges {
      try await check(Probe(token: token, range: range, kind: .read))
    }
  }

  func isAuthEnabled(at key: Key) async throws -> Bool {
    do {
      try await send(Probe(token: Credential.anonymousToken, range: .single(key), kind: .read))
      return false
    } catch let status as RawStatus where status.cause == .invalidToken {
      return true
    }
  }

  /// Returns true if etcd says that a token is invalid. In an outage, the cached probes decide.
  func refuses(token: String, at key: Key) async -> Bool {
    do {
      if keeper.isOnline { try await send(Probe(token: token, range: .single(key), kind: .read)) }
      return false
    } catch {
      return (error as? RawStatus)?.cause == .invalidToken
    }
  }

  func forgetOld() {
    let contact: ContinuousClock.Instant = keeper.contact
    passed.withLock { $0 = $0.filter { $0.value + PermitLimits.tokenGrace > contact } }
  }

  private func check(_ probe: Probe) async throws(GRPCStatus) {
    let last: ContinuousClock.Instant? = passed.withLock { $0[probe] }
    if let last, last.duration(to: .now) < PermitLimits.tokenLifetime { return }
    do {
      guard keeper.isOnline else { throw keeper.unreachable }
      try await send(probe)
      passed.withLock {
        if last != nil || $0.count < PermitLimits.callers { $0[probe] = .now }
      }
    } catch let status as RawStatus {
      passed.withLock { $0[probe] = nil }
      throw GRPCStatus(status)
    } catch {
      guard let last, last + PermitLimits.tokenGrace > keeper.contact else {
        throw keeper.unreachable
      }
    }
  }

  private func send(_ probe: Probe) async throws {
    let metadata: [String: String] = ["token": probe.token]
    switch probe.kind {
    case .read:
      var request: Etcdserverpb_RangeRequest = Etcdserverpb_RangeRequest(probe.range)
      request.countOnly = true
      request.serializable = true
      _ = try await client.call(
        RawCall("/etcdserverpb.KV/Range", metadata: metadata), request: request.serializedBytes())
    case .write:
      // etcd checks both branches, and without compares it never runs this one.
      var operation: Etcdserverpb_RequestOp = Etcdserverpb_RequestOp()
      operation.requestDeleteRange.key = Data(probe.range.wire.start)
      operation.requestDeleteRange.rangeEnd = Data(probe.range.wire.end)
      var request: Etcdserverpb_TxnRequest = Etcdserverpb_TxnRequest()
      request.failure = [operation]
      _ = try await client.call(
        RawCall("/etcdserverpb.KV/Txn", metadata: metadata), request: request.serializedBytes())
    }
  }
}
