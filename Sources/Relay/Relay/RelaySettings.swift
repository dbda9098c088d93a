package import ConfigSyncClient
package import GRPCServer
package import Identity

/// The settings of `configsync relay`.
package struct RelaySettings: Sendable {
  /// The name in `status`, and with `isCanary` that of the instance.
  package var name: String = ConsumerSettings.host
  package var labels: [String: String] = [:]
  /// The members, or the relays of the tier above.
  package var endpoints: [String]
  package var credentials: ClientCredentials?
  package var upstreamTLS: TLSSettings = TLSSettings()
  /// A prefix without a final slash also stands for all keys that begin with it. An empty one stands for all keys.
  package var prefixes: [String]

  /// The directory of the saved replica; nil to save none.
  package var dataDirectory: String?
  /// The key that encrypts the saved replica; nil to save no secrets.
  package var cacheKeyFile: String?

  /// URLs with the scheme `http`, `https` or `unix`.
  package var clientURLs: [String] = []
  /// The URLs in the member list; empty for `clientURLs`.
  package var advertisedURLs: [String] = []
  /// The URLs of `/config/v1`.
  package var httpURLs: [String] = []
  /// The URLs that serve only health and metrics.
  package var metricsURLs: [String] = []
  package var listenerTLS: TLSSettings = TLSSettings()
  /// True if listeners beyond loopback may do without TLS and client certificates.
  package var isInsecure: Bool = false
  package var pages: PagePolicy = PagePolicy(origins: [], hosts: [])

  /// True if all callers act as the relay's user.
  package var trustsLocalCallers: Bool = false
  /// True if linearizable reads are answered from the replica while the cluster is unreachable.
  package var servesStale: Bool = false
  package var holdsSecrets: Bool = true
  /// False if the relay writes nothing to the store. Its consumers then write their own records.
  package var writesRecords: Bool = true
  /// True if the relay is an instance in rollouts, and shows plain clients the candidate.
  package var isCanary: Bool = false

  package var maxBytes: Int = 256 << 20
  package var historyBytes: Int = 64 << 20
  /// The limit of each listener.
  package var maxConnections: Int = 10_000
  package var maxWaitingRequests: Int = 10_000
  /// Time without a confirmation after which the cluster counts as unreachable, and another endpoint is tried.
  package var upstreamTimeout: Duration = .seconds(6)
  /// The deadline of a call to the upstream.
  package var requestTimeout: Duration = .seconds(10)
  /// The silence after which the relay, or an instance that polls over HTTP, counts as gone.
  package var recordLifetime: Duration = .seconds(30)
  /// Time without an event after which a watch gets a progress notification, if it asked for them.
  package var progressInterval: Duration = .seconds(600)

  package init(endpoints: [String], prefixes: [String]) {
    self.endpoints = endpoints
    self.prefixes = prefixes
  }
}

/// The reason why a relay can't start.
package struct RelayError: Error, CustomStringConvertible {
  package var description: String

  init(_ description: String) { self.description = description }
}
