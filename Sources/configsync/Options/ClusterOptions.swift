import ArgumentParser
import Bootstrap
import Checkout
import ConfigSyncClient
import Foundation
import Identity
import KeyServices
import OpenID
import Operations
import Reconciler
import RecordModel
import Records
import Sidecar
import StoreModel

/// Flags for the connection to the cluster. Environment variables and a context fill in the rest.
struct ClusterOptions: ParsableArguments {
  @Option(
    name: .customLong("context"),
    help: ArgumentHelp(
      "The saved context to use, instead of the current one.", valueName: "context"))
  private var contextFlag: String?

  @Option(
    name: [.customLong("endpoints"), .customShort("e")],
    help: ArgumentHelp(
      "The cluster's client URLs, comma-separated. Default: the context's, or "
        + "\(ResolvedConnection.defaultEndpoint).", valueName: "endpoints"))
  private var endpointsFlag: String?

  @Option(
    name: .customLong("user"),
    help: ArgumentHelp(
      "NAME or NAME:PASSWORD to authenticate with, if permissions are enabled.", valueName: "user"))
  private var userFlag: String?

  @Option(
    name: .customLong("password"),
    help: ArgumentHelp(
      "The password. If --user includes none, you are prompted for it on a terminal.",
      valueName: "password"))
  private var passwordFlag: String?

  @Option(
    name: .customLong("token-file"),
    help: ArgumentHelp(
      "A file with an OIDC token to authenticate with, instead of --user.", valueName: "token-file")
  )
  private var tokenFileFlag: String?

  @Option(
    name: .customLong("cacert"),
    help: ArgumentHelp(
      "A PEM file with the CAs that verify https endpoints, instead of the system CAs.",
      valueName: "cacert"))
  private var cacertFlag: String?

  @Option(
    name: .customLong("cert"),
    help: ArgumentHelp("A PEM file with the client certificate.", valueName: "cert"))
  private var certFlag: String?

  @Option(
    name: .customLong("key"),
    help: ArgumentHelp("A PEM file with the private key for --cert.", valueName: "key"))
  private var keyFlag: String?

  @Flag(
    name: .customLong("insecure-skip-tls-verify"),
    help:
      "Skip server certificate verification. An attacker can then read and modify all traffic.")
  private var skipsVerificationFlag: Bool = false

  private(set) var variables: ConnectionSettings = .fromEnvironment()
  var defaultContext: ResolvedConnection.DefaultContext = .current

  /// True for another cluster of the group, about which the user is never asked.
  private(set) var isOtherCluster: Bool = false

  /// Returns the options for another cluster of the group, which gets nothing from flags or environment variables.
  func ofOtherCluster(_ context: String) -> ClusterOptions {
    var other: ClusterOptions = self
    (other.contextFlag, other.endpointsFlag) = (context, nil)
    (other.userFlag, other.passwordFlag, other.tokenFileFlag) = (nil, nil, nil)
    (other.cacertFlag, other.certFlag, other.keyFlag) = (nil, nil, nil)
    other.skipsVerificationFlag = false
    other.variables = ConnectionSettings()
    other.isOtherCluster = true
    return other
  }

  /// Plain HTTP would ignore `--key`, which people mistake for a flag that selects a config key.
  func validate() throws {
    guard keyFlag?.isEmpty == false, cert.isEmpty else { return }
    throw ValidationError(
      "--key is the private key of a TLS certificate, and needs --cert. If the command can select a config key, give its name as --prefix or as an argument"
    )
  }

  var flags: ConnectionSettings {
    ConnectionSettings(
      context: contextFlag, endpoints: endpointsFlag, user: userFlag, password: passwordFlag,
      tokenFile: tokenFileFlag, cacert: cacertFlag, cert: certFlag, key: keyFlag,
      skipsVerification: skipsVerificationFlag)
  }

  /// The endpoints to connect to. Setting them has the effect of `--endpoints`.
  var endpoints: String {
    get { connection.endpoints }
    set { endpointsFlag = newValue }
  }

  var user: String { connection.settings.user ?? "" }
  var tokenFile: String { connection.settings.tokenFile ?? "" }
  var cert: String { connection.settings.cert ?? "" }
  var insecureSkipTlsVerify: Bool { connection.settings.skipsVerification }

  var tls: TLSSettings {
    let given: ConnectionSettings = connection.settings
    var settings: TLSSettings = TLSSettings()
    settings.certificateFile = given.cert ?? ""
    settings.keyFile = given.key ?? ""
    settings.authorityFile = given.cacert ?? ""
    settings.skipsVerification = given.skipsVerification
    return settings
  }

