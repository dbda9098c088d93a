import EtcdProtos
import Foundation
import GRPCCore
import SwiftProtobuf

/// A member's hash of the store at a revision. Members with the same content have the same hash.
public struct ClientHash: Hashable, Sendable {
  public var member: UInt64
  public var hash: UInt32
  /// Revision of the member's store.
  public var revision: Int64
  public var compactRevision: Int64
}

/// Requests that each endpoint answers for itself.
extension ConfigClient {
  /// Calls `body` for each endpoint, one after the other, in their order.
  func each<Value: Sendable>(
    _ body: (Connection) async throws -> Value
  ) async -> [(endpoint: String, result: Result<Value, ClientError>)] {
    var results: [(endpoint: String, result: Result<Value, ClientError>)] = []
    for connection in connections {
      do {
        try await login.ensure(on: connection)
        results.append((connection.endpoint, .success(try await body(connection))))
      } catch {
        let failure = ConfigClient.translate(error, connection)
        results.append((connection.endpoint, .failure(failure)))
      }
    }
    return results
  }

  /// Measures how long a linearizable read takes at each endpoint.
  public func readTimes() async -> [(endpoint: String, result: Result<Duration, ClientError>)] {
    await each { connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      let clock = ContinuousClock()
      let start = clock.now
      do {
        _ = try await client.range(.with { $0.key = Data("health".utf8) }, options: options)
      } catch let error as RPCError where error.code == .permissionDenied {
        // A member that refuses the read for lack of permission is healthy, too.
      }
      return start.duration(to: clock.now)
    }
  }

  /// Returns the hash of each endpoint's store.
  ///
  /// - Parameter revision: 0 for the newest revision of each member.
  public func hashes(
    at revision: Int64
  ) async -> [(endpoint: String, result: Result<ClientHash, ClientError>)] {
    await each { connection in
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
  public func defragment() async -> [(endpoint: String, result: Result<Void, ClientError>)] {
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
