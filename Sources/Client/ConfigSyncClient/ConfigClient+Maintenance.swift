import EtcdProtos
import Foundation
import GRPCCore
import StoreModel
import SwiftProtobuf
import Synchronization

/// Whether a snapshot is known to hold every write that was acknowledged before it began.
package enum SnapshotFreshness: Sendable {
  case current
  /// No member could confirm with a quorum that it is up to date.
  case possiblyStale(endpoint: String, reason: ClientError)
}

extension ConfigClient {
  /// Makes `revision` the oldest that can be read.
  ///
  /// - Parameter revision: the oldest revision that stays readable.
  /// - Parameter waitsForRemoval: if true, waits until the member that answers has removed the
  ///   compacted versions, but no longer than a request may take.
  package func compact(at revision: Int64, waitsForRemoval: Bool = false) async throws {
    var request = Etcdserverpb_CompactionRequest()
    request.revision = revision
    request.physical = waitsForRemoval
    let message = request
    let _: Etcdserverpb_CompactionResponse = try await once { [self] connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      return try await client.compact(message, options: options)
    }
  }

  /// Passes the state of one member to `receive` in pieces; the last 32 bytes are the SHA-256 of
  /// the rest.
  ///
  /// Another endpoint is tried only before the first piece, since the states of two members are not
  /// equal byte by byte. The member is one that is provably up to date. If the cluster has lost
  /// quorum, it is the most advanced member that responds, whose state may be stale.
  ///
  /// - Throws: `ClientError` or an error of `receive`. The pieces received until then are of no use.
  package func snapshot(_ receive: @escaping @Sendable ([UInt8]) throws -> Void) async throws {
    _ = try await snapshotReportingFreshness(receive)
  }

  /// Takes a snapshot as `snapshot` does, and returns whether it may be stale.
  package func snapshotReportingFreshness(
    _ receive: @escaping @Sendable ([UInt8]) throws -> Void
  ) async throws -> SnapshotFreshness {
    let hasBegun: Atomic<Bool> = Atomic(false)
    let deliver: @Sendable ([UInt8]) throws -> Void = { piece in
      hasBegun.store(true, ordering: .relaxed)
      try receive(piece)
    }
    do {
      let policy: RequestPolicy = RequestPolicy(
        repetition: .always, timeLimit: max(FailoverLimits.electionTime, timeout / 4))
      return try await send(policy: policy) { [self] connection in
        let freshness: SnapshotFreshness = try await catchUp(connection)
        try await streamSnapshot(from: connection, to: deliver)
        return freshness
      }
    } catch let reason as ClientError {
      guard !hasBegun.load(ordering: .relaxed), reason.kind != .refused, reason.cause != .overloaded
      else { throw reason }
      let members: [(connection: Connection, status: ClientStatus)] = await respondingMembers()
      guard let best = members.max(by: { $0.status.appliedIndex < $1.status.appliedIndex }) else {
        throw reason
      }
      pool.prefer(best.connection)
      return try await send(policy: .localRead) { [self] connection in
        try await streamSnapshot(from: connection, to: deliver)
        return .possiblyStale(endpoint: connection.endpoint, reason: reason)
      }
    }
  }

  /// Waits until the member has applied all that the cluster has committed, by a linearizable read.
  private func catchUp(_ connection: Connection) async throws -> SnapshotFreshness {
    do {
      _ = try await Etcdserverpb_Cluster.Client(wrapping: connection.client).memberList(
        .with { $0.linearizable = true }, metadata: .requiringLeader, options: options)
      return .current
    } catch let error as RPCError where error.code == .unimplemented {
      return .possiblyStale(
        endpoint: connection.endpoint, reason: ClientError(error, on: connection))
    }
  }

  private func streamSnapshot(
    from connection: Connection, to receive: @escaping @Sendable ([UInt8]) throws -> Void
  ) async throws {
    // No timeout, since a large database takes long.
    var unlimited: CallOptions = options
    unlimited.timeout = nil
    let attempt: RequestProgress? = RequestProgress.current
    let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
    // The snapshot stays valid if its member loses the leader, so it is sent without `hasleader`.
    try await RequestProgress.$current.withValue(nil) {
      try await client.snapshot(Etcdserverpb_SnapshotRequest(), options: unlimited) { response in
        for try await message in response.messages {
          try attempt?.pin()
          do {
            try receive([UInt8](message.blob))
          } catch {
            throw CallerError(cause: error)
          }
        }
      }
    }
  }
}