  /// Returns the credentials from the flags, the context or the stored login.
  ///
  /// - Parameter ask: gets a prompt and returns the password, if a user is given without one.
  /// - Throws: `CommandFailure` if the context can't be used, or there is no terminal to ask on.
  func credentials(ask: (String) throws -> String = { try askPassword($0) }) throws
    -> ClientCredentials?
  {
    try checkContext()
    let user: String = user
    guard !user.isEmpty else {
      guard tokenFile.isEmpty else { return ClientCredentials(tokenFile: tokenFile) }
      return loginCredentials ?? variableCredentials
    }
    if let colon = user.firstIndex(of: ":") {
      return ClientCredentials(
        user: String(user[..<colon]), password: String(user[user.index(after: colon)...]))
    }
    var password: String = connection.settings.password ?? ""
    if password.isEmpty, !connection.passwordFile.isEmpty {
      password = String(try PrivateFile.read(connection.passwordFile).prefix { !$0.isNewline })
    }
    guard !password.isEmpty || !isOtherCluster else {
      throw CommandFailure(.unknown, "its user has no password file")
    }
    return ClientCredentials(
      user: user, password: password.isEmpty ? try ask("Password for \(user): ") : password)
  }

  /// The credentials of `CONFIGSYNC_TOKEN`; nil without it, or beside a certificate.
  private var variableCredentials: ClientCredentials? {
    guard cert.isEmpty, let token: String = connection.settings.token, !token.isEmpty else {
      return nil
    }
    ProgramEnvironment.withholdToken()
    return ClientCredentials(token: token)
  }

  /// Name of the operator for records: the user of the cluster, by name or by certificate, or else of
  /// this machine.
  var operatorName: String { signedInName ?? NSUserName() }

  /// Returns the name for the audit trail. `--by` can't hide the user who has signed in.
  func operatorName(given name: String?) -> String {
    guard let name, !name.isEmpty, name != operatorName else { return operatorName }
    return signature(claiming: name, by: signedInName)
  }

  private var signedInName: String? {
    let user = user.prefix { $0 != ":" }
    return user.isEmpty ? storedLogin?.user ?? certifiedName : String(user)
  }

  /// The user that `--cert` names; nil without one.
  private var certifiedName: String? {
    guard !cert.isEmpty, let own = try? TLSIdentity(tls).own else { return nil }
    return own.user(byCommonName: false) ?? own.commonName
  }

  /// Runs `body` with a client of the given endpoints.
  ///
  /// - Throws: `CommandFailure` with exit code 1 if the cluster refuses a request, otherwise 2.
  func withClient<Result: Sendable>(
    _ body: @Sendable (ConfigClient) async throws -> Result
  ) async throws -> Result {
    try await ClusterOptions.withClient(
      endpoints.commaSeparated, credentials: try credentials(), tls: tls, body)
  }

  /// Time after which a read is given up if no endpoint knows a leader.
  private static let patience = Duration.seconds(3)

  /// Runs `body`, which only reads, with a client of the given endpoints.
  ///
  /// - Throws: `CommandFailure` as `withClient`, and soon if the cluster has no leader.
  func withReadingClient<Result: Sendable>(
    _ body: @escaping @Sendable (ConfigClient) async throws -> Result
  ) async throws -> Result {
    try await withClient { client in
      try await withThrowingTaskGroup(of: Result.self) { group in
        group.addTask { try await body(client) }
        group.addTask { throw try await lackOfLeader(client) }
        defer { group.cancelAll() }
        guard let result = try await group.next() else { throw CancellationError() }
        return result
      }
    }
  }

  /// Returns once the cluster has no leader for some time. Another cluster of the group must also keep responding.
  private func lackOfLeader(_ client: ConfigClient) async throws -> CommandFailure {
    while true {
      try await Task.sleep(for: Self.patience)
      let endpoints = await client.statuses()
      let answers = endpoints.compactMap { try? $0.status.get() }
      if answers.isEmpty, isOtherCluster { return CommandFailure(.unknown, "no member responds") }
      guard !answers.isEmpty, answers.allSatisfy({ $0.leader == 0 }) else { continue }
      return CommandFailure(
        .unknown,
        "the cluster has no leader, so it can't respond (\(answers.count) of \(endpoints.count) endpoints are up): "
          + "start the other members, or read from a single member with 'get --serializable'")
    }
  }

  /// Number of given endpoints. Their results come first in `withClientOfAllMembers`.
  var endpointCount: Int { endpoints.commaSeparated.count }

  /// Runs `body` with a client of every member: first the given endpoints, then the client URL of
  /// each member that they do not reach.
  func withClientOfAllMembers<Result: Sendable>(
    _ body: @Sendable (ConfigClient) async throws -> Result
  ) async throws -> Result {
    let (given, credentials) = (endpoints.commaSeparated, try credentials())
    let tls = tls
    return try await ClusterOptions.withClient(given, credentials: credentials, tls: tls) {
      client in
      try await client.withAllMembers(tls: tls, body)
    }
  }

