import Foundation

/// A client of the pull requests of one repository at GitHub, GitLab or Gitea.
public struct ForgeClient: Sendable {
  /// The size at which a comment is cut. GitHub takes 65,536 characters.
  private static let commentBytes = 60_000
  /// The number of pages of comments that are searched. Past it, the command fails.
  private static let commentPages = 100
  private static let commentsOfAPage = 50

  private struct Comment: Decodable {
    var id: Int64
    var body: String?
  }

  private let address: StatusAddress
  private let token: String
  private let sender: RequestSender

  public init(_ address: StatusAddress, token: String, by sender: RequestSender) {
    (self.address, self.token, self.sender) = (address, token, sender)
  }

  /// Replaces the comment of a pull request that has the same topic, or else adds one.
  ///
  /// - Returns: true if a comment was replaced.
  public func comment(_ text: String, topic: String, on number: Int) async throws -> Bool {
    let mark = "<!-- configsync: \(topic) -->"
    let body = ["body": mark + "\n" + ForgeClient.cut(text)]
    let isGitLab = address.kind == .gitlab
    let list = isGitLab ? "merge_requests/\(number)/notes" : "issues/\(number)/comments"
    if let id = try await newestComment(in: list, beginning: mark) {
      do {
        let (method, path) = isGitLab ? ("PUT", list) : ("PATCH", "issues/comments")
        let _: Comment = try await call(method, "\(path)/\(id)", body)
        return true
      } catch let refusal as ForgeRefusal where [403, 404].contains(refusal.status) {
        // The comment is another user's, or was deleted meanwhile.
      }
    }
    let _: Comment = try await call("POST", list, body)
    return false
  }

  /// Opens a pull request, and returns the address of its page.
  public func openPullRequest(from branch: String, into base: String, title: String, text: String)
    async throws -> String
  {
    struct Opened: Decodable {
      var ofGitLab: String?
      var ofOthers: String?
      enum CodingKeys: String, CodingKey {
        case ofGitLab = "web_url"
        case ofOthers = "html_url"
      }
    }
    let (path, body) =
      address.kind == .gitlab
      ? (
        "merge_requests",
        ["source_branch": branch, "target_branch": base, "title": title, "description": text]
      )
      : ("pulls", ["head": branch, "base": base, "title": title, "body": text])
    let opened: Opened = try await call("POST", path, body)
    guard let url = opened.ofGitLab ?? opened.ofOthers else {
      throw OutgoingError("the forge names no pull request")
    }
    return url
  }

  private func newestComment(in list: String, beginning mark: String) async throws -> Int64? {
    let size = ForgeClient.commentsOfAPage
    var marked: [Int64] = []
    for page in 1...ForgeClient.commentPages {
      let comments: [Comment] = try await call("GET", "\(list)?per_page=\(size)&page=\(page)")
      marked += comments.filter { $0.body?.hasPrefix(mark) == true }.map(\.id)
      // Gitea answers with all comments at once.
      if comments.count < size || address.kind == .gitea { return marked.max() }
    }
    throw OutgoingError("the pull request has \(size * ForgeClient.commentPages) comments or more")
  }

  private func call<Answer: Decodable>(
    _ method: String, _ path: String, _ body: [String: String]? = nil
  )
    async throws -> Answer
  {
    let bytes = try await sender.exchange(method, address.request(path, body, token: token))
    do { return try JSONDecoder().decode(Answer.self, from: Data(bytes)) } catch {
      throw OutgoingError("\(address.api) does not answer like the API of \(address.kind.rawValue)")
    }
  }

  private static func cut(_ text: String) -> String {
    guard text.utf8.count > commentBytes else { return text }
    let start = text.utf8.prefix(commentBytes)
    return String(decoding: start[..<(start.lastIndex(of: 10) ?? start.endIndex)], as: UTF8.self)
      + "\n\n**The rest is too long for a comment.** The pipeline has all of it.\n"
  }
}

/// An answer of a forge other than success.
struct ForgeRefusal: Error, CustomStringConvertible {
  var status: Int
  var reason: String
  var description: String { "the forge answers \(status) \(reason)" }
}
