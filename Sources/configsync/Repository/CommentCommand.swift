import ArgumentParser
import Foundation
import GitSource

struct CommentCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "comment",
    abstract: "Create or update a pull request comment from a CI pipeline.",
    discussion: """
      The pull request is detected from GitHub Actions or GitLab CI environment variables. Set \
      CONFIGSYNC_FORGE_TOKEN to a token with permission to comment on it.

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
      throw ValidationError("--topic has letters, digits and . _ / -")
    }
  }

  func run() async throws {
    let variables = ProcessInfo.processInfo.environment
    guard let token = environment("FORGE_TOKEN")?.trimmingCharacters(in: .whitespacesAndNewlines),
      !token.isEmpty
    else { throw CommandFailure(.unknown, "CONFIGSYNC_FORGE_TOKEN has no token") }
    guard let text = try? String(contentsOfFile: file, encoding: .utf8), !text.isEmpty else {
      throw CommandFailure(.unknown, "'\(file)' can't be read, or has no text in UTF-8")
    }
    let sender = try RequestSender(authorities: variables["CI_SERVER_TLS_CA_FILE"])
    do {
      let (address, number) = try pullRequest(variables)
      let isReplaced = try await ForgeClient(address, token: token, by: sender)
        .comment(text, topic: topic, on: number)
      print("\(isReplaced ? "updated" : "added") the comment on \(address.repository) #\(number)")
    } catch {
      throw CommandFailure(.unknown, "can't comment: \(error)")
    }
  }

  private func pullRequest(_ variables: [String: String]) throws -> (StatusAddress, Int) {
    if let number = variables["CI_MERGE_REQUEST_IID"].flatMap(Int.init),
      let api = variables["CI_API_V4_URL"], let name = variables["CI_MERGE_REQUEST_PROJECT_PATH"]
    {
      return (try StatusAddress(.gitlab, api: api, repository: name), number)
    }
    if let match = variables["GITHUB_REF"]?.prefixMatch(of: #/refs/pull/(\d+)//#),
      let number = Int(match.1), let api = variables["GITHUB_API_URL"],
      let name = variables["GITHUB_REPOSITORY"]
    {
      let kind: ForgeKind = variables["GITEA_ACTIONS"] == nil ? .github : .gitea
      return (try StatusAddress(kind, api: api, repository: name), number)
    }
    throw CommandFailure(
      .unknown, "neither GITHUB_REF nor CI_MERGE_REQUEST_IID names a pull request")
  }
}
