import ArgumentParser
import ConfigSyncClient
import Daemon
import Foundation
import Identity
import OpenID
import Reconciler
import StoreModel

/// Flags for the connection to the cluster.
struct ClusterOptions: ParsableArguments {
  @Option(
    name: [.long, .customShort("e")], help: "The cluster's client URLs, comma-separated.")
  var endpoints = environment("ENDPOINTS", "http://127.0.0.1:2379")

  @Option(help: "NAME or NAME:PASSWORD to authenticate with, if permissions are enabled.")
  var user = environment("USER", "")

  @Option(help: "The password. If --user includes none, you are prompted for it on a terminal.")
  var password = environment("PASSWORD", "")

  @Option(help: "A file with an OIDC token to authenticate with, instead of --user.")
  var tokenFile = environment("TOKEN_FILE", "")

  @Option(
    help: "A PEM file with the CAs that verify https endpoints, instead of the system CAs.")
  var cacert = environment("CACERT", "")

  @Option(help: "A PEM file with the client certificate.")
  var cert = environment("CERT", "")

  @Option(help: "A PEM file with the private key for --cert.")
  var key = environment("KEY", "")

  @Flag(
    help:
      "Skip server certificate verification. An attacker can then read and modify all traffic.")
  var insecureSkipTlsVerify = false

  var tls: TLSSettings {
    var settings = TLSSettings()
    (settings.certificateFile, settings.keyFile) = (cert, key)
    (settings.authorityFile, settings.skipsVerification) = (cacert, insecureSkipTlsVerify)
    return settings
  }

  /// Returns the credentials from the flags or the stored login, or asks for the password.
  ///
  /// - Throws: `CommandFailure` if a user is given without a password and there is no terminal.
  func credentials() throws -> ClientCredentials? {
    guard !user.isEmpty else {
      return tokenFile.isEmpty ? loginCredentials : ClientCredentials(tokenFile: tokenFile)
    }
    if let colon = user.firstIndex(of: ":") {
      return ClientCredentials(
        user: String(user[..<colon]), password: String(user[user.index(after: colon)...]))
    }
    if !password.isEmpty { return ClientCredentials(user: user, password: password) }
    return ClientCredentials(user: user, password: try askPassword("Password of \(user): "))
  }

  /// Name of the operator for records: the user of the cluster, by name or by certificate, or else of
  /// this machine.
  var operatorName: String {
    let user = user.prefix { $0 != ":" }
    return user.isEmpty ? storedLogin?.user ?? certifiedName ?? NSUserName() : String(user)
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
        group.addTask { throw try await ClusterOptions.lackOfLeader(client) }
        defer { group.cancelAll() }
        guard let result = try await group.next() else { throw CancellationError() }
        return result
      }
    }
  }

  /// Returns once the cluster has no leader for some time.
  private static func lackOfLeader(_ client: ConfigClient) async throws -> CommandFailure {
    while true {
      try await Task.sleep(for: patience)
      let endpoints = await client.statuses()
      let answers = endpoints.compactMap { try? $0.status.get() }
      guard !answers.isEmpty, answers.allSatisfy({ $0.leader == 0 }) else { continue }
      return CommandFailure(
        .unknown,
        "the cluster has no leader, so it can't answer (\(answers.count) of \(endpoints.count) endpoints are up): "
          + "start its other members; 'get --serializable' reads what one member has")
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
      return try await withConfigClient(
        endpoints: endpoints, credentials: credentials, tls: tls, body)
    } catch {
      let own = tls.certificateFile.isEmpty ? nil : try? TLSIdentity(tls).own
      let user = credentials?.tokenFile == nil ? credentials?.user : nil
      var failure = CommandFailure(error, user: user, certified: own?.user(byCommonName: false))
      // Older members don't explain why a certificate names no user.
      if let error = error as? ClientError, error.cause == .unauthenticated, error.detail == nil,
        credentials == nil, let own, own.user(byCommonName: false) == nil
      {
        failure.description +=
          ". A certificate without one URI names a user only if the members run with --client-cert-user cn"
      }
      throw failure
    }
  }
}

extension CommandFailure {
  /// Creates the failure of a command whose work with the cluster has failed, with what helps.
  init(_ error: any Error, user: String?, certified: String? = nil) {
    switch error {
    case let failure as CommandFailure: self = failure
    case let reason as ConfigRejection: self.init(.no, printableLine(reason.description))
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
      self.init(.unknown, "the file can't be written: its disk is full")
    default: self.init(.unknown, "\(error)")
    }
  }

  private init(_ failure: StoreFailure, message: String, user: String?, certified: String?) {
    let cause: FailureCause = failure.kind == .unknownOutcome ? .other : failure.cause
    self.init(
      failure.kind == .refused ? .no : .unknown,
      CommandFailure.advised(message, cause: cause, user, certified))
  }

  /// Returns a message of the cluster in this program's words, if there is advice to give.
  private static func advised(
    _ message: String, cause: FailureCause, _ user: String?, _ certified: String?
  ) -> String {
    if cause == .connectionFailed || cause == .noResponse {
      return
        "\(message). Start a cluster with 'configsync dev', or name yours by --endpoints or "
        + "CONFIGSYNC_ENDPOINTS. With TLS its URL begins with https://"
    }
    if cause == .unauthenticated, message.contains(" certificate ") {
      return printableLine(message)
    }
    if user == nil, let certified, cause == .unauthenticated {
      return "the cluster has no user '\(printableLine(certified))', whom the certificate names"
    }
    if user == nil, cause == .unauthenticated {
      return "the cluster has permissions switched on: pass --user, or run 'configsync login'"
    }
    if cause == .permissionDenied, message.contains(/: (user '.*'|this user) .*: etcdserver:/) {
      let advice: String = ". 'configsync auth role grant' gives it to a role"
      return printableLine(message) + (message.contains(" has no permission to ") ? advice : "")
    }
    if cause == .permissionDenied {
      return
        "\(user.map { "user '\(printableLine($0))'" } ?? "this user") has no permission for this: "
        + "'configsync auth role grant' gives it to a role (\(message))"
    }
    if cause == .rootMissing {
      return
        "create root first: configsync auth user add root && configsync auth user give-role root root"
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
    throw CommandFailure(.unknown, "there is no terminal to ask for a password: give \(ways)")
  }
  return String(cString: typed)
}
