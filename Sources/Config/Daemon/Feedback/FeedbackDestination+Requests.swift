import GitSource
import RecordModel

extension FeedbackDestination {
  /// Time limit of a request for reviews. A rollback that is pushed meanwhile waits for it.
  private static let reviewDeadline: Duration = .seconds(10)

  /// Returns a client of the Git provider for the reviews or the teams of a source.
  ///
  /// - Precondition: the destination gets statuses.
  func reviewClient(for purpose: GitHubApp.Purpose) async throws -> ForgeClient {
    guard case .status(let api, _) = address else { preconditionFailure("it is no Git provider") }
    var scoped: FeedbackDestination = self
    scoped.githubApp = githubApp?.scoped(to: purpose)
    return ForgeClient(
      api, token: try await scoped.token(),
      by: try RequestSender(authorities: authoritiesFile, deadline: Self.reviewDeadline))
  }

  /// Returns the API token of a Git provider or a dashboard.
  package func token() async throws -> String {
    if let githubApp, case .status(let repository, _) = address {
      return try await githubApp.token(for: repository, caFile: authoritiesFile, proxy: appProxy)
    }
    let token: String = try SecretFile.read(secretFile)
    // Other bytes are not allowed in the header that carries the token.
    guard token.utf8.allSatisfy({ (0x21...0x7e).contains($0) }) else {
      throw DaemonError("'\(secretFile)' does not contain a valid token")
    }
    return token
  }

  /// Lets commit statuses without a token file use the GitHub App with which their source is fetched.
  package mutating func useApp(of source: DaemonFile.Source) {
    guard secretFile.isEmpty else { return }
    let credentials: GitCredentials = source.credentials
    appProxy = FetchProxy(of: source.url, with: credentials)
    githubApp = credentials.githubApp?.scoped(
      to: pullRequests == .none ? .statuses : .statusesOfPullRequests)
    authoritiesFile = authoritiesFile ?? credentials.authoritiesFile
  }

  /// Returns nil unless the followed branch is itself proposed for a merge at GitLab, which decides where its status goes.
  func setInMergeRequests(_ status: CommitStatus, of commit: CommitID) async throws
    -> RequestSender.Outcome?
  {
    guard case .status(let api, _) = address, api.kind == .gitlab else { return nil }
    let forge = ForgeClient(
      api, token: try await token(), by: try RequestSender(authorities: authoritiesFile))
    return try await forge.setInMergeRequests(status, ofFollowed: commit)
  }

  /// Returns the request that delivers an announcement, with the current credentials.
  ///
  /// - Parameter now: seconds since 1970.
  func request(for content: Announcement.Content, now: Int64) async throws -> OutgoingRequest {
    switch (content, address) {
    case (.status(let status, let commit), .status(let api, _)):
      return api.request(status, of: commit, token: try await token())
    case (.dashboard(let body), .dashboard(let kind, let url)):
      let api = try DashboardAddress(kind, url: url.read(), plainHTTP: url.plainHTTP)
      return api.request(body, token: try await token())
    case (.chat(let body), .chat(let kind, let url)):
      return try kind.request(body, to: url.read(), plainHTTP: url.plainHTTP)
    case (.webhook(let event, let delivery, let body), .webhook(let url)):
      let webhook = try SignedWebhook(url: url.read(), plainHTTP: url.plainHTTP)
      guard !secretFile.isEmpty else {
        return webhook.unsignedRequest(body, event: event, delivery: delivery)
      }
      let signed: OutgoingRequest? = webhook.request(
        body, event: event, delivery: delivery, secret: try SecretFile.read(secretFile), now: now)
      guard let signed else { throw DaemonError("'\(secretFile)' must contain at least 8 bytes") }
      return signed
    default: preconditionFailure("an announcement was queued for another kind of destination")
    }
  }
}
