import ArgumentParser
import ConfigSyncClient
import Foundation
import Identity
import Logging
import Relay

struct RelayCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "relay", abstract: "Serve a replica of some prefixes over the etcd API and HTTP.",
    discussion: """
      A relay takes watches and reads off the cluster, summarizes the reports of its consumers, and \
      keeps serving while the cluster is unreachable. --endpoints may name members, etcd 3.5.13 or \
      later, or other relays. Runs until interrupted.

      Example:
        configsync relay --prefix /production/ --data-dir relay --listen-http http://127.0.0.1:2391
      """, subcommands: [Retire.self])

  @Option(
    name: [.long, .customShort("p")],
    help: "A key prefix to replicate, such as /production/. Repeatable.")
  var prefix: [String] = []

  @Option(help: "The relay's name in 'status'. Default: the host name.")
  var name: String = environment("NAME", "")

  @Option(
    help: ArgumentHelp(
      "A label of the relay, and a default for instances that poll it over HTTP. Repeatable.",
      valueName: "key=value"))
  var label: [String] = []

  @Option(
    help: "The directory for a saved replica, from which the relay starts without the cluster.")
  var dataDir: String = environment("DATA_DIR", "")

  @Option(
    help:
      "A file with a 32-byte random key that encrypts the saved replica. Without it, encrypted values are not saved."
  )
  var cacheKeyFile: String?

  @Option(
    help: "The URLs to listen on for etcd clients, consumers and other relays, comma-separated.")
  var listenClientUrls: String = environment("LISTEN_CLIENT_URLS", "http://127.0.0.1:2390")

  @Option(
    help:
      "The URLs in the member list, for clients that discover endpoints. Default: the listen URLs.")
  var advertiseClientUrls: String = environment("ADVERTISE_CLIENT_URLS", "")

  @Option(
    help: "The URLs to listen on for GET /config/v1/PREFIX and Consul's KV reads, comma-separated.")
  var listenHttp: String = environment("LISTEN_HTTP", "")

  @Option(help: "Further URLs that serve only health and metrics, comma-separated.")
  var listenMetricsUrls: String = environment("LISTEN_METRICS_URLS", "")

  @Flag(
    help: "Let every caller act as the relay's user. Only for loopback addresses and Unix sockets.")
  var trustLocal: Bool = false

  @Flag(
    help:
      "Answer linearizable reads while the cluster is unreachable. Unsafe for locks and elections.")
  var serveStale: Bool = false

  @Flag(help: "Never hold secrets, and forward etcd reads that include one. Over HTTP, those fail.")
  var noSecrets: Bool = false

  @Flag(
    help:
      "Be one instance in staged rollouts, and serve plain etcd clients the candidate while selected."
  )
  var canary: Bool = false

  @Flag(
    help:
      "Write nothing to the store. Consumers then write their own records, and HTTP clients have none."
  )
  var noRecord: Bool = false

  @Option(help: "The maximum size of the live keys, in bytes. Beyond it, the relay is out of sync.")
  var maxBytes: Int = environment("MAX_BYTES", 256 << 20)

  @Option(help: "The memory for recent revisions, from which watches resume, in bytes.")
  var historyBytes: Int = environment("HISTORY_BYTES", 64 << 20)

  @Option(help: "The maximum number of connections of each listener.")
  var maxClientConnections: Int = environment("MAX_CLIENT_CONNECTIONS", 10_000)

  @Option(help: "The maximum number of open requests to /config/v1 and /v1/kv.")
  var maxWaitingRequests: Int = environment("MAX_WAITING_REQUESTS", 10_000)

  @Option(
    name: .customLong("record-ttl"),
    help:
      "The silence after which this relay, or an instance that polls it over HTTP, counts as gone.")
  var recordTTL: TimeSpan = environment("RECORD_TTL", TimeSpan(.seconds(30)))

  @OptionGroup var insecure: InsecureFlag
  @OptionGroup(title: "TLS of the listeners") var tls: RelayTLSOptions
  @OptionGroup(title: "Web pages") var pages: PageOptions
  @OptionGroup(title: "Cluster") var cluster: ClusterOptions
  @OptionGroup var logging: LoggingOptions

  func validate() throws {
    // An unset variable in a script must not replicate every key.
    guard !prefix.contains("") else {
      throw ValidationError("--prefix is empty: use '/' for all keys")
    }
    guard cacheKeyFile == nil || !dataDir.isEmpty else {
      throw ValidationError("--cache-key-file needs --data-dir")
    }
    guard
      [maxBytes, historyBytes, maxClientConnections, maxWaitingRequests].allSatisfy({
        (1...1 << 40).contains($0)
      })
    else {
      throw ValidationError(
        "--max-bytes, --history-bytes, --max-client-connections and --max-waiting-requests must be "
          + "between 1 and 2^40")
    }
    guard !trustLocal || !tls.optionalCertificate.isSet else {
      throw ValidationError(
        "--trust-local checks no token, so it can't be combined with --client-cert-optional")
    }
    guard !canary || !noRecord else {
      throw ValidationError("--canary can't be combined with --no-record")
    }
    try ConsumerOptions.check(recordTTL: recordTTL)
    _ = try ConsumerOptions.labels(in: label)
  }

  func run() async throws {
    guard !prefix.isEmpty else {
      throw CommandFailure(.unknown, "--prefix is required, as in --prefix /production/")
    }
    let logger: Logger = logging.makeLogger("relay")
    let settings: RelaySettings = try settings(logger: logger)
    let ignoreData: @Sendable () -> Void = PrivateData.ignoring(
      directory: dataDir, entries: ["replica", "replica.previous"])
    try await runService(logger) {
      try await RelayServer(settings, logger: logger).run { _ in
        if settings.dataDirectory != nil { ignoreData() }
        tellServiceManager("READY=1", logger: logger)
      }
    }
  }

  private func settings(logger: Logger) throws -> RelaySettings {
    var settings: RelaySettings = RelaySettings(
      endpoints: cluster.endpoints.commaSeparated, prefixes: prefix)
    if !name.isEmpty { settings.name = name }
    settings.labels = try ConsumerOptions.labels(in: label)
    settings.credentials = try cluster.credentials()
    settings.upstreamTLS = cluster.tls
    settings.dataDirectory = dataDir.isEmpty ? nil : dataDir
    settings.cacheKeyFile = cacheKeyFile
    settings.clientURLs = listenClientUrls.commaSeparated
    settings.advertisedURLs = advertiseClientUrls.commaSeparated
    settings.httpURLs = listenHttp.commaSeparated
    settings.metricsURLs = listenMetricsUrls.commaSeparated
    settings.listenerTLS = tls.settings
    settings.isInsecure = insecure.isSet
    settings.pages = pages.policy(logger: logger)
    settings.trustsLocalCallers = trustLocal
    settings.servesStale = serveStale
    settings.holdsSecrets = !noSecrets
    settings.isCanary = canary
    settings.writesRecords = !noRecord
    settings.maxBytes = maxBytes
    settings.historyBytes = historyBytes
    settings.maxConnections = maxClientConnections
    settings.maxWaitingRequests = maxWaitingRequests
    settings.recordLifetime = recordTTL.duration
    return settings
  }
}

