import EtcdProtos
import Foundation
import GRPCCore
package import StoreModel
import SwiftProtobuf

/// A range request that the store filters and sorts by revision. As in etcd's API, 0 means no bound.
package struct ClientFilteredRange: Sendable {
  package enum Order: Sendable { case byKey, newestFirst, oldestFirst }

  private let span: KeySpan
  /// The revision at which to read; 0 for the latest.
  package var revision: Int64 = 0
  package var secrets: ClientSecrets = .marked
  package var limit: Int = 0
  package var isKeysOnly: Bool = false
  package var order: Order = .byKey
  package var minModRevision: Int64 = 0
  package var maxModRevision: Int64 = 0
  package var maxCreateRevision: Int64 = 0

  package init(_ span: KeySpan) { self.span = span }

  package func read(
    by client: ConfigClient, consistency: ClientConsistency
  ) async throws -> ClientRangeResult {
    let request: Etcdserverpb_RangeRequest = .with {
      $0.key = Data(span.wireKey)
      $0.rangeEnd = Data(span.wireEnd)
      $0.limit = Int64(limit)
      $0.keysOnly = isKeysOnly
      $0.serializable = consistency == .serializable
      $0.sortTarget = order == .byKey ? .key : .mod
      $0.sortOrder = order == .byKey ? .none : order == .newestFirst ? .descend : .ascend
      $0.revision = revision
      $0.minModRevision = minModRevision
      $0.maxModRevision = maxModRevision
      $0.maxCreateRevision = maxCreateRevision
    }
    let policy: RequestPolicy = consistency == .serializable ? .localRead : .read
    let response: Etcdserverpb_RangeResponse = try await client.send(policy: policy) { connection in
      try await Etcdserverpb_KV.Client(wrapping: connection.client)
        .range(request, metadata: secrets.metadata, options: client.options)
    }
    return ClientRangeResult(
      items: response.kvs.map(ClientItem.init), count: response.count,
      revision: response.header.revision, cluster: response.header.clusterID)
  }
}
