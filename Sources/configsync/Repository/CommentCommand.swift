import ArgumentParser
import Foundation
import GitSource
import Operations

struct CommentCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "comment",
    abstract: "Create or update a pull request comment from a CI pipeline.",
    discussion: """
      The pull request is detected from GitHub Actions, Gitea Actions or GitLab CI environment \
      variables. Set CONFIGSYNC_FORGE_TOKEN to a token with permission to comment on it. Only \
      comments by that token's account are updated. The plan of a change that doesn't concern the source \
      only updates an existing comment.

      Example:
        configsync plan --base HEAD^1 -o markdown > plan.md
        configsync comment plan.md
      """)

  @Argument(help: "A Markdown file with the comment body.") var file: String

  @Option(
    help: "A word that identifies the comment. A new comment replaces the one with the same topic.")
  var topic = "plan"

  func validate() throws {
    guard topic.wholeMatch(of: /[\w.\/-]+/) != nil else {
      throw ValidationError("--topic may only contain letters, digits and . _ / -")
    }
  }

  func run() async throws {
    let variables = ProcessInfo.processInfo.environment
    guard let token = environment("FORGE_TOKEN")?.trimmingCharacters(in: .whitespacesAndNewlines),
      !token.isEmpty
    else {
      throw CommandFailure(
        .unknown,
        "CONFIGSYNC_FORGE_TOKEN is not set. Pipelines for forks get no secrets, and GitLab passes "
          + "protected variables only to protected branches")
    }
    guard let text = try? String(contentsOfFile: file, encoding: .utf8), !text.isEmpty else {
      throw CommandFailure(.unknown, "'\(file)' is unreadable, empty or not UTF-8")
    }
    let sender = try RequestSender(authorities: variables["CI_SERVER_TLS_CA_FILE"])
    do {
      let (address, number) = try pullRequest(variables)
      let outcome: ForgeClient.CommentOutcome = try await ForgeClient(
        address, token: token, by: sender
      )
      .comment(
        text, topic: topic, on: number, in: runner(variables),
        ifMissing: PlanComment.isUnrelated(text) ? .omitted : .added)
      print("\(outcome) the comment on \(address.repository) #\(number)")
    } catch {
      throw CommandFailure(.unknown, "can't comment: \(error)")
    }
  }

  private func pullRequest(_ variables: [String: String]) throws -> (StatusAddress, Int) {
    if let number = variables["CI_MERGE_REQUEST_IID"].flatMap(Int.init),
      let api = variables["CI_API_V4_URL"], let name = variables["CI_MERGE_REQUEST_PROJECT_PATH"]
    {
      var address = try StatusAddress(.gitlab, api: api, repository: name)
      address.settings = "CI_API_V4_URL and CI_MERGE_REQUEST_PROJECT_PATH"
      return (address, number)
    }
    if let match = variables["GITHUB_REF"]?.prefixMatch(of: #/refs/pull/(\d+)//#),
      let number = Int(match.1), let api = variables["GITHUB_API_URL"],
      let name = variables["GITHUB_REPOSITORY"]
    {
      let isGitea: Bool = PullRequestFacts.isGitea(variables)
      var address = try StatusAddress(isGitea ? .gitea : .github, api: api, repository: name)
      address.settings = "GITHUB_API_URL and GITHUB_REPOSITORY"
      return (address, number)
    }
    throw CommandFailure(
      .unknown, "no pull request found in GITHUB_REF or CI_MERGE_REQUEST_IID")
  }

  private func runner(_ variables: [String: String]) -> ForgeClient.Runner {
    ForgeClient.Runner(
      graphQL: variables["GITHUB_GRAPHQL_URL"],
      login: variables["GITHUB_ACTIONS"] == nil ? nil : "github-actions[bot]")
  }
}
