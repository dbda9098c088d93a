import Foundation
import OutboundHTTP

extension GitMirror {
  /// The configuration and the secrets for runs of Git. The folder with the files is removed when
  /// the last copy of this value is gone.
  struct Client {
    fileprivate let scratch: ScratchFolder
    /// The path of Git's configuration.
    fileprivate let configuration: String
    /// Environment variables with the secrets, which must not lie in a file.
    fileprivate let secrets: [String: String]
    /// The token of a GitHub App among the secrets.
    fileprivate let appToken: String?

    init(_ file: GitClientFile, appToken: String? = nil) throws {
      self.appToken = appToken
      scratch = try ScratchFolder()
      configuration = try scratch.write(Array(file.text.utf8), as: "gitconfig")
      secrets = file.secrets
    }
  }

  private func client() async throws -> Client {
    try await GitVersion.check()
    var file = GitClientFile(for: remote)
    try file.add(credentials, for: remote)
    if let setting: ProxySetting = try await proxy.setting() { file.add(proxy: setting.url) }
    let token: String? = try await appToken()
    if let token { file.add(user: GitCredentials().user, password: token) }
    return try Client(file, appToken: token)
  }

  private func appToken() async throws -> String? {
    guard let app: GitHubApp = credentials.githubApp else { return nil }
    do {
      return try await app.token(
        for: GitHubApp.repository(at: remote.url), caFile: credentials.authoritiesFile,
        proxy: proxy)
    } catch let error as OutgoingError {
      throw GitError.failed(operation: "fetch from \(remote.host)", reason: error.description)
    }
  }

  /// Runs Git on the mirror with the remote's credentials.
  func git(_ arguments: [String], for purpose: String) async throws -> ChildProgram.Outcome {
    try await git(followingRename: arguments, for: purpose, client(), in: repository)
  }

  /// Runs Git, and once more with the new URL if the repository was renamed.
  private func git(
    followingRename arguments: [String], for purpose: String, _ client: Client,
    in target: GitRepository
  ) async throws -> ChildProgram.Outcome {
    var outcome: ChildProgram.Outcome = try await git(arguments, for: purpose, client, in: target)
    while let token: String = client.appToken, FetchFailure.isUnauthorized(outcome.errorText),
      await InstallationTokens.shared.waitToRetry(with: token, isUnauthorized: true)
    {
      outcome = try await git(arguments, for: purpose, client, in: target)
    }
    // Uninstalling an app revokes its tokens. Only the request for a new one names that cause.
    if client.appToken != nil, FetchFailure.isUnauthorized(outcome.errorText) {
      _ = try await appToken()
    }
    guard outcome.code != 0, GitMirror.isRedirected(outcome),
      let url: String = try await redirection(client, in: target)
    else { return outcome }
    return try await git(
      arguments.map { $0 == remote.url ? url : $0 }, for: purpose, client, in: target)
  }

  /// Fetches into the reference `incoming` of `target`: the mirror's repository or its replacement.
  func fetch(_ names: [String], _ options: [String], into target: GitRepository) async throws {
    let client = try await client()
    let arguments: [String] =
      [
        "fetch", "--quiet", "--no-tags", "--no-write-fetch-head", "--no-recurse-submodules",
        "--no-auto-maintenance", "--force",
      ] + options + ["--", remote.url] + names.map { "+\($0):\(GitMirror.incoming)" }
    let purpose = "fetch from \(remote.host)"
    let outcome = try await git(followingRename: arguments, for: purpose, client, in: target)
    guard outcome.code != GitMirror.busyCode else {
      throw GitError.failed(
        operation: "fetch from \(remote.host)",
        reason: "a fetch started by a previous process is still running; retry when it has finished"
      )
    }
    guard outcome.code == 0 else {
      throw FetchFailure.fullDisk(outcome.errorText, in: folder)
        ?? FetchFailure.error(
          outcome.errorText, names, remote,
          sentPassword: credentials.passwordFile != nil || client.appToken != nil)
    }
  }