  static func withClient<Result: Sendable>(
    _ endpoints: [String], credentials: ClientCredentials? = nil, tls: TLSSettings = TLSSettings(),
    _ body: @Sendable (ConfigClient) async throws -> Result
  ) async throws -> Result {
    do {
      return try await ConfigClient.$writeObserver.withValue(.init(didWrite: noteWrite)) {
        try await withConfigClient(endpoints: endpoints, credentials: credentials, tls: tls, body)
      }
    } catch {
      let own = tls.certificateFile.isEmpty ? nil : try? TLSIdentity(tls).own
      let user = credentials?.tokenFile == nil ? credentials?.user : nil
      throw CommandFailure(error, user: user, certified: own?.user(byCommonName: false))
    }
  }
}

extension CommandFailure {
  /// Creates the failure of a command whose work with the cluster has failed, with what helps.
  init(_ error: any Error, user: String?, certified: String? = nil) {
    switch error {
    case let failure as CommandFailure: self = failure
    case let reason as ConfigRejection: self.init(.no, printableLine(reason.description))
    case let error as OperationError: self.init(error)
    case let error as HistoryResolver.Failure: self.init(error)
    case is CancellationError: self.init(.unknown, "interrupted")
    case ReconcileError.target(let failure):
      self.init(failure, message: "\(error)", user: user, certified: certified)
    case let error as ReconcileError: self.init(error.isRefusal ? .no : .unknown, "\(error)")
    case let error as ClientError where error.detail != nil && error.cause == .unauthenticated:
      self.init(.no, printableLine(error.detail ?? ""))
    case let error as ClientError:
      self.init(StoreFailure(error), message: "\(error)", user: user, certified: certified)
    case let failure as StoreFailure:
      self.init(failure, message: "\(failure)", user: user, certified: certified)
    case let error as CocoaError where error.code == .fileWriteOutOfSpace:
      self.init(.unknown, "can't write the file: its disk is full")
    default: self.init(.unknown, "\(error)")
    }
  }

  private init(_ failure: StoreFailure, message: String, user: String?, certified: String?) {
    let cause: FailureCause = failure.kind == .unknownOutcome ? .other : failure.cause
    self.init(
      failure.kind == .refused ? .no : .unknown,
      CommandFailure.advised(message, cause: cause, user, certified))
  }

  /// A user who is denied can rarely read which roles an access.yaml manages.
  private static let grantAdvice: String =
    "Grant it in access.yaml, or with 'configsync auth role grant' if no such file manages the roles"

  /// Returns a message of the cluster in this program's words, if there is advice to give.
  private static func advised(
    _ message: String, cause: FailureCause, _ user: String?, _ certified: String?
  ) -> String {
    if cause == .connectionFailed || cause == .noResponse {
      guard ClusterOptions.contextNote == nil else { return message }
      return
        "\(message). Start a cluster with 'configsync dev', or select one with --endpoints, "
        + "CONFIGSYNC_ENDPOINTS or --context. With TLS, the URL must start with https://"
    }
    if message.contains("future revision") {
      return message + ": 'configsync log' lists the revisions"
    }
    if cause == .compacted {
      return message + ": 'configsync history KEY' reads older values from Git"
    }
    if cause == .unauthenticated, message.contains(" certificate ") {
      return printableLine(message)
    }
    if user == nil, let certified, cause == .unauthenticated {
      return
        "the certificate is for user '\(printableLine(certified))', but the cluster has no such user"
    }
    if user == nil, cause == .unauthenticated {
      return "authentication is required: pass --user, or run 'configsync login'"
    }
    if cause == .permissionDenied, message.contains(/: (user '.*'|this user) .*: etcdserver:/) {
      let advice: String = ". " + Self.grantAdvice
      return printableLine(message) + (message.contains(" has no permission to ") ? advice : "")
    }
    if cause == .permissionDenied {
      return
        "\(user.map { "user '\(printableLine($0))'" } ?? "this user") has no permission for this request. "
        + "\(Self.grantAdvice) (\(message))"
    }
    if cause == .rootMissing {
      return
        "create the root user first: configsync auth user add root && configsync auth user give-role root root"
    }
    return message
  }
}

/// Asks for a password on the terminal without showing it.
///
/// - Throws: `CommandFailure` if there is no terminal.
func askPassword(
  _ prompt: String, or ways: String = "--user NAME:PASSWORD, --password or CONFIGSYNC_PASSWORD"
) throws -> String {
  guard isatty(STDIN_FILENO) == 1, let typed = getpass(prompt) else {
    throw CommandFailure(.unknown, "can't prompt for a password without a terminal: use \(ways)")
  }
  return String(cString: typed)
}
