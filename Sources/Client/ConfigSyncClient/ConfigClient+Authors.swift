import EtcdProtos
import Foundation
import GRPCCore
import SwiftProtobuf

extension ConfigClient {
  /// Limit of the versions that a member tells about at once.
  private static let versionsAtOnce = 1_000

  /// Returns the users who have changed keys, for each version of a key in its order; nil where the
  /// cluster does not know it. A real etcd knows none.
  public func authors(of versions: [(key: [UInt8], revision: Int64)]) async throws -> [String?] {
    var authors: [String?] = []
    for start in stride(from: 0, to: versions.count, by: ConfigClient.versionsAtOnce) {
      let some = versions[start...].prefix(ConfigClient.versionsAtOnce)
      let request = Configsync_V1_AuthorsRequest.with {
        $0.versions = some.map { version in
          .with { ($0.key, $0.modRevision) = (Data(version.key), version.revision) }
        }
      }
      guard let response = try await self.authors(request) else { return versions.map { _ in nil } }
      authors += response.users.map { $0.isEmpty ? nil : $0 }
    }
    return authors
  }

  /// Returns true if the cluster runs configsync, and false for a real etcd.
  package func isConfigsync() async throws -> Bool {
    try await authors(Configsync_V1_AuthorsRequest()) != nil
  }

  /// - Returns: nil if the cluster lacks the method.
  private func authors(
    _ request: Configsync_V1_AuthorsRequest
  ) async throws -> Configsync_V1_AuthorsResponse? {
    try await repeatable { [self] connection in
      do {
        let client = Configsync_V1_Configuration.Client(wrapping: connection.client)
        return try await client.authors(request, options: options)
      } catch let error as RPCError where error.code == .unimplemented {
        return nil
      }
    }
  }
}
