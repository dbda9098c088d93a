import EtcdProtos
import GRPCCore

extension ConfigClient {
  /// Returns the revision at which the cluster began after `snapshot restore`; nil if it was not
  /// restored, or if the server is etcd, which does not record that.
  package func restoredRevision() async throws -> Int64? {
    try await repeatable { [self] connection in
      do {
        let client = Configsync_V1_Configuration.Client(wrapping: connection.client)
        let response: Configsync_V1_OriginResponse = try await client.origin(
          Configsync_V1_OriginRequest(), options: options)
        return response.restoredRevision == 0 ? nil : response.restoredRevision
      } catch let error as RPCError where error.code == .unimplemented {
        return nil
      }
    }
  }
}
