import Cluster
import Crypto
package import Encryption
import EtcdAPI
package import GRPCServer
package import Identity
package import OpenID
import PeerTransport
import Raft
import Store

/// The settings of a member, named like etcd's flags.
package struct ServerOptions: Sendable {
  package var name = "default"
  package var dataDirectory = ""
  package var listenClientURLs: [String] = ["http://localhost:2379"]
  package var advertiseClientURLs: [String] = []
  /// Additional URLs that serve only health and metrics.
  package var listenMetricsURLs: [String] = []
  package var listenPeerURLs: [String] = ["http://localhost:2380"]
  package var initialAdvertisePeerURLs: [String] = []
  /// All members of the cluster, as `name=url,name=url`; empty for this member alone.
  package var initialCluster = ""
  package var initialClusterToken = "etcd-cluster"
  /// `existing` for a member that was added to a running cluster; `new` for a founder.
  package var initialClusterState = InitialClusterState.new
  /// Makes a member whose cluster has lost its majority begin a new one alone, with all of its
  /// data.
  package var forceNewCluster = false
  /// The founders that must be running to bootstrap a cluster: `quorum` or `all`.
  package var bootstrapRequires: String = "quorum"
  /// Sends the membership changes of `--auto-join`; nil if the member doesn't add itself.
  package var autoJoin: (@Sendable (JoinRequest) async throws -> Void)?
  package var snapshotCount: UInt64 = 10_000
  package var heartbeatMilliseconds = 100
  package var electionMilliseconds = 1000
  package var clientThreads = 2
  /// Limit of the data in the database, in bytes; above it, writes are refused. 0 stands for the
  /// default, a negative number for no limit.
  package var quotaBackendBytes: Int64 = 2 << 30
  /// Kind of the authentication tokens: `simple`, or `jwt` with its options.
  package var authToken = "simple"
  /// Seconds for which a simple token remains valid after its last use.
  package var authTokenTTL = 300
  /// Binary logarithm of the rounds in which bcrypt hashes a password.
  package var bcryptCost = 10
  /// Time without an event after which a watch gets a progress notification, if it asked for them:
  /// like `10m`, or a number of seconds.
  package var watchProgressInterval = "600"
  /// Limit of the operations on one level of a transaction.
  package var maxTxnOps = 100_000
  /// Limit of a request, in bytes.
  package var maxRequestBytes = 64 << 20

  /// Interval at which the members' data are compared, like `1h`; `0` for never.
  package var corruptCheckTime = "1h"

  /// Kind of the automatic compaction: `periodic` keeps a time, `revision` a number of revisions.
  package var autoCompactionMode = "periodic"
  /// History that automatic compaction keeps: a time like `30m`, or a number of hours or revisions.
  /// `0` turns it off.
  package var autoCompactionRetention = "0"

  /// Files for the TLS of clients and metrics, at URLs that begin with `https://`.
  package var clientTLS = TLSSettings()
  /// Files for the TLS between members.
  package var peerTLS = TLSSettings()
  /// Makes a certificate for clients, or for other members, if none is given.
  package var makesClientCertificate = false
  package var makesPeerCertificate = false
  /// Takes the CN of a client's certificate for its user, as etcd does; else its one URI.
  package var usesCommonNames = false
  /// The only user who is admitted while authentication is disabled; empty for everyone.
  package var initialAdmin: String = ""
  /// True if listeners beyond loopback may do without TLS and `initialAdmin`.
  package var isInsecure: Bool = false
  /// True if the console uses `clientTLS`.
  package var hasSecureConsole: Bool = false
  package var pages: PagePolicy = PagePolicy(origins: [], hosts: [])

  /// The file of the audit log; empty for `audit.jsonl` in the data directory, `none` for no log.
  package var auditLog = ""
  /// The OpenID Connect issuers whose tokens are accepted.
  package var issuers: [IssuerSetting] = []
  /// Open connections on all client URLs together. Further ones are closed.
  package var maxClientConnections: Int = 10_000
  /// Limits of each user at this member; 0 for none.
  package var maxUserConnections = 0
  package var maxUserWatches = 0
  package var maxUserLeases = 0
  /// Bytes of requests in a second.
  package var maxUserRequestBytes = 0
  /// Reads `--encryption-config`. The member calls it at its start, and at each check of the master key.
  package var encryption: @Sendable () throws -> EncryptionSettings = { EncryptionSettings() }

  package init() {}
}

