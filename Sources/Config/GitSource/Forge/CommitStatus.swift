public import ConfigModel
import Foundation

/// A status that a forge shows beside a commit.
public struct CommitStatus: Hashable, Sendable {
  public enum State: String, Hashable, Sendable { case pending, success, failure, error }

  public var state: State
  /// The name of the status. A newer status with the same context replaces the older one of a
  /// commit.
  public var context: String
  /// A text for people. It is cut if it is longer than the forges allow.
  public var description: String

  public init(_ state: State, context: String, description: String) {
    self.state = state
    self.context = context
    self.description = description
  }
}

/// A request with JSON to another service.
public struct OutgoingRequest: Hashable, Sendable {
  public struct Header: Hashable, Sendable {
    public var name: String
    public var value: String
  }

  public var url: String
  public var headers: [Header]
  public var body: [UInt8]
  /// True if the receiver is a known API, which never responds with a web page.
  package var isForAPI: Bool = false

  init(_ url: String, _ headers: KeyValuePairs<String, String>, _ body: [UInt8]) {
    self.url = url
    self.headers = headers.map { Header(name: $0.key, value: $0.value) }
    self.body = body
  }
}

/// The address to which the statuses of a repository's commits are sent: a repository in the API of
/// GitHub, GitLab or Gitea.
///
/// Sources: GitHub's [REST API](https://docs.github.com/rest/commits/statuses) of 2022-11-28,
/// GitLab's [commits API](https://docs.gitlab.com/api/commits/) version 4, Gitea's API version 1.
public struct StatusAddress: Hashable, Sendable {
  /// The forges to which commit statuses can be sent.
  public static let kinds: [ForgeKind] = [.github, .gitlab, .gitea]
  /// Longest description, in UTF-16 code units. GitHub's limit is the lowest of the three forges.
  package static let descriptionLength = 140

  public let kind: ForgeKind
  /// The API's URL, without a slash at its end.
  public let api: String
  /// `OWNER/NAME`. At GitLab, any number of groups may stand before the name.
  public let repository: String
  /// The settings from which this address comes, which errors ask the user to check.
  package var settings: String = StatusAddress.reconcilerSettings

  private static let reconcilerSettings: String =
    "--status-api and --status-repository ('api' and 'repository' in a config file)"

  /// Checks and stores an address.
  ///
  /// - Throws: `OutgoingError` if the token would be sent to `api` unencrypted, if the forge has no
  ///   commit statuses here, or if `repository` is malformed.
  public init(
    _ kind: ForgeKind, api: String, repository: String, plainHTTP: PlainHTTP = .thisMachine
  ) throws(OutgoingError) {
    try checkOutgoing(api, plainHTTP: plainHTTP)
    guard !api.contains("?") else { throw OutgoingError("the API URL must not have a query") }
    guard StatusAddress.kinds.contains(kind) else {
      let kinds = StatusAddress.kinds.map(\.rawValue).joined(separator: ", ")
      throw OutgoingError(
        "commit statuses are not supported for \(kind.rawValue); use one of \(kinds)")
    }
    let parts = repository.split(separator: "/", omittingEmptySubsequences: false)
    let isFit = parts.allSatisfy { part in
      !part.isEmpty && part != "." && part != ".." && part.utf8.allSatisfy(StatusAddress.isPlain)
    }
    guard isFit, parts.count == 2 || (kind == .gitlab && parts.count > 2) else {
      throw OutgoingError("the repository '\(repository)' is not of the form OWNER/NAME")
    }
    self.kind = kind
    self.api = api.hasSuffix("/") ? String(api.dropLast()) : api
    self.repository = repository
  }