  /// Returns whether the remote has a reference with this full name; false if it can't be asked.
  func remoteHas(_ reference: String) async -> Bool {
    do {
      let answer = try await git(
        ["ls-remote", "--", remote.url, reference], for: "look up a reference", client())
      return answer.code == 0 && !answer.output.isEmpty
    } catch {
      return false
    }
  }

  private static func isRedirected(_ outcome: ChildProgram.Outcome) -> Bool {
    [301, 302, 307, 308].contains { outcome.errorText.contains("returned error: \($0)") }
  }

  /// Asks the server for the new URL of the repository, which forges give for a renamed one.
  /// Returns nil if there is none, or if it is on another host, which must not get the token.
  ///
  /// Git's own handling of redirections is off, because it would follow them to any host.
  private func redirection(_ client: Client, in target: GitRepository) async throws -> String? {
    // Git shows the new URL only in its trace, where it leaves out passwords.
    let trace = client.scratch.path + "/trace"
    _ = try await git(
      ["ls-remote", "--heads", "--", remote.url], for: "look up the redirect", client,
      in: target, tracing: ["GIT_TRACE_CURL": trace, "GIT_TRACE_CURL_NO_DATA": "1"])
    guard let bytes = FileManager.default.contents(atPath: trace) else { return nil }
    let sign = "recv header: location: "
    let question = "/info/refs?service=git-upload-pack"
    for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline) {
      guard let range = line.range(of: sign, options: .caseInsensitive) else { continue }
      let location = line[range.upperBound...].trimmingCharacters(in: .whitespaces)
      let base = remote.url.hasSuffix("/") ? String(remote.url.dropLast()) : remote.url
      guard let url = RequestSender.sameHost(location, as: base + question),
        url.hasSuffix(question)
      else { return nil }
      return String(url.dropLast(question.count))
    }
    return nil
  }

  /// Environment variables from which Git's HTTP library reads proxies (curl(1)). Git inherits no
  /// others from this process, except for `PATH` and `SSH_AUTH_SOCK`.
  private static let proxyVariables = [
    "http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY", "no_proxy", "NO_PROXY",
  ]

  private var proxy: FetchProxy { FetchProxy(of: remote.url, with: credentials) }

  /// Runs Git on the mirror, with the configuration of `client` instead of the user's and the
  /// system's.
  func git(
    _ arguments: [String], for purpose: String, _ client: Client, in target: GitRepository? = nil,
    tracing: [String: String] = [:]
  ) async throws -> ChildProgram.Outcome {
    var environment = client.secrets.merging(tracing) { $1 }.merging([
      "HOME": client.scratch.path, "LC_ALL": "C", "GIT_CONFIG_NOSYSTEM": "1",
      "GIT_CONFIG_GLOBAL": client.configuration,
      "GIT_TERMINAL_PROMPT": "0", "GIT_ASKPASS": "/bin/false", "GIT_ATTR_NOSYSTEM": "1",
    ]) { $1 }
    for name in GitMirror.proxyVariables {
      environment[name] = ProcessInfo.processInfo.environment[name]
    }
    if credentials.sshKeyFile == nil,
      let agent = ProcessInfo.processInfo.environment["SSH_AUTH_SOCK"]
    {
      environment["SSH_AUTH_SOCK"] = agent
    }
    // If this process ends first, Git goes on until its deadline. Until then the lock keeps other
    // fetches from writing to the mirror.
    let lock: FolderLock
    do {
      lock = try FolderLock(folder + "/fetch.lock")
    } catch {
      guard access(folder + "/fetch.lock", W_OK) == 0 else { throw error }
      return ChildProgram.Outcome(code: GitMirror.busyCode, output: [], errorText: "\(error)")
    }
    defer { withExtendedLifetime(lock) {} }
    // Git 3 does not discover a bare repository by itself.
    return try await ChildProgram(
      purpose: purpose, name: "git",
      arguments: ["--git-dir", (target ?? repository).path] + arguments, environment: environment,
      deadline: limits.deadline, lock: lock, fileBytes: Int(limits.packBytes)
    ).run()
  }
}