/// The start of a member without data: it founds a cluster with others, or joins one.
package enum InitialClusterState: String, Sendable {
  case new, existing
}

/// An error in the settings, with a way to correct it.
package struct OptionsError: Error, CustomStringConvertible {
  package var description: String
  init(_ description: String) { self.description = description }
}

extension ServerOptions {
  /// TCP addresses to listen on for clients; Unix sockets are in `clientSockets`.
  var clientAddresses: [PeerAddress] {
    get throws {
      let urls = listenClientURLs.filter { socketPath(of: $0) == nil }
      return urls.isEmpty && !listenClientURLs.isEmpty
        ? [] : try addresses(urls, flag: "--listen-client-urls")
    }
  }

  /// Paths of the Unix sockets to listen on for clients.
  var clientSockets: [String] { listenClientURLs.compactMap(socketPath) }

  /// Returns the path in a URL like `unix:///run/x.sock`, and nil for other URLs. As in etcd, the
  /// host is part of the path.
  private func socketPath(of url: String) -> String? {
    guard url.hasPrefix("unix://"), url.utf8.count > 7 else { return nil }
    return String(url.dropFirst(7))
  }

  var metricsAddresses: [PeerAddress] {
    get throws {
      listenMetricsURLs.isEmpty
        ? [] : try addresses(listenMetricsURLs, flag: "--listen-metrics-urls")
    }
  }

  var peerAddresses: [PeerAddress] {
    get throws { try addresses(listenPeerURLs, flag: "--listen-peer-urls") }
  }

  private func addresses(_ urls: [String], flag: String) throws -> [PeerAddress] {
    guard !urls.isEmpty else { throw OptionsError("\(flag) is empty") }
    return try urls.map { url in
      guard let address = PeerAddress(url: url) else {
        throw OptionsError(
          "\(flag): '\(url)' is not of the form http://HOST:PORT or https://HOST:PORT")
      }
      return address
    }
  }

  var serviceOptions: ServiceOptions {
    get throws {
      guard (4...31).contains(bcryptCost) else {
        throw OptionsError("--bcrypt-cost must be between 4 and 31")
      }
      var options = ServiceOptions()
      options.usesCommonNames = usesCommonNames
      options.initialAdmin = initialAdmin.isEmpty ? nil : initialAdmin
      var limits = UserLimits()
      (limits.connections, limits.watches) = (maxUserConnections, maxUserWatches)
      (limits.leases, limits.requestBytes) = (maxUserLeases, maxUserRequestBytes)
      guard limits.isValid else {
        throw OptionsError("per-user limits must not be negative; 0 means unlimited")
      }
      guard maxClientConnections > 0 else {
        throw OptionsError("--max-client-connections must be at least 1")
      }
      options.userLimits = limits
      options.bcryptCost = bcryptCost
      do {
        options.tokens = try TokenSetting(parsing: authToken)
      } catch {
        throw OptionsError("\(error)")
      }
      // A plain number goes through the parser too, which bounds it.
      let interval: Duration? = Duration(
        goText: Int(watchProgressInterval).map { "\($0)s" } ?? watchProgressInterval)
      guard let interval, interval > .zero else {
        throw OptionsError(
          "--watch-progress-notify-interval must be a duration like 10m or a number of seconds, "
            + "above 0 and below 100 years")
      }
      // etcd has the same lower bound.
      options.progressInterval = max(interval, .milliseconds(100))
      guard (1...TransactionLimits.operations).contains(maxTxnOps) else {
        throw OptionsError("--max-txn-ops must be between 1 and \(TransactionLimits.operations)")
      }
      options.transactionOperations = maxTxnOps
      return options
    }
  }