  /// Derives `api` and `repository`, where they are nil, from the URL from which the repository is
  /// fetched.
  ///
  /// - Parameter flag: the command's own flag for `api`; nil for the reconciler's settings.
  /// - Throws: `OutgoingError` if that is impossible, and as the other initializer.
  public init(
    _ kind: ForgeKind, api: String?, repository: String?, ofRepositoryAt url: String,
    flag: String? = nil, plainHTTP: PlainHTTP = .thisMachine
  ) throws(OutgoingError) {
    let settings: String = flag ?? StatusAddress.reconcilerSettings
    if let api, let repository {
      try self.init(kind, api: api, repository: repository, plainHTTP: plainHTTP)
      self.settings = settings
      return
    }
    guard let remote = try? GitRemote(url),
      let host = StatusAddress.host(of: remote) ?? (api == nil ? nil : remote.host)
    else {
      throw OutgoingError(
        "the API can't be derived from the source's URL; set \(settings)")
    }
    let guessed =
      switch kind {
      case .github where ProviderHost(host)?.kind == .github: "https://api.\(host)"
      case .github: "https://\(host)/api/v3"
      case .gitlab: "https://\(host)/api/v4"
      default: "https://\(host)/api/v1"
      }
    var path: [Substring] = StatusAddress.path(in: url).split(separator: "/")
    // A provider at https://HOST/git/ has that prefix in its API and in its clone URLs over HTTPS.
    let prefix: [Substring] = (api.flatMap { URLComponents(string: $0) }?.path ?? "")
      .split(separator: "/").prefix { $0 != "api" }
    if remote.kind == .https, path.count >= prefix.count + 2, path.starts(with: prefix) {
      path.removeFirst(prefix.count)
    }
    if repository == nil, kind != .gitlab, path.count > 2 {
      let root: String = "https://\(host)/\(path.dropLast(2).joined(separator: "/"))"
      throw OutgoingError(
        "'\(path.joined(separator: "/"))' is not of the form OWNER/NAME. If the Git provider is "
          + "served under a path, set \(settings), for example to "
          + "\(root)/api/\(kind == .github ? "v3" : "v1")"
          + (flag == nil ? " and \(path.suffix(2).joined(separator: "/"))" : "")
      )
    }
    try self.init(
      kind, api: api ?? guessed, repository: repository ?? path.joined(separator: "/"),
      plainHTTP: plainHTTP)
    self.settings = settings
  }

  /// Returns the host at which the forge of a remote answers over https, with the port unless it is
  /// 443; nil if the remote's URL does not tell.
  static func host(of remote: GitRemote) -> String? {
    switch remote.kind {
    case .https:
      guard let port = URLComponents(string: remote.url)?.port, port != 443 else {
        return remote.host.lowercased()
      }
      return "\(remote.host.lowercased()):\(port)"
    // The port in the URL is that of ssh, not of https.
    case .ssh: return ProviderHost(remote.host)?.name ?? remote.host.lowercased()
    case .http, .git: return nil
    }
  }

  /// Returns the path in a repository's URL without slashes at its ends and without `.git`.
  static func path(in url: String) -> String {
    var path = url
    if let scheme = url.range(of: "://") {
      path = String(url[scheme.upperBound...].drop { $0 != "/" })
    } else {
      path = String(url.drop { $0 != ":" }.dropFirst())
    }
    while path.hasPrefix("/") { path.removeFirst() }
    while path.hasSuffix("/") { path.removeLast() }
    if path.hasSuffix(".git") { path.removeLast(4) }
    return path
  }

  /// Returns the request that sets a status.
  ///
  /// - Parameter token: an access token that may set commit statuses in the repository.
  public func request(
    _ status: CommitStatus, of commit: CommitID, token: String
  ) -> OutgoingRequest {
    request(lasting(status), of: commit, inPipeline: nil, token: token)
  }

  /// GitLab can't update the description of a pending status, so that of a waiting commit must stay true.
  func lasting(_ status: CommitStatus) -> CommitStatus {
    guard kind == .gitlab, status.state == .pending else { return status }
    return CommitStatus(
      .pending, context: status.context,
      description: "not live yet; 'configsync status' shows what it waits for")
  }

