import ArgumentParser
import Bootstrap
import ConfigModel
import Foundation
import GitSource
import HostSystem

struct BootstrapCommand: AsyncParsableCommand {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "bootstrap", abstract: "Set up a production cluster on your own hosts.",
    discussion: """
      Enables TLS, permissions, encryption, history retention, backups and the console. Each host \
      needs the Debian package. Every step is safe to repeat. For the flags, see 'configsync help \
      bootstrap generate'.

      Example (in a clone of the repository):
        configsync bootstrap --dir ~/prod --hosts cs1,cs2,cs3 \\
          --repo https://git.example.com/acme/config.git --git-password-file ~/git-token
        for h in cs1 cs2 cs3; do ssh root@$h sh < ~/prod/install/$h.sh; done
        configsync bootstrap finish --dir ~/prod
      """,
    subcommands: [Generate.self, Finish.self, Service.self, User.self, Restore.self],
    defaultSubcommand: Generate.self)

  /// Flag `--dir`.
  struct DirectoryOption: ParsableArguments {
    @Option(help: "The directory for the cluster's keys and settings. Keep it, and back it up.")
    var dir: String

    func root() throws -> String {
      guard let path: String = absolutePath(dir) else {
        throw CommandFailure(.unknown, "--dir must not be empty")
      }
      return URL(fileURLWithPath: path).standardizedFileURL.path
    }
  }

  struct Generate: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
      commandName: "generate",
      abstract: "Write each host's certificates, keys and settings, and your context.",
      discussion: """
        Run it in a clone of the repository. It writes one install script for each host, and adds \
        the public keys for sealing secrets to the clone. It doesn't connect to any host.

        Later runs need only --dir and the flags that change. They never replace a key, keep your \
        edits, and renew the certificates in the last quarter of their validity. Files that you \
        add to common/ or hosts/HOST/ are installed, too. Invalid settings exit with 1, and leave \
        the install scripts as they were.

        Examples:
          configsync bootstrap --dir ~/prod --hosts 10.0.0.1,10.0.0.2,10.0.0.3 \\
            --repo git@git.example.com:acme/config.git --ssh-key deploy-key --ssh-known-hosts known_hosts
          configsync bootstrap --dir ~/prod --renew
        """)
    /// With a longer validity, the last host's certificates would outlive a new CA.
    private static let maximumDays: Int = 1825
    private static let providers: [String] = ForgeKind.allCases.map(\.rawValue) + ["none"]

    @OptionGroup var directory: DirectoryOption
    @Option(
      help: """
        The hosts' DNS names or IP addresses, comma-separated: usually one, three or five. NAME=HOST \
        also sets a member's name.
        """)
    var hosts: String?
    @Option(
      help: "The hosts that run a relay, comma-separated. They may also be in --hosts. '' for none."
    )
    var relays: String?
    @Option(
      help:
        "A DNS name for all members' hosts, so that services keep their endpoint when the hosts change. '' for none."
    )
    var sharedName: String?
    @Option(help: "The URL from which the hosts fetch the repository.")
    var repo: String?
    @Option(help: "The branch to follow. Default: the remote's default branch.")
    var branch: String?
    @Option(help: "Your clone of the repository. Default: the current directory.")
    var clone: String?
    @Option(
      help:
        "The source's directory, relative to the repository root. Default: the source that you are in."
    )
    var path: SourceDirectory?
    @Option(help: "The source's name in the store. Default: the name in configsync.yaml.")
    var source: String?
    @Option(
      help: ArgumentHelp(
        """
        Publish only the keys under this prefix, in which * matches one segment. Can be repeated. \
        Requires --source and --seal-to.
        """, valueName: "prefix"))
    var only: [String] = []
    @Option(
      help: ArgumentHelp(
        """
        The public key file for this cluster's secrets, as 'sealTo' names it. It is created if it \
        is missing. Default: .configsync.pub.
        """, valueName: "file"))
    var sealTo: String?
    @Option(
      help:
        "Receive push webhooks from this Git provider: \(Generate.providers.joined(separator: ", "))."
    )
    var webhook: String?
    @Option(
      help: ArgumentHelp(
        "A file with OIDC issuers, whose tokens then work without a client certificate. '' for none.",
        valueName: "file"))
    var oidcConfig: String?
    @Option(help: "The name of the cluster and its context. Default: the name of --dir.")
    var name: String?
    @Option(help: "The validity of the first host's certificates, in days. Default: 365.")
    var days: Int?
    @Flag(help: "Renew all certificates in --dir now, including those of services. Keys are kept.")
    var renew: Bool = false
    @Flag(
      help:
        "Take the next of three steps that replace the CA. Install the result of each before the next."
    )
    var rotateCa: Bool = false
    @Flag(help: "Accept different --hosts. This doesn't change a running cluster's membership.")
    var changeHosts: Bool = false
    @OptionGroup(title: "Repository access") var git: GitCredentialOptions
    @OptionGroup(title: "Existing secrets") var secrets: SecretKeyOptions

    func validate() throws {
      guard (1...Generate.maximumDays).contains(days ?? 1) else {
        throw ValidationError("--days must be between 1 and \(Generate.maximumDays)")
      }
      guard webhook.map(Generate.providers.contains) ?? true else {
        throw ValidationError(
          "--webhook must be one of \(Generate.providers.joined(separator: ", "))")
      }
      guard branch?.isEmpty != true else { throw ValidationError("--branch must not be empty") }
      guard source.map(SourceName.isValid) ?? true else {
        throw ValidationError("--source must be \(SourceName.rule)")
      }
      _ = try KeyFilter(flags: only)
    }

    func run() throws {
      try BootstrapCommand.generate(request(), in: directory.root())
    }

    private func request() throws -> BootstrapRequest {
      var request = BootstrapRequest()
      request.name = name
      request.hosts = hosts
      request.relays = relays
      request.sharedName = sharedName
      request.repo = repo
      request.branch = branch
      request.clone = clone
      request.path = path
      request.source = source
      request.only = try KeyFilter(flags: only)
      request.sealTo = sealTo
      request.webhook = webhook
      request.oidcConfig = oidcConfig
      request.days = days
      request.renew = renew
      request.rotatesCA = rotateCa
      request.changeHosts = changeHosts
      request.credentials = git.credentials
      request.secretKeyFiles = secrets.secretKey
      return request
    }
  }
}
