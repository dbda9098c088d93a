import EtcdProtos
import GRPCCore
import Identity
import SwiftProtobuf

extension ConfigClient {
  /// Returns true if the member that responds has all revocations of a CRL file, as far as it lists them.
  package func enforces(revocationsIn file: [UInt8]) async throws -> Bool {
    let listed: [UInt64] = try await repeatable { [self] connection in
      try await Configsync_V1_Configuration.Client(wrapping: connection.client)
        .rights(Configsync_V1_RightsRequest(), options: options).revoked
    }
    return try listed.count >= TLSIdentity.sharedRevocationLimit
      || TLSIdentity.revocations(in: file).isSubset(of: listed)
  }
}
