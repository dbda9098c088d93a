package import ConfigModel
import Foundation

/// The facts about a pull request that Git doesn't have. Each is nil if the provider doesn't give it.
package struct PullRequestFacts: Hashable, Sendable {
  private struct Event: Decodable {
    struct Request: Decodable {
      struct Head: Decodable { let sha: String? }

      let title: String?
      let head: Head?
    }

    enum CodingKeys: String, CodingKey { case request = "pull_request" }

    let request: Request?
  }

  package var head: CommitID?
  package var title: String?
  /// The email address that a squash gets as its author.
  package var opener: String?
  /// True on GitHub, where a squash of a single commit gets that commit's message, and not the title.
  package var keepsSingleMessage: Bool = false

  package init(head: CommitID? = nil, title: String? = nil) {
    self.head = head
    self.title = title.map { oneLine($0) }
  }

  /// Reads the variables of GitLab CI, or the event of GitHub, Gitea and Forgejo Actions.
  package init(environment: [String: String]) {
    if let title: String = environment["CI_MERGE_REQUEST_TITLE"] {
      // The first variable is empty unless the pipeline runs on a merged result.
      let heads: [String?] = [
        environment["CI_MERGE_REQUEST_SOURCE_BRANCH_SHA"], environment["CI_COMMIT_SHA"],
      ]
      self.init(head: heads.lazy.compactMap { $0.flatMap { CommitID($0) } }.first, title: title)
      return
    }
    // Other events have no pull request.
    let request: Event.Request? = environment["GITHUB_EVENT_PATH"].flatMap(
      FileManager.default.contents
    )
    .flatMap { try? JSONDecoder().decode(Event.self, from: $0) }?.request
    self.init(head: request?.head?.sha.flatMap { CommitID($0) }, title: request?.title)
    // Gitea and Forgejo also set GitHub's variables.
    keepsSingleMessage =
      request != nil && environment["GITHUB_ACTIONS"] != nil && !Self.isGitea(environment)
  }

  /// Returns true if a job's environment variables are those of Gitea or Forgejo Actions.
  package static func isGitea(_ environment: [String: String]) -> Bool {
    environment["GITEA_ACTIONS"] != nil
      || environment["GITHUB_API_URL"]?.hasSuffix("/api/v1") == true
  }

  /// Returns the facts about the pull request that a commit is the head or the provider's trial merge of.
  package func resolved(for commit: CommitFacts) -> PullRequestFacts {
    let merged: CommitID? = commit.parents.count == 2 ? commit.parents[1] : nil
    var facts = head == nil || head == commit.commit || head == merged ? self : PullRequestFacts()
    // GitHub's trial merge names its parents, and has the address of the opener's account.
    if let merged, commit.subject == "Merge \(merged) into \(commit.parents[0])" {
      facts.head = merged
      facts.opener = commit.author.email
      facts.keepsSingleMessage = true
    }
    facts.head = facts.head ?? commit.commit
    return facts
  }
}
