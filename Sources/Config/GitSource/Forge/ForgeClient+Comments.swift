import Foundation
import OutboundHTTP

extension ForgeClient {
  /// The ways to identify a token that can't read `/user`, such as that of a GitHub App.
  package struct Runner: Sendable {
    /// The URL of GitHub's GraphQL API, which identifies any token.
    package var graphQL: String?
    /// The login of the CI system's own token, which is assumed if there is no GraphQL API.
    package var login: String?

    package init(graphQL: String? = nil, login: String? = nil) {
      self.graphQL = graphQL
      self.login = login
    }
  }

  private struct Account: Decodable {
    var id: Int64?
    var login: String?

    func matches(_ other: Account?) -> Bool {
      if let id, let otherID = other?.id { return id == otherID }
      return login != nil && login == other?.login
    }
  }

  private struct Comment: Decodable {
    var id: Int64
    var body: String?
    /// The writer at GitHub and Gitea.
    var user: Account?
    /// The writer at GitLab.
    var author: Account?

    var writer: Account? { user ?? author }
  }

  /// The treatment of a pull request that has no comment with the topic yet.
  package enum MissingComment: Sendable { case added, omitted }

  package enum CommentOutcome: Sendable { case added, updated, omitted }

  /// The size at which a comment is truncated. GitHub accepts 65,536 characters.
  private static let commentBytes: Int = 60_000

  /// Updates this token's comment with the same topic on a pull request, or else adds one.
  ///
  /// A token with write access can edit anyone's comment, so the marker doesn't prove ownership.
  package func comment(
    _ text: String, topic: String, on number: Int, in runner: Runner = Runner(),
    ifMissing: MissingComment = .added
  ) async throws -> CommentOutcome {
    let marker: String = "<!-- configsync: \(topic) -->"
    let body: [String: String] = ["body": marker + "\n" + ForgeClient.fit(text, for: address.kind)]
    let isGitLab: Bool = address.kind == .gitlab
    let list: String = isGitLab ? "merge_requests/\(number)/notes" : "issues/\(number)/comments"
    let item: String = isGitLab ? list : "issues/comments"
    let marked: [Comment] = try await items(in: list, identifiedBy: \.id) {
      $0.body?.hasPrefix(marker) == true
    }
    func updateComment(of account: Account?) async throws -> Bool {
      guard let id = marked.filter({ account?.matches($0.writer) == true }).map(\.id).max() else {
        return false
      }
      do {
        let _: Comment = try await call(isGitLab ? "PUT" : "PATCH", "\(item)/\(id)", body)
        return true
      } catch let refusal as ForgeRefusal where refusal.status == 404 {
        // The comment was deleted in the meantime.
        return false
      }
    }
    let account: Account? = marked.isEmpty ? nil : try await ownAccount(in: runner)
    if try await updateComment(of: account) { return .updated }
    guard ifMissing == .added || account == nil && !marked.isEmpty else { return .omitted }
    let added: Comment = try await call("POST", list, body)
    // A token that can't look up its account learns it from the new comment.
    guard account == nil, try await updateComment(of: added.writer) else { return .added }
    // If this fails, both comments are current, and later runs update the newer one.
    _ = try? await exchange("DELETE", address.request("\(item)/\(added.id)", nil, token: token))
    return .updated
  }

  /// Returns the token's account; nil if the provider won't say.
  private func ownAccount(in runner: Runner) async throws -> Account? {
    do {
      let request: OutgoingRequest = address.request(url: address.api + "/user", nil, token: token)
      return try decode(try await exchange("GET", request))
    } catch let refusal as ForgeRefusal
      where [401, 403, 404].contains(refusal.status) && !refusal.isRateLimit
    {
      guard address.kind == .github else { return nil }
    }
    guard let graphQL = runner.graphQL else { return runner.login.map { Account(login: $0) } }
    guard let url = RequestSender.sameHost(graphQL, as: address.api) else { return nil }
    struct Viewer: Decodable {
      var login: String
      var databaseId: Int64?
    }
    struct Reply: Decodable { var data: [String: Viewer] }
    let query: OutgoingRequest = address.request(
      url: url, ["query": "{ viewer { login databaseId } }"], token: token)
    // After a failure, the new comment identifies the account.
    let reply: Reply? = try? decode(try await exchange("POST", query))
    return reply?.data["viewer"].map { Account(id: $0.databaseId, login: $0.login) }
  }

  /// Returns a comment's Markdown, truncated to the size limit.
  static func fit(_ markdown: String, for kind: ForgeKind) -> String {
    let text: String = kind == .gitlab ? escapingQuickActions(markdown) : markdown
    guard text.utf8.count > commentBytes else { return text }
    var bytes: ArraySlice<UInt8> = Array(text.utf8.prefix(commentBytes + 1))[...]
    if let end = bytes.lastIndex(of: 0x0a), end > commentBytes / 2 {
      bytes = bytes[..<end]
    } else if let end = bytes.lastIndex(where: { !UTF8.isContinuation($0) }) {
      bytes = bytes[..<end]
    }
    // An open code block would swallow the notice.
    var fence: Int = 0
    for line in bytes.split(separator: 0x0a) {
      let run: Int = line.prefix { $0 == 0x60 }.count
      if run >= max(3, fence) { fence = fence == 0 ? run : 0 }
    }
    let closing: String = fence == 0 ? "" : "\n" + String(repeating: "`", count: min(fence, 1000))
    return String(decoding: bytes, as: UTF8.self) + closing
      + "\n\n**Truncated to fit in a comment.** See the CI job for the full output.\n"
  }

  /// Indents lines that start with a slash, which GitLab would run as quick actions, such as /approve.
  private static func escapingQuickActions(_ markdown: String) -> String {
    var bytes: [UInt8] = []
    for byte in markdown.utf8 {
      if byte == 0x2f, [0x0a, 0x0d].contains(bytes.last ?? 0x0a) { bytes.append(0x20) }
      bytes.append(byte)
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
