import EtcdProtos
import Foundation
import GRPCCore
package import StoreModel
import SwiftProtobuf

/// A range request that the store filters and sorts by revision. As in etcd's API, 0 means no bound.
package struct ClientFilteredRange: Sendable {
  private let span: KeySpan
  package var limit: Int = 0
  package var isKeysOnly: Bool = false
  package var isNewestFirst: Bool = false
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
      $0.sortTarget = isNewestFirst ? .mod : .key
      $0.sortOrder = isNewestFirst ? .descend : .none
      $0.minModRevision = minModRevision
      $0.maxModRevision = maxModRevision
      $0.maxCreateRevision = maxCreateRevision
    }
    let response: Etcdserverpb_RangeResponse = try await client.repeatable { connection in
      try await Etcdserverpb_KV.Client(wrapping: connection.client)
        .range(request, metadata: ClientSecrets.marked.metadata, options: client.options)
    }
    return ClientRangeResult(
      items: response.kvs.map(ClientItem.init), count: response.count,
      revision: response.header.revision, cluster: response.header.clusterID)
  }
}
