import Foundation
import GitSource
import Operations

extension Delivery {
  init(
    of subject: Subject, by route: Route, flags: DeliveryOptions, git: GitCredentialOptions,
    cluster: ClusterOptions, form: OutputOptions
  ) throws {
    // A cluster that doesn't respond must not block a rollback, but a mistyped name is no outage.
    if cluster.connection.settings.context?.isEmpty == false { try cluster.checkContext() }
    self.init(of: subject, by: route, in: cluster.group)
    selection.repo = flags.repo
    selection.path = flags.path
    selection.branch = flags.branch
    selection.source = flags.sourceName
    provider.credentials = git.credentials
    provider.api = flags.forgeApi
    provider.token = (environment("FORGE_TOKEN") ?? "").trimmingCharacters(
      in: .whitespacesAndNewlines)
    provider.caFile = git.gitCacert.isEmpty ? nil : git.gitCacert
    waiting = flags.wait ? .untilLive : form.isInteractive ? .interactive : .none
    timeout = flags.timeout?.duration ?? Self.defaultTimeout
    tell = { printError("configsync: " + printableLine($0)) }
  }
}

extension OutputOptions {
  /// True if a person reads the output, and can answer.
  var isInteractive: Bool {
    output == .text && isatty(STDIN_FILENO) == 1 && isatty(STDOUT_FILENO) == 1
  }
}
