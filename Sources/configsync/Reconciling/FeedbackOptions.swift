import ArgumentParser
import ConfigModel
import Daemon
import GitSource

extension PullRequestScope: ExpressibleByArgument {}

/// Flags for reporting the result of each commit of one source to a forge or a webhook.
struct FeedbackOptions: ParsableArguments {
  @Option(help: "The Git provider to report commit statuses to: github, gitlab or gitea.")
  var statusForge: ForgeKind?

  @Option(
    help: "A file with a token that has permission to set commit statuses. Default: the GitHub App."
  )
  var statusTokenFile: String?

  @Option(help: "The Git provider's API URL. Default: derived from --repo.")
  var statusApi: String?

  @Option(help: "The repository's OWNER/NAME on the Git provider. Default: derived from --repo.")
  var statusRepository: String?

  @Option(
    help: """
      Which pull requests are validated and get a status: none, branches, or all, which includes \
      forks, except on GitLab. Default: branches.
      """)
  var statusPullRequests: PullRequestScope?

  @Option(
    help: """
      A PEM file with the CAs that verify the Git provider and the webhook receiver, instead of \
      the system CAs.
      """)
  var statusCacert: String?

  @Option(help: "A URL that receives every event as a webhook.")
  var notifyUrl: String?

  @Option(help: "A file with the secret for signing webhooks. Without it, they are unsigned.")
  var notifySecretFile: String?

  func validate() throws {
    guard notifySecretFile != "", statusTokenFile != "" else {
      throw ValidationError("--notify-secret-file and --status-token-file must not be empty")
    }
    guard (statusForge == nil) == (statusTokenFile == nil) || statusForge == .github else {
      throw ValidationError("--status-forge and --status-token-file must be used together")
    }
    guard
      statusForge != nil
        || (statusApi == nil && statusRepository == nil && statusPullRequests == nil)
    else {
      throw ValidationError(
        "--status-api, --status-repository and --status-pull-requests require --status-forge")
    }
    guard notifyUrl != nil || notifySecretFile == nil else {
      throw ValidationError("--notify-secret-file requires --notify-url")
    }
  }

  var isEmpty: Bool { statusForge == nil && notifyUrl == nil }

  /// Returns the forge and the webhook that get the results of the source's commits.
  ///
  /// - Throws: `CommandFailure` if an address is invalid.
  func destinations(of source: DaemonFile.Source) throws -> [FeedbackDestination] {
    guard statusForge == nil || statusTokenFile != nil || source.credentials.githubApp != nil else {
      throw ValidationError("--status-forge needs --status-token-file, or a GitHub App")
    }
    var destinations: [FeedbackDestination] = []
    do {
      if let statusForge {
        let address = try StatusAddress(
          statusForge, api: statusApi, repository: statusRepository, ofRepositoryAt: source.url)
        // Unnamed sources of one repository must not overwrite each other's statuses.
        let name: String =
          source.name == "default"
          ? (source.directory.path ?? source.name) + source.scope.only.entries.joined()
          : source.name
        destinations.append(
          FeedbackDestination(
            source: source.name,
            address: .status(address, context: FeedbackDestination.context(of: name)),
            secretFile: statusTokenFile ?? ""))
        if let statusPullRequests { destinations[0].pullRequests = statusPullRequests }
      }
      if let notifyUrl {
        destinations.append(
          FeedbackDestination(
            source: source.name, address: .webhook(try OutgoingURL(.text(notifyUrl))),
            secretFile: notifySecretFile ?? ""))
      }
    } catch {
      throw CommandFailure(.unknown, "invalid notification settings: \(error)")
    }
    for index in destinations.indices { destinations[index].authoritiesFile = statusCacert }
    if statusForge != nil {
      destinations[0].useApp(of: source)
      destinations[0].position = .init(setting: "--status-forge")
    }
    if notifyUrl != nil {
      destinations[destinations.count - 1].position = .init(setting: "--notify-url")
    }
    return destinations
  }
}
