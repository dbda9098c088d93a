import ArgumentParser
import ConfigSyncClient
import Foundation
import KeyServices
import OpenID

struct LoginCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "login",
    abstract: "Sign in to a cluster with single sign-on (OIDC).",
    discussion: """
      The issuer and client ID are discovered from the cluster. Later commands for the same \
      endpoints or context use and refresh the tokens, unless --user or --token-file is given. \
      The tokens are stored in $XDG_STATE_HOME/configsync, by default ~/.local/state/configsync.
      """)

  @Flag(help: "Sign in on another device, with a code. Use this on a machine without a browser.")
  var device: Bool = false

  @Flag(help: "Print the sign-in URL, but do not open a browser.")
  var noBrowser: Bool = false

  @Option(help: "The loopback URL to which the browser returns. Port 0 picks a free port.")
  var redirectUrl: String = environment("REDIRECT_URL", "http://127.0.0.1:2386/callback")

  @Option(help: "The name of the issuer, if the cluster has several.")
  var issuer: String = environment("ISSUER", "")

  @Option(help: "The issuer's URL. Default: from the cluster.")
  var oidcIssuerUrl: String = environment("OIDC_ISSUER_URL", "")

  @Option(help: "The client ID. Default: from the cluster.")
  var oidcClientId: String = environment("OIDC_CLIENT_ID", "")

  @Option(help: "A file with the client secret, if the client is not public.")
  var oidcClientSecretFile: String = environment("OIDC_CLIENT_SECRET_FILE", "")

  @Option(help: "How to send the client secret: auto, client_secret_basic or client_secret_post.")
  var oidcClientAuthMethod: String = environment("OIDC_CLIENT_AUTH_METHOD", "auto")

  @Option(help: "The scopes to request, comma-separated. Default: from the cluster and the issuer.")
  var oidcScopes: String = environment("OIDC_SCOPES", "")

  @Option(
    help: "A PEM file with the CAs that verify the issuer's certificate, instead of the system CAs."
  )
  var oidcCaFile: String = environment("OIDC_CA_FILE", "")

  @OptionGroup(title: "Cluster") var cluster: ClusterOptions

  func run() async throws {
    guard let store: LoginStore = .standard else {
      throw CommandFailure(.unknown, "can't store the tokens: set HOME or XDG_STATE_HOME")
    }
    let redirect: LoopbackRedirect = try LoopbackRedirect(url: redirectUrl)
    try cluster.checkContext()
    try checkSettings()
    // A store that can't be written should fail before the person signs in.
    try await store.update { _ in }
    let (id, offer) = try await withClient(credentials: nil) { client in
      (try await client.clusterIDForLogin(), try await client.signIn())
    }
    guard offer?.isAuthEnabled != false else {
      throw CommandFailure(.no, "authentication is disabled in this cluster, so no login is needed")
    }
    let offered: ClientSignIn.Issuer? = try choose(from: offer?.issuers ?? [])
    var settings: StoredLogin.Client = try clientSettings(offered)
    let client: OAuthClient = OAuthClient(settings)
    let (token, refreshToken) = try await explainingFailures {
      try await signIn(client, offered: offered, redirect: redirect)
    }
    settings.authMethod = client.authMethod.rawValue
    let login: StoredLogin = StoredLogin(
      connection: cluster.loginConnection, cluster: String(id, radix: 16),
      user: try await user(of: token, cluster: id), client: settings, idToken: token.text,
      refreshToken: refreshToken)
    try await store.update { logins in
      logins.removeAll { $0.connection.overlaps(login.connection) }
      logins.append(login)
    }
    print("Logged in as \(printableLine(login.user)).")
    if refreshToken == nil {
      print("The issuer sent no refresh token: log in again after \(token.expiry.ISO8601Format()).")
    }
    if !cluster.user.isEmpty || !cluster.tokenFile.isEmpty {
      printError(
        "configsync: warning: --user and --token-file, also from a context, override this login")
    }
  }

  private func checkSettings() throws {
    guard OAuthClient.AuthMethod(rawValue: oidcClientAuthMethod) != nil else {
      throw CommandFailure(
        .unknown,
        "--oidc-client-auth-method must be auto, client_secret_basic or client_secret_post"
      )
    }
    // The paths are stored, so a secret that is given instead of a path must fail here.
    for path in [oidcClientSecretFile, oidcCaFile] where !path.isEmpty {
      _ = try PrivateFile.read(path)
    }
  }

  private func withClient<Value: Sendable>(
    credentials: ClientCredentials?, _ body: @Sendable (ConfigClient) async throws -> Value
  ) async throws -> Value {
    try await ClusterOptions.withClient(
      cluster.endpoints.commaSeparated, credentials: credentials, tls: cluster.tls, body)
  }

  /// Returns the issuer that the flags select; nil if the cluster offers none with their URL.
  private func choose(from issuers: [ClientSignIn.Issuer]) throws -> ClientSignIn.Issuer? {
    let matches: [ClientSignIn.Issuer] = issuers.filter {
      (issuer.isEmpty || $0.name == issuer) && (oidcIssuerUrl.isEmpty || $0.url == oidcIssuerUrl)
    }
    guard matches.count > 1 || (matches.isEmpty && !issuer.isEmpty && !issuers.isEmpty) else {
      return matches.first
    }
    let names: String = issuers.map { printableLine($0.name) }.joined(separator: ", ")
    throw CommandFailure(.unknown, "choose one of the cluster's issuers with --issuer: \(names)")
  }

  private func clientSettings(_ offered: ClientSignIn.Issuer?) throws -> StoredLogin.Client {
    let url: String = offered?.url ?? oidcIssuerUrl
    let id: String = oidcClientId.isEmpty ? offered?.clientID ?? "" : oidcClientId
    guard !url.isEmpty, !id.isEmpty else {
      throw CommandFailure(
        .unknown,
        "the cluster does not offer this sign-in: configure an OIDC issuer on its members, "
          + "or pass --oidc-issuer-url and --oidc-client-id")
    }
    return StoredLogin.Client(
      issuer: url, id: id, secretFile: absolutePath(oidcClientSecretFile),
      caFile: absolutePath(oidcCaFile), authMethod: oidcClientAuthMethod)
  }

  private func signIn(
    _ client: OAuthClient, offered: ClientSignIn.Issuer?, redirect: LoopbackRedirect
  ) async throws -> (identity: IDToken, refreshToken: String?) {
    let discovery: Discovery = try await client.issuer.discover()
    let scopes: [String] = discovery.loginScopes(
      requested: oidcScopes.split(whereSeparator: { $0 == "," || $0 == " " }).map(String.init),
      ofCluster: offered?.scopes ?? [], usesGroups: offered?.usesGroups ?? false)
    printError(
      printableLine("Signing in at \(client.issuer.url) with the client \(client.clientID)."))
    if device {
      let pending: DeviceAuthorization = try await client.authorizeDevice(
        scopes: scopes, discovery: discovery)
      printError("On any device, open this URL and confirm the code \(pending.userCode):")
      printError("  \(pending.verificationURL)")
      return try await client.awaitApproval(of: pending, discovery: discovery)
    }
    do {
      return try await signInWithBrowser(client, scopes: scopes, discovery, redirect)
    } catch let refusal as OAuthRefusal where refusal.isWorthRestarting {
      printError(
        "The client must use \(client.authMethod.rawValue), which requires signing in again.")
      return try await signInWithBrowser(client, scopes: scopes, discovery, redirect)
    }
  }

  private func signInWithBrowser(
    _ client: OAuthClient, scopes: [String], _ discovery: Discovery, _ redirect: LoopbackRedirect
  ) async throws -> (identity: IDToken, refreshToken: String?) {
    let secret: SignInSecret = SignInSecret()
    let (url, query) = try await redirect.receive(state: secret.state) { url in
      let page: String = try client.authorizationURL(
        for: secret, scopes: scopes, redirectURL: url, discovery: discovery)
      let alternative: String =
        discovery.deviceAuthorizationEndpoint == nil ? "" : " (without one, use --device)"
      printError("Open this URL in a browser on this machine\(alternative):\n  \(page)")
      if !noBrowser { LoopbackRedirect.openBrowser(at: page) }
    }
    return try await client.redeem(
      { query[$0] }, for: secret, redirectURL: url, discovery: discovery)
  }

  private func explainingFailures<Value>(_ body: () async throws -> Value) async throws -> Value {
    do {
      return try await body()
    } catch let refusal as OAuthRefusal {
      let hint: String =
        refusal.mayConcernClient && oidcClientSecretFile.isEmpty
        ? ". If the client is confidential, give the members a public one with "
          + "--oidc-cli-client-id, or pass --oidc-client-secret-file" : ""
      throw CommandFailure(refusal.isTemporary ? .unknown : .no, "login failed: \(refusal)\(hint)")
    } catch let error as OpenIDError {
      throw CommandFailure(.unknown, "login failed: \(printableLine(error.description))")
    }
  }

  /// Returns the user that the cluster takes the token for.
  private func user(of token: IDToken, cluster id: UInt64) async throws -> String {
    let source: TokenSource = TokenSource(cluster: id) { _ in .success((token.text, .distantFuture))
    }
    let credentials: ClientCredentials = ClientCredentials(user: "", source: source)
    let seen: ClientSignIn? = try await withClient(credentials: credentials) {
      try await $0.signIn()
    }
    guard let user: String = seen?.user else {
      let reason: String = printableLine(seen?.refusal ?? "it names no user")
      throw CommandFailure(.no, "login failed: the cluster rejected the issuer's token: \(reason)")
    }
    return user
  }
}
