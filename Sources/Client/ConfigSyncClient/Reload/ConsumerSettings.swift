import Crypto
import Foundation
import HostSystem
public import Identity
public import Logging
package import RecordModel

/// The keys that a service follows, and its way to the cluster.
public struct ConsumerSettings: Sendable {
  /// The file with the last configuration that the service has accepted.
  public struct Cache: Hashable, Sendable {
    /// The treatment of secret values.
    public enum Secrets: Hashable, Sendable {
      /// Secrets are not written, and a file that lacks some serves no start.
      case required
      /// Secrets are not written, and the service starts without them.
      case dispensable
      /// The file is encrypted by the at least 32 random bytes of a key file, such as a credential of systemd.
      case encrypted(keyFile: String)
    }

    public var file: String
    public var secrets: Secrets

    public init(file: String, secrets: Secrets = .required) {
      (self.file, self.secrets) = (file, secrets)
    }
  }

  /// URLs of the members, such as `https://10.0.0.1:2379`.
  public var endpoints: [String]
  /// The folder of the keys, such as `/production/api/`. A missing slash at its end is added.
  public var prefix: String
  /// Further prefixes, whose keys are delivered together with those of `prefix`.
  package var otherPrefixes: [String] = []
  /// True if a prefix without a final slash also stands for the key of that name.
  package var includesOwnKeys: Bool = false
  public var credentials: ClientCredentials?
  /// The files for endpoints with `https`. The client reads them again when they are renewed.
  public var tls = TLSSettings()
  /// Limit for one request to one endpoint.
  public var timeout = Duration.seconds(10)
  /// The name of this instance in `configsync status`; nil if it is to write no record into the store.
  ///
  /// The name also decides how early a staged rollout selects the instance, so it should survive a restart. With the
  /// default, only the host name counts. An instance without a record is never a canary.
  public var instance: String? = ConsumerSettings.hostAndProcess
  /// Labels by which the steps of a staged rollout select this instance, such as `["zone": "a"]`.
  public var labels: [String: String] = [:]
  /// False if the instance must get only live commits.
  package var mayBeCanary: Bool = true
  /// The name of the program, such as `web` or `worker`. Each declared program of a prefix gets a canary. The default
  /// is `CONFIGSYNC_PROGRAM`.
  public var program: String? = ConsumerEnvironment.current.program
  /// True for a job, which reads the live keys once and is never a canary. The default is `CONFIGSYNC_ONCE`.
  public var isJob: Bool = ConsumerEnvironment.current.isJob ?? false
  /// True to get live keys, but take no part in `status`, `wait` and rollouts, whatever `instance` is. The default is
  /// `CONFIGSYNC_NO_RECORD`.
  public var noRecord: Bool = ConsumerEnvironment.current.writesNoRecord ?? false
  /// The tag of the command under `exec`; nil for other consumers.
  package var command: ProgramTag?
  /// See the same properties of `ConsumerRecord`.
  package var isLibrary: Bool = true
  package var isInTerminal: Bool = false
  /// True if new keys restart the service, and so test its startup.
  package var restartsService: Bool = false
  /// False if the consumer may already have newer keys than a relay that can't reach the cluster.
  package var startsFromStaleKeys: Bool = true
  /// True if others depend on the instance, so that it is missed until an operator retires it.
  package var isPermanent: Bool = false
  /// Time after which the record of an instance that has crashed disappears.
  public var recordLifetime = Duration.seconds(30)
  public var cache: Cache?
  /// Names of keys and folders below the prefix that are secret although the store does not encrypt them, as in etcd.
  public var secrets: [String] = []
  /// Time without a further change before a change is applied; zero to apply every revision at once.
  public var quietPeriod = Duration.zero
  /// Pause before a rejected configuration is tried again; nil to wait for the next change.
  public var retryPause: Duration? = ConsumerLimits.retryPause
  public var logger = Logger(label: "configsync")
  /// If set, the keys come from here, and no cluster is contacted.
  package var feed: LocalKeys.Feed?

  public init(endpoints: [String], prefix: String) {
    (self.endpoints, self.prefix) = (endpoints, prefix)
  }

  /// The folder of each prefix, and its key if that is followed too.
  package var scopes: [(folder: String, key: String?)] {
    ([prefix] + otherPrefixes).map { given in
      let folder: String = ConfigKeys.folder(given)
      return (folder, includesOwnKeys && folder.utf8.count > given.utf8.count ? given : nil)
    }
  }

  /// Returns true if `secrets` covers a key.
  func isSecret(name: String, below folder: String) -> Bool {
    secrets.contains { ConfigKeys.name(name, below: folder, isIn: $0) }
  }

  var leaseSeconds: Int64 { max(1, recordLifetime.components.seconds) }

