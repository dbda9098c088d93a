import ArgumentParser
import GitSource
import Operations

/// The flags that say how the commit of `rollback` or `set` gets to a source.
struct DeliveryOptions: ParsableArguments {
  @Option(help: "The Git repository: a path or a URL.")
  var repo: String = environment("REPO", ".")

  @Option(
    help: ArgumentHelp(
      "The source's directory, relative to the repository root. Default: found automatically.",
      valueName: "directory"))
  var path: SourceDirectory?

  @Option(
    help:
      """
      The branch to push to. Default: the one that the source follows, or else the current or \
      default branch.
      """)
  var branch: String?

  @Option(help: "The source's name in the store. Default: the source that follows this repository.")
  var source: String?

  @Flag(help: "Add the commit, and nothing else, to the remote branch that the source follows.")
  var push: Bool = false

  @Option(
    help: ArgumentHelp(
      "Open a pull request instead, on github, gitlab or gitea, authenticating with CONFIGSYNC_FORGE_TOKEN.",
      valueName: "provider"), completion: .list(StatusAddress.kinds.map(\.rawValue)),
    transform: Self.provider)
  var pullRequest: ForgeKind?

  @Option(help: "The Git provider's API URL, for --pull-request. Default: derived from the remote.")
  var forgeApi: String?

  @Flag(help: "Trigger a sync, and wait up to 5 minutes until the commit is live.")
  var wait: Bool = false

  var sourceName: String? { source ?? OperatorOptions.environmentSource }

  /// Nil unless a flag says how the commit gets to the remote.
  var route: Delivery.Route? { pullRequest.map { .pullRequest($0) } ?? (push ? .push : nil) }
  var namesRemote: Bool { route != nil }

  @Sendable private static func provider(named name: String) throws -> ForgeKind {
    guard let kind = ForgeKind(rawValue: name), StatusAddress.kinds.contains(kind) else {
      throw ValidationError("pull requests can be opened on github, gitlab and gitea")
    }
    return kind
  }
}