  /// Upper bound of duration options, in hours: ten years.
  private static let mostHours = 87_600
  /// Upper bound of the election timeout; the same as etcd's.
  private static let mostElectionMilliseconds = 50_000

  private var autoCompaction: AutoCompaction? {
    get throws {
      let number = Int64(autoCompactionRetention)
      guard ["revision", "periodic"].contains(autoCompactionMode) else {
        throw OptionsError("--auto-compaction-mode must be 'periodic' or 'revision'")
      }
      if number == 0 || autoCompactionRetention.isEmpty { return nil }
      switch autoCompactionMode {
      case "revision":
        guard let number, number > 0 else {
          throw OptionsError("--auto-compaction-retention must be a number of revisions")
        }
        return .revisions(number)
      default:
        let hours = number.flatMap { $0 <= ServerOptions.mostHours ? $0 : nil }
        let time = hours.map { .seconds($0 * 3600) } ?? Duration(goText: autoCompactionRetention)
        guard let time, (.seconds(1) ... .seconds(ServerOptions.mostHours * 3600)).contains(time)
        else {
          throw OptionsError(
            "--auto-compaction-retention must be a duration such as 1h30m, or a number of "
              + "hours, at most \(ServerOptions.mostHours)")
        }
        return .periodic(time)
      }
    }
  }

  private var integrityInterval: Duration? {
    get throws {
      if corruptCheckTime == "0" { return nil }
      guard let time = Duration(goText: corruptCheckTime), time >= .zero else {
        throw OptionsError(
          "--corrupt-check-time must be a duration such as 1h or 30m, or 0 to disable the check")
      }
      return time == .zero ? nil : time
    }
  }

  var advertisedPeerURLs: [String] {
    initialAdvertisePeerURLs.isEmpty ? listenPeerURLs : initialAdvertisePeerURLs
  }

  /// Returns the members that the settings name, and this one among them.
  ///
  /// - Throws: `OptionsError` if the settings contradict each other.
  func statedMembers() throws -> (all: [Peer], own: Peer) {
    let setting =
      initialCluster.isEmpty
      ? advertisedPeerURLs.map { "\(name)=\($0)" }.joined(separator: ",") : initialCluster
    guard !name.isEmpty, !name.unicodeScalars.contains(where: { $0.value < 0x20 }) else {
      throw OptionsError("--name must be a single line, and must not be empty")
    }
    let peers = try members(of: setting)
    guard let own = peers.first(where: { $0.name == name }) else {
      throw OptionsError(
        "--initial-cluster lists \(peers.map(\.name).joined(separator: ", ")), but this "
          + "member's --name is '\(name)'")
    }
    guard Set(own.urls) == Set(advertisedPeerURLs) else {
      throw OptionsError(
        "--initial-cluster has \(own.urls.joined(separator: ",")) for '\(name)', but "
          + "--initial-advertise-peer-urls is \(advertisedPeerURLs.joined(separator: ","))")
    }
    return (peers, own)
  }

  /// Returns the configuration of a founder. Founders with equal settings get the same cluster id.
  func foundedConfiguration() throws -> ClusterConfiguration {
    let (peers, own) = try statedMembers()
    return try complete(
      ClusterConfiguration(
        clusterID: clusterID(of: peers), id: own.id, founders: peers,
        clientURLs: advertisedClientURLs, dataDirectory: dataDirectory))
  }

  /// Returns the IDs of the clusters that the first members of `--initial-cluster` would bootstrap,
  /// for every number of them.
  func bootstrappedClusterIDs() throws -> Set<UInt64> {
    let peers: [Peer] = try statedMembers().all
    return Set(peers.indices.map { clusterID(of: Array(peers[...$0])) })
  }

  var advertisedClientURLs: [String] {
    advertiseClientURLs.isEmpty ? listenClientURLs : advertiseClientURLs
  }