/// Flags for the certificates of a relay's listeners, named like a member's.
struct RelayTLSOptions: ParsableArguments {
  @Option(help: "A PEM file with the relay's certificate for https listen URLs.")
  var certFile: String = environment("CERT_FILE", "")

  @Option(help: "A PEM file with the certificate's private key.")
  var keyFile: String = environment("KEY_FILE", "")

  @Option(help: "A PEM file with the CAs that must have signed client certificates.")
  var trustedCaFile: String = environment("TRUSTED_CA_FILE", "")

  @Option(help: "A revocation list (CRL) file for client certificates.")
  var clientCrlFile: String = environment("CLIENT_CRL_FILE", "")

  @OptionGroup var optionalCertificate: OptionalCertificateFlag

  func validate() throws {
    try optionalCertificate.validate(trustedCAFile: trustedCaFile)
    guard trustedCaFile.isEmpty, !clientCrlFile.isEmpty else { return }
    throw ValidationError("--client-crl-file needs --trusted-ca-file")
  }

  var settings: TLSSettings {
    var settings: TLSSettings = TLSSettings()
    settings.certificateFile = certFile
    settings.keyFile = keyFile
    settings.authorityFile = trustedCaFile
    settings.revocationFile = clientCrlFile
    settings.requiresCertificate = !trustedCaFile.isEmpty
    settings.invitesCertificate = optionalCertificate.isSet
    return settings
  }
}
