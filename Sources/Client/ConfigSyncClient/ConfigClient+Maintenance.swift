import EtcdProtos
import Foundation
import GRPCCore
import Synchronization

extension ConfigClient {
  /// Makes `revision` the oldest that can be read.
  ///
  /// - Parameter revision: the oldest revision that stays readable.
  /// - Parameter waitsForRemoval: if true, waits until the member that answers has removed the
  ///   compacted versions, but no longer than a request may take.
  public func compact(at revision: Int64, waitsForRemoval: Bool = false) async throws {
    var request = Etcdserverpb_CompactionRequest()
    request.revision = revision
    request.physical = waitsForRemoval
    let message = request
    let _: Etcdserverpb_CompactionResponse = try await once { connection in
      let client = Etcdserverpb_KV.Client(wrapping: connection.client)
      return try await client.compact(message, options: options)
    }
  }

  /// Passes the state of one member to `receive` in pieces; the last 32 bytes are the SHA-256 of
  /// the rest.
  ///
  /// Another endpoint is tried only before the first piece, since the states of two members are not
  /// equal byte by byte.
  ///
  /// - Throws: `ClientError` or an error of `receive`. The pieces received until then are of no use.
  public func snapshot(_ receive: @escaping @Sendable ([UInt8]) throws -> Void) async throws {
    // No timeout, since a large database takes long.
    var patient = options
    patient.timeout = nil
    let unlimited = patient
    let hasBegun = Atomic(false)
    try await attempt(
      { connection in
        let client = Etcdserverpb_Maintenance.Client(wrapping: connection.client)
        try await client.snapshot(Etcdserverpb_SnapshotRequest(), options: unlimited) { response in
          for try await message in response.messages {
            hasBegun.store(true, ordering: .relaxed)
            do {
              try receive([UInt8](message.blob))
            } catch {
              throw CallerError(cause: error)
            }
          }
        }
      }, pausing: ConfigClient.pauses,
      mayMoveOn: { $0 != .refused && !hasBegun.load(ordering: .relaxed) })
  }
}
