import EtcdProtos
import GRPCCore
import Identity
import SwiftProtobuf

extension ConfigClient {
  /// Returns true if the member that responds has all revocations of a CRL file; nil if it has too many to list.
  package func enforces(revocationsIn file: [UInt8]) async throws -> Bool? {
    let listed: [UInt64] = try await repeatable { [self] connection in
      try await Configsync_V1_Configuration.Client(wrapping: connection.client)
        .rights(Configsync_V1_RightsRequest(), options: options).revoked
    }
    if try TLSIdentity.revocations(in: file).isSubset(of: listed) { return true }
    return listed.count < TLSIdentity.sharedRevocationLimit ? false : nil
  }
}
