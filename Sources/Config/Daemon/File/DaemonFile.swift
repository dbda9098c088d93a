public import Checkout
package import ConfigModel
public import GitSource
public import Identity
public import Reconciler

/// The reconciler's configuration file: its sources, and the settings that a repository must not
/// decide about itself.
public struct DaemonFile: Sendable {
  public struct Source: Sendable {
    /// The source's name in the store, whatever name its configsync.yaml gives.
    public var name: String
    /// Path or URL of the Git repository.
    public var url: String
    public var branch = "HEAD"
    public var directory: SourceDirectory = .root
    package var scope: SourceScope = .whole
    public var credentials = GitCredentials()
    public var interval = Duration.seconds(30)
    public var history = HistoryMode.head
    public var requiresSignatures = false
    public var drift = DriftMode.correct
    public var secrets = SecretSettings()
    package var rollout: RolloutConfig = RolloutConfig()

    public init(name: String, url: String) {
      self.name = name
      self.url = url
    }
  }

  public struct Hook: Sendable {
    public var source: String
    public var kind: ForgeKind
    public var secretFile: String

    public init(source: String, kind: ForgeKind, secretFile: String) {
      self.source = source
      self.kind = kind
      self.secretFile = secretFile
    }
  }

  public var sources: [Source] = []
  public var signers = TrustedSigners()
  /// Address that receives webhooks, as HOST:PORT.
  public var webhookAddress: String?
  public var hooks: [Hook] = []
  /// The certificate of the listeners for webhooks and metrics; empty for clear text.
  public var tls = TLSSettings()
  /// Forges and webhooks that get the results of commits and other events.
  public var statuses: [FeedbackDestination] = []
  /// Forges at which the console opens pull requests.
  public var pullRequests: [FeedbackDestination] = []

  public init() {}

  /// The pages of each source's commits, by its name. A source without a web address is left out.
  var commitPages: [String: ForgePages] {
    sources.reduce(into: [:]) { pages, source in
      let declared: [ForgeKind] =
        (statuses + pullRequests).filter { $0.source == source.name }.compactMap {
          if case .status(let api, _) = $0.address { api.kind } else { nil }
        } + hooks.filter { $0.source == source.name }.map(\.kind)
      pages[source.name] = ForgePages(ofRepositoryAt: source.url, declared.first)
    }
  }

  /// Returns the names of a source and of the sources with other directories or prefixes of its repository,
  /// so that one webhook serves them all.
  func sourcesNotified(byHookOf name: String) -> Set<String> {
    guard let own: Source = sources.first(where: { $0.name == name }) else { return [name] }
    return Set(
      sources.filter {
        $0.url == own.url && ($0.directory != own.directory || $0.scope.only != own.scope.only)
      }.map(\.name) + [name])
  }
}
