import ConfigModel
import EtcdProtos
import GRPCCore
package import RecordModel
import Records
import StoreModel
import SwiftProtobuf

extension ConfigClient {
  package var endpointNames: [String] { pool.endpoints.map(\.text) }

  package enum OriginScope: Sendable { case cluster, withSources }

  /// Returns the facts about the store's history. From etcd, a user who may not read the records gets none.
  package func origin(_ scope: OriginScope = .cluster) async throws -> StoreOrigin {
    if let reported: StoreOrigin = try await reportedOrigin(scope) { return reported }
    var origin = StoreOrigin()
    do {
      origin.etcdCluster = try await range(.key(Array(ReservedKeys.sources.utf8))).cluster
      guard scope == .withSources else { return origin }
      return origin.listing(
        try await RecordReader(EtcdRecordStore(self, reading: .linearizable)).statuses())
    } catch let error as ClientError where error.cause == .permissionDenied {
      // Sources that this user can't see must not hold it up forever.
      origin.currentPrefixes = [""]
      return origin
    }
  }

  private func reportedOrigin(_ scope: OriginScope) async throws -> StoreOrigin? {
    try await repeatable { [self] connection in
      do {
        let response: Configsync_V1_OriginResponse = try await Configsync_V1_Configuration.Client(
          wrapping: connection.client
        )
        .origin(.with { $0.listsSources = scope == .withSources }, options: options)
        var origin = StoreOrigin(
          restoredRevision: response.restoredRevision == 0 ? nil : response.restoredRevision)
        origin.laggingPrefixes = response.laggingPrefixes
        origin.currentPrefixes = response.currentPrefixes
        origin.stalePrefixes = response.stalePrefixes
        origin.secretsEpoch = response.secretsEpoch
        return origin
      } catch let error as RPCError where error.code == .unimplemented {
        return nil
      }
    }
  }
}
