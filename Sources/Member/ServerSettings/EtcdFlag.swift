/// Meaning of an etcd server flag (3.4 to 3.6) for `configsync server`.
enum EtcdFlag {
  /// Form of a flag: a boolean never takes the next argument as its value.
  enum Form { case boolean, value }

  /// The server has the same flag, under this name.
  case own(String, Form)
  /// The server ignores the flag, whatever its value.
  case withoutEffect(Form)
  /// The flag asks for an unsupported feature and is an error, unless it has one of the harmless
  /// values. The text is the reason.
  case unsupported(Form, unless: Set<String>, String)

  var form: Form {
    switch self {
    case .own(_, let form), .withoutEffect(let form), .unsupported(let form, _, _): form
    }
  }

  /// Returns the flag with a name without dashes; nil if etcd has no such flag.
  static func named(_ name: String) -> EtcdFlag? {
    all[name] ?? experimental(name).flatMap { all[$0] }
  }

  /// The name of each flag, sorted.
  static var names: [String] { all.keys.sorted() }

  /// Returns the name behind `experimental-`. etcd drops this prefix when a feature becomes stable.
  private static func experimental(_ name: String) -> String? {
    let prefix = "experimental-"
    return name.hasPrefix(prefix) ? String(name.dropFirst(prefix.count)) : nil
  }

  private static let all: [String: EtcdFlag] = {
    var all: [String: EtcdFlag] = [:]
    for name in ownValues { all[name] = .own(name, .value) }
    for name in booleansWithoutEffect { all[name] = .withoutEffect(.boolean) }
    for name in valuesWithoutEffect { all[name] = .withoutEffect(.value) }
    for name in switches { all[name] = .own(name, .boolean) }
    for (name, harmless, reason) in otherUnsupported {
      all[name] = .unsupported(.value, unless: harmless, reason)
    }
    all["enable-grpc-gateway"] = .unsupported(
      .boolean, unless: ["true"], "the JSON gateway is always enabled")
    return all
  }()

  private static let ownValues = [
    "name", "data-dir", "listen-client-urls", "advertise-client-urls", "listen-metrics-urls",
    "listen-peer-urls", "initial-advertise-peer-urls", "initial-cluster", "initial-cluster-token",
    "initial-cluster-state", "snapshot-count", "quota-backend-bytes", "auth-token",
    "auth-token-ttl", "bcrypt-cost", "watch-progress-notify-interval", "auto-compaction-mode",
    "auto-compaction-retention", "corrupt-check-time", "max-txn-ops", "max-request-bytes",
    "heartbeat-interval", "election-timeout", "log-level", "log-format", "cert-file", "key-file",
    "trusted-ca-file", "client-crl-file", "client-cert-allowed-hostname", "peer-cert-file",
    "peer-key-file", "peer-trusted-ca-file", "peer-crl-file", "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname", "cipher-suites", "tls-min-version", "cors", "host-whitelist",
  ]

  private static let booleansWithoutEffect = [
    "pre-vote", "strict-reconfig-check", "enable-v2", "debug", "enable-pprof",
    "enable-log-rotation", "initial-election-tick-advance", "socket-reuse-port",
    "socket-reuse-address", "next-cluster-version-compatible", "unsafe-no-fsync",
    "initial-corrupt-check", "compact-hash-check-enabled", "enable-lease-checkpoint",
    "enable-lease-checkpoint-persist", "memory-mlock", "txn-mode-write-with-shared-buffer",
    "stop-grpc-service-on-defrag", "peer-skip-client-san-verification",
    "client-skip-client-san-verification",
    "enable-distributed-tracing", "discovery-insecure-transport",
    "discovery-insecure-skip-tls-verify",
  ]

  private static let valuesWithoutEffect = [
    "logger", "log-outputs", "log-output", "log-package-levels", "log-rotation-config-json",
    "metrics", "feature-gates", "max-snapshots", "max-wals", "snapshot-catchup-entries",
    "snapshot-catch-up-entries", "backend-bbolt-freelist-type", "backend-batch-interval",
    "backend-batch-limit", "max-concurrent-streams", "grpc-keepalive-min-time",
    "grpc-keepalive-interval", "grpc-keepalive-timeout", "raft-read-timeout",
    "raft-write-timeout", "enable-v2v3", "v2-deprecation", "self-signed-cert-validity",
    "compact-hash-check-time",
    "compaction-batch-limit", "compaction-sleep-interval", "downgrade-check-time",
    "warning-apply-duration", "warning-unary-request-duration",
    "bootstrap-defrag-threshold-megabytes", "distributed-tracing-address",
    "distributed-tracing-service-name", "distributed-tracing-instance-id",
    "distributed-tracing-sampling-rate", "discovery-fallback", "discovery-proxy",
    "discovery-srv-name", "discovery-dial-timeout", "discovery-request-timeout",
    "discovery-keepalive-time", "discovery-keepalive-timeout", "discovery-cert", "discovery-key",
    "discovery-cacert", "discovery-user", "discovery-password", "proxy-failure-wait",
    "proxy-refresh-interval", "proxy-dial-timeout", "proxy-write-timeout", "proxy-read-timeout",
  ]

  private static let switches = [
    "auto-tls", "peer-auto-tls", "client-cert-auth", "peer-client-cert-auth", "force-new-cluster",
  ]

  private static let otherUnsupported: [(name: String, unless: Set<String>, reason: String)] = [
    ("client-cert-file", [""], "--cert-file is used instead"),
    ("client-key-file", [""], "--key-file is used instead"),
    ("client-cert-allowed-cn", [""], "use roles to control what a user may do"),
    ("peer-client-cert-file", [""], "--peer-cert-file is used instead"),
    ("peer-client-key-file", [""], "--peer-key-file is used instead"),
    ("ca-file", [""], "it was renamed to --trusted-ca-file"),
    ("peer-ca-file", [""], "it was renamed to --peer-trusted-ca-file"),
    ("tls-max-version", ["", "TLS1.3"], "the highest version that both sides support is used"),
    ("wal-dir", [""], "the log is always stored in --data-dir"),
    ("listen-client-http-urls", [""], "the client port serves both gRPC and HTTP"),
    ("discovery", [""], "list the members in --initial-cluster"),
    ("discovery-srv", [""], "list the members in --initial-cluster"),
    ("discovery-endpoints", [""], "list the members in --initial-cluster"),
    ("discovery-token", [""], "list the members in --initial-cluster"),
    ("proxy", ["off"], "the server always runs as a member"),
    ("max-learners", ["1"], "a cluster can have at most one learner"),
  ]
}