  /// Checks the settings that do not depend on the cluster's members, and adds them to a
  /// configuration.
  func complete(_ configuration: ClusterConfiguration) throws -> ClusterConfiguration {
    guard dataDirectory.isEmpty == false else { throw OptionsError("--data-dir is empty") }
    guard heartbeatMilliseconds > 0, electionMilliseconds / 5 >= heartbeatMilliseconds else {
      throw OptionsError(
        "--election-timeout (\(electionMilliseconds) ms) must be at least 5 times "
          + "--heartbeat-interval (\(heartbeatMilliseconds) ms)")
    }
    guard electionMilliseconds <= ServerOptions.mostElectionMilliseconds else {
      throw OptionsError(
        "--election-timeout must be at most \(ServerOptions.mostElectionMilliseconds) ms")
    }
    let mostSeconds = ServerOptions.mostHours * 3600
    guard authTokenTTL > 0, authTokenTTL <= mostSeconds else {
      throw OptionsError("--auth-token-ttl must be a number of seconds, at most \(mostSeconds)")
    }
    guard let rule = BootstrapRule(rawValue: bootstrapRequires) else {
      throw OptionsError("--bootstrap-requires must be 'quorum' or 'all'")
    }
    var configuration = configuration
    // New members may be a quorum of --initial-cluster while the cluster is unreachable.
    configuration.bootstrapRule = autoJoin == nil ? rule : .all
    let most = ClusterLimits().commandBytes
    guard (1 << 10...most).contains(maxRequestBytes) else {
      throw OptionsError("--max-request-bytes must be between 1024 and \(most)")
    }
    configuration.limits.commandBytes = maxRequestBytes
    configuration.autoCompaction = try autoCompaction
    configuration.integrityInterval = try integrityInterval
    configuration.tokenLifetime = .seconds(authTokenTTL)
    configuration.heartbeatInterval = .milliseconds(heartbeatMilliseconds)
    configuration.electionTimeout = .milliseconds(electionMilliseconds)
    configuration.limits.quotaBytes = ServerOptions.quota(of: quotaBackendBytes)
    configuration.limits.entriesBeforeCompaction = min(max(1, snapshotCount), 1 << 40)
    return configuration
  }

  /// Returns the limit that etcd's setting stands for: 0 for the default, and a negative number for
  /// none.
  private static func quota(of bytes: Int64) -> Int64 {
    bytes == 0 ? 2 << 30 : bytes < 0 ? .max : bytes
  }

  private func members(of setting: String) throws -> [Peer] {
    var urls: [String: [String]] = [:]
    var names: [String] = []
    for part in setting.split(separator: ",") {
      guard let equals = part.firstIndex(of: "="), equals != part.startIndex else {
        throw OptionsError("--initial-cluster: '\(part)' is not of the form NAME=URL")
      }
      let name = String(part[..<equals])
      let url = String(part[part.index(after: equals)...])
      guard PeerAddress(url: url) != nil else {
        throw OptionsError("--initial-cluster: '\(url)' is not of the form http://HOST:PORT")
      }
      if urls[name] == nil { names.append(name) }
      urls[name, default: []].append(url)
    }
    let all = urls.values.flatMap { $0 }
    guard Set(all).count == all.count else {
      throw OptionsError("--initial-cluster has the same URL for two members")
    }
    return names.map { name in
      let own = urls[name, default: []].sorted()
      return Peer(id: memberID(of: own), name: name, urls: own)
    }
  }

  private func memberID(of urls: [String]) -> MemberID {
    MemberID(fingerprint((urls + [initialClusterToken]).joined(separator: "\n")))
  }

  private func clusterID(of peers: [Peer]) -> UInt64 {
    fingerprint(
      peers.map(\.id.description).sorted().joined(separator: "\n") + "\n" + initialClusterToken)
  }

  /// Returns the first eight bytes of the text's SHA-256 as a number. It is never 0, which means
  /// "none" in messages.
  private func fingerprint(_ text: String) -> UInt64 {
    let digest = SHA256.hash(data: Array(text.utf8))
    return max(1, digest.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
  }
}