  /// Returns the request that sets a status, at GitLab in the given pipeline of the commit.
  func request(
    _ status: CommitStatus, of commit: CommitID, inPipeline pipeline: Int64?, token: String
  ) -> OutgoingRequest {
    var members =
      kind == .gitlab
      ? ["state": status.state.gitlab, "name": status.context]
      : ["state": status.state.rawValue, "context": status.context]
    members["description"] = StatusAddress.cut(description(of: status))
    members["pipeline_id"] = pipeline.map(String.init)
    return request("statuses/\(commit.text)", members, token: token)
  }

  private func description(of status: CommitStatus) -> String {
    guard kind == .github else { return status.description }
    // GitHub rejects characters beyond the Basic Multilingual Plane, such as most emoji.
    return String(
      String.UnicodeScalarView(
        status.description.unicodeScalars.map { $0.value > 0xffff ? "\u{fffd}" : $0 }))
  }

  /// Returns a request for a path below the repository in the API, or for a path that starts with a
  /// slash below the API itself.
  func request(_ path: String, _ members: [String: String]?, token: String) -> OutgoingRequest {
    let project: String = repository.split(separator: "/").joined(separator: "%2F")
    let root: String = kind == .gitlab ? "projects/\(project)" : "repos/\(repository)"
    let rest: String = path.hasPrefix("/") ? path : "/" + root + (path.isEmpty ? "" : "/" + path)
    return request(url: api + rest, members, token: token)
  }

  /// Returns a request with the provider's headers for a URL of its API.
  func request(url: String, _ members: [String: String]?, token: String) -> OutgoingRequest {
    let body = members.map(json) ?? []
    guard kind != .gitlab else { return OutgoingRequest(url, ["PRIVATE-TOKEN": token], body) }
    let scheme = kind == .github ? "Bearer" : "token"
    var request = OutgoingRequest(url, ["Authorization": "\(scheme) \(token)"], body)
    if kind == .github {
      request.headers.append(.init(name: "Accept", value: "application/vnd.github+json"))
      request.headers.append(.init(name: "X-GitHub-Api-Version", value: "2022-11-28"))
    }
    return request
  }

  /// Returns whether an answer only refuses a status because the commit has it already. GitLab does
  /// so.
  func isRepetition(status: Int, _ answer: String) -> Bool {
    kind == .gitlab && status == 400 && answer.contains("Cannot transition status")
  }

  private static func isPlain(_ byte: UInt8) -> Bool {
    switch byte {
    case 0x30...0x39, 0x41...0x5a, 0x61...0x7a, 0x2d, 0x2e, 0x5f: true
    default: false
    }
  }

  private static func cut(_ text: String) -> String {
    let line = oneLine(text)
    guard line.utf16.count > descriptionLength else { return line }
    var short = String.UnicodeScalarView()
    var count = 0
    for scalar in line.unicodeScalars {
      count += UTF16.width(scalar)
      guard count < descriptionLength else { break }
      short.append(scalar)
    }
    return String(short) + "…"
  }
}

extension CommitStatus.State {
  fileprivate var gitlab: String { self == .failure || self == .error ? "failed" : rawValue }
}

/// Returns a JSON object with its names sorted.
private func json(_ members: [String: String]) -> [UInt8] {
  let encoder = JSONEncoder()
  encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
  // Encoding strings can't fail.
  return (try? encoder.encode(members)).map(Array.init) ?? []
}

/// The reason why an address can't be used for outgoing requests.
public struct OutgoingError: Error, Hashable, CustomStringConvertible {
  public let description: String
  /// See `RequestSender.Outcome.denied`.
  let isDenial: Bool
  /// True if a GitHub App was not granted a permission.
  package let lacksPermission: Bool

  init(_ description: String, isDenial: Bool = false, lacksPermission: Bool = false) {
    self.description = description
    self.isDenial = isDenial
    self.lacksPermission = lacksPermission
  }
}
