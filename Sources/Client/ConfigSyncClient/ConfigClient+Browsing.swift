import EtcdProtos
import Foundation
import GRPCCore

/// A read of the keys from `start` to before `end` at one member, with encrypted values as `(sealed)`.
package struct ClientPage: Sendable {
  package enum Content: Sendable { case values, keys, count }

  private var request = Etcdserverpb_RangeRequest()

  /// - Parameter after: leaves out the keys that were last put at this revision or before.
  package init(
    _ content: Content, from start: [UInt8], to end: [UInt8]?, at revision: Int64, limit: Int = 0,
    putAfter after: Int64? = nil
  ) {
    (request.key, request.rangeEnd) = (Data(start.isEmpty ? [0] : start), Data(end ?? [0]))
    (request.revision, request.limit, request.serializable) = (revision, Int64(limit), true)
    (request.keysOnly, request.countOnly) = (content == .keys, content == .count)
    request.minModRevision = after.map { $0 + 1 } ?? 0
  }

  package func read(by client: ConfigClient) async throws -> ClientRangeResult {
    let response: Etcdserverpb_RangeResponse = try await client.send(policy: .localRead) {
      connection in
      try await Etcdserverpb_KV.Client(wrapping: connection.client)
        .range(request, metadata: ClientSecrets.hidden.metadata, options: client.options)
    }
    return ClientRangeResult(
      items: response.kvs.map(ClientItem.init), count: response.count,
      revision: response.header.revision, cluster: response.header.clusterID)
  }
}

extension ConfigClient {
  /// Returns a client that reads as another user over the same connections. It must not watch.
  package func acting(as credentials: ClientCredentials?) -> ConfigClient {
    ConfigClient(pool: pool, login: Login(credentials, timeout: timeout), timeout: timeout)
  }
}