  /// The facts by which a rollout selects the instance; nil if it is never a canary.
  var canaryProfile: CanaryProfile? {
    guard let instance, mayBeCanary, !noRecord, !isLibraryJob else { return nil }
    let name: String = instance == Self.hostAndProcess ? Self.host : instance
    var profile = CanaryProfile(name: name, labels: labels, leaseSeconds: Int(leaseSeconds))
    profile.isInTerminal = isInTerminal ? true : nil
    return profile
  }

  var isLibraryJob: Bool { isLibrary && isJob }

  var programTag: ProgramTag? {
    guard let tag: ProgramTag = command?.declared(as: program) else {
      return ProgramTag(declared: program, isJob: isJob)
    }
    return isJob ? tag.asJob : tag
  }

  /// Creates the settings of a command, which takes its program and its kind only from its own flags.
  package static func ofCommand(endpoints: [String], prefix: String) -> ConsumerSettings {
    var settings = ConsumerSettings(endpoints: endpoints, prefix: prefix)
    settings.program = nil
    settings.isJob = false
    settings.noRecord = false
    settings.isLibrary = false
    return settings
  }

  private static var hostAndProcess: String { "\(host):\(getpid())" }

  /// `ProcessInfo.hostName` would ask the name service, which may be down with the cluster.
  package static var host: String {
    var name = [CChar](repeating: 0, count: 256)
    gethostname(&name, name.count - 1)
    let host = name.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
    return String(decoding: host, as: UTF8.self)
  }

  /// Runs `body` as `withClient` does, but without a client if there is a `feed`.
  package func withClientUnlessLocal<Value: Sendable>(
    _ client: ConfigClient?, _ body: @Sendable (ConfigClient?) async throws -> Value
  ) async throws -> Value {
    try await feed == nil ? withClient(client, body) : body(nil)
  }

  /// Runs `body` with `client`, or with a client of these settings if it is nil.
  package func withClient<Value: Sendable>(
    _ client: ConfigClient?, _ body: @Sendable (ConfigClient) async throws -> Value
  ) async throws -> Value {
    if let client { return try await body(client) }
    return try await withConfigClient(
      endpoints: endpoints, credentials: credentials, tls: tls, timeout: timeout, body)
  }
}

extension CanaryProfile {
  /// Creates the profile of an instance whose draw is the hash of its name.
  package init(name: String, labels: [String: String], leaseSeconds: Int) {
    let draw: UInt64 = SHA256.hash(data: Data(name.utf8)).prefix(8).reduce(0) {
      $0 << 8 | UInt64($1)
    }
    self.init(
      name: oneLine(name, bytes: ConsumerLimits.reasonBytes), draw: Draw(draw), labels: labels,
      leaseSeconds: leaseSeconds)
  }
}

/// The limits of a consumer.
enum ConsumerLimits {
  /// The time after which keys with a masked secret are read again.
  static let maskedRetry: Duration = .seconds(10)
  /// Segments of a key, and levels of JSON in a value. A deeper key is rejected, and a deeper value is a text.
  static let depth = TypeMark.depthLimit
  /// Revisions that wait for a slow validation. The oldest is dropped: each has all keys.
  static let waitingRevisions = 16
  /// Quiet periods in a row with changes, after which the newest revision is applied anyway.
  static let quietPeriods = 10
  /// Attempts to read all ranges at one revision while compactions interfere. After them the read fails.
  static let readAttempts: Int = 3
  /// Size of a reason, key or name in a log or a record. A longer one is cut.
  static let reasonBytes = 1024
  /// Delays between attempts to reach the cluster.
  static let backoff: Backoff = Backoff(initial: .milliseconds(200), maximum: .seconds(5))
  /// Time that a selected consumer waits for its trial marker before it starts on the live keys.
  static let markerTime: Duration = .seconds(3)
  /// Failed attempts in a row after which the service is alerted.
  static let failuresUntilAlert = 3
  /// Pause before rejected live keys are offered again, in case the cause was temporary.
  static let retryPause: Duration = .seconds(20)
  /// Pause after the store has denied the permission to write the record.
  static let deniedPause = Duration.seconds(15)
  /// Delays between attempts to read the selections, while the user lacks the permission.
  static let candidateAccess: Backoff = Backoff(initial: .seconds(30), maximum: .seconds(1800))
  /// Trial markers of earlier leases that are still to be deleted. Older ones are left to the reconciler.
  static let obsoleteMarkers: Int = 32
  /// Time after which the record shows a revision that is still being put to use.
  static let slowUse = Duration.milliseconds(100)
  /// Time for each endpoint to remove the record at the end. After it, the record ends with its lease.
  static let farewell = Duration.seconds(2)
}
