import Crypto
import EtcdProtos
import Foundation
import GRPCCore
import SwiftProtobuf

/// Leases whose id is derived from a name. The existence of such a lease is a flag that any user can
/// set atomically and read, without a permission on any key.
extension ConfigClient {
  /// Returns the positive lease id for a name of several parts.
  package static func leaseID(named parts: [String]) -> Int64 {
    let digest: SHA256.Digest = SHA256.hash(data: Data(parts.joined(separator: "\0").utf8))
    let bits: UInt64 = digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    return max(1, Int64(bits >> 1))
  }

  /// Grants the lease with an id.
  ///
  /// - Returns: false if that lease exists already.
  package func grantLease(id: Int64, seconds: Int64) async throws -> Bool {
    try await once { [self] connection in
      var request: Etcdserverpb_LeaseGrantRequest = Etcdserverpb_LeaseGrantRequest()
      request.id = id
      request.ttl = seconds
      do {
        _ = try await Etcdserverpb_Lease.Client(wrapping: connection.client)
          .leaseGrant(request, options: options)
        return true
      } catch let error as RPCError where error.message == "etcdserver: lease already exists" {
        return false
      }
    }
  }
}
