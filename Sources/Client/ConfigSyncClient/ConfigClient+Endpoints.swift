import EtcdProtos
import Foundation
import GRPCCore
import StoreModel
import SwiftProtobuf

/// A member's hash of the store at a revision. Members with the same content have the same hash.
package struct ClientHash: Hashable, Sendable {
  package var member: UInt64
  package var hash: UInt32
  /// Revision of the member's store.
  package var revision: Int64
  package var compactRevision: Int64
}

/// Requests that each endpoint answers for itself.
extension ConfigClient {
  /// Measures how long a linearizable read takes at each endpoint.
  package func readTimes() async -> [(endpoint: String, result: Result<Duration, ClientError>)] {
    let times: [(endpoint: String, result: Result<Duration, ClientError>)] = await each {
      [self] connection in
      do {
        return try await timeRead(on: connection, metadata: .requiringLeader, limit: timeout)
      } catch let error as RPCError where error.failureCause == .noLeader {
        // A member that has just started learns of the leader in a moment.
        let time: Duration? = try? await timeRead(on: connection, metadata: [:], limit: graceTime)
        guard let time else { throw error }
        return time
      }
    }
    let causes: [FailureCause?] = times.map {
      if case .failure(let failure) = $0.result { failure.cause } else { nil }
    }
    guard causes.contains(.noLeader), !causes.contains(nil) else { return times }
    // No member has a leader, so the reads wait for the election.
    return await each { [self] in try await timeRead(on: $0, metadata: [:], limit: timeout) }
  }

  private func timeRead(
    on connection: Connection, metadata: Metadata, limit: Duration
  ) async throws -> Duration {
    var limited: CallOptions = options
    limited.timeout = limit
    let client = Etcdserverpb_KV.Client(wrapping: connection.client)
    let start: ContinuousClock.Instant = .now
    do {
      _ = try await client.range(
        .with { $0.key = Data("health".utf8) }, metadata: metadata, options: limited)
    } catch let error as RPCError where error.code == .permissionDenied {
      // A member that refuses the read for lack of permission is healthy, too.
    }
    return start.duration(to: .now)
  }

  /// Returns the hash of each endpoint's store.
  ///
  /// - Parameter revision: 0 for the newest revision of each member.
  package func hashes(
    at revision: Int64
  ) async -> [(endpoint: String, result: Result<ClientHash, ClientError>)] {
    await each { [self] connection in
      let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
      let response = try await client.hashKV(
        .with { $0.revision = revision }, options: options)
      return ClientHash(
        member: response.header.memberID, hash: response.hash,
        revision: response.header.revision, compactRevision: response.compactRevision)
    }
  }

  /// Returns free pages of each member's database to the file system. A member applies no entries
  /// meanwhile.
  package func defragment() async -> [(endpoint: String, result: Result<Void, ClientError>)] {
    // No timeout, since a large database takes long.
    var patient = options
    patient.timeout = nil
    let unlimited = patient
    return await each { connection in
      let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
      _ = try await client.defragment(.init(), options: unlimited)
    }
  }
}
