import ArgumentParser
import Compiler
import ConfigModel
import Daemon
import Foundation
import GitSource
import HostSystem
import Sealing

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
    subcommands: [Generate.self, Finish.self], defaultSubcommand: Generate.self)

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
        add to common/ or hosts/HOST/ are installed, too.

        Examples:
          configsync bootstrap --dir ~/prod --hosts 10.0.0.1,10.0.0.2,10.0.0.3 \\
            --repo git@git.example.com:acme/config.git --ssh-key deploy-key --ssh-known-hosts known_hosts
          configsync bootstrap --dir ~/prod --renew
        """)
    /// With a longer validity, the last host's certificates would outlive a new CA.
    private static let maximumDays: Int = 1825

    @OptionGroup var directory: DirectoryOption
    @Option(
      help: """
        The hosts' DNS names or IP addresses, comma-separated: usually three or five. NAME=HOST \
        also sets a member's name.
        """)
    var hosts: String?
    @Option(help: "The URL from which the hosts fetch the repository.")
    var repo: String?
    @Option(help: "The branch to follow. Default: the remote's default branch.")
    var branch: String?
    @Option(help: "Your clone of the repository. Default: the current directory.")
    var clone: String?
    @Option(help: "The name of the cluster and its context. Default: the name of --dir.")
    var name: String?
    @Option(help: "The validity of the first host's certificates, in days. Default: 365.")
    var days: Int?
    @Flag(help: "Renew all certificates now, keeping their keys.")
    var renew: Bool = false
    @Flag(help: "Accept different --hosts. This doesn't change a running cluster's membership.")
    var changeHosts: Bool = false
    @OptionGroup(title: "Repository access") var git: GitCredentialOptions
    @OptionGroup(title: "Existing secrets") var secrets: SecretKeyOptions

    func validate() throws {
      guard (1...Generate.maximumDays).contains(days ?? 1) else {
        throw ValidationError("--days must be between 1 and \(Generate.maximumDays)")
      }
      guard branch?.isEmpty != true else { throw ValidationError("--branch must not be empty") }
    }

    func run() throws {
      do {
        try generate()
      } catch {
        throw CommandFailure(error, user: nil)
      }
    }

    private func generate() throws {
      let root: String = try directory.root()
      let credentials: BootstrapCredentials = try BootstrapCredentials(git.credentials)
      let sealingKeys: [PrivateSealingKey] = try SecretSettings.keys(in: secrets.secretKey)
      let existing: BootstrapDirectory? =
        BootstrapDirectory.exists(at: root) ? try BootstrapDirectory.create(root) : nil
      var state: BootstrapState = try existing?.loadState() ?? newState(in: root)
      let previous: BootstrapState = state
      try update(&state)
      try credentials.apply(to: &state)
      let readsClone: Bool =
        state.phase == .generating || repo != nil || clone != nil || !sealingKeys.isEmpty
      let folder: SealingFolder? = readsClone ? try openClone(for: &state, outside: root) : nil
      let target: BootstrapDirectory = try existing ?? BootstrapDirectory.create(root)
      try target.checkKeys(of: state)
      if state.phase == .generating { try target.save(state) }
      if let folder { try target.connectSealingKeys(to: folder, adding: sealingKeys) }
      try target.createSecrets()
      let (expiry, renewed): (Date, Bool) = try target.maintainCertificates(
        of: state, renewalMargin: renew ? .infinity : nil, now: Date())
      try credentials.write(to: target, replacing: previous, with: state)
      if state.phase == .generating { state.phase = .generated }
      try target.publish(&state)
      print(
        "\(renewed ? "renewed the certificates; " : "")wrote the install scripts to \(root)/install"
      )
      saveContext(of: state, in: target, isNew: previous.phase == .generating)
      report(state, after: previous, expiry: expiry, root: root)
    }

    private func newState(in root: String) throws -> BootstrapState {
      guard let hosts, let repo else {
        throw CommandFailure(
          .unknown,
          "\(SecretPath.display(root)) has no cluster yet: a new one needs --hosts and --repo")
      }
      let name: String = name ?? URL(fileURLWithPath: root).lastPathComponent.lowercased()
      guard name.wholeMatch(of: /[a-z0-9][a-z0-9._-]{0,63}/) != nil else {
        throw CommandFailure(
          .unknown, "--name must have at most 64 lowercase letters, digits, '.', '-' and '_'")
      }
      return BootstrapState(
        name: name, token: name + "-" + BootstrapDirectory.randomText(length: 8),
        hosts: try BootstrapHost.list(hosts), repository: repo)
    }

    /// Applies the flags. Those that are not given keep their values from the previous run.
    private func update(_ state: inout BootstrapState) throws {
      guard name == nil || name == state.name else {
        throw CommandFailure(.no, "this cluster is named '\(state.name)', and can't be renamed")
      }
      if let wanted: [BootstrapHost] = try hosts.map(BootstrapHost.list),
        Set(wanted) != Set(state.hosts)
      {
        guard changeHosts || state.phase == .generating else {
          throw CommandFailure(
            .no,
            "this cluster's hosts are \(state.hosts.map(\.description).joined(separator: ",")). "
              + "Nothing was changed. --change-hosts writes the files for other hosts; in a running "
              + "cluster, you must also run 'configsync member add' or 'member remove'")
        }
        state.hosts = wanted
      }
      // A running cluster passes through even sizes as it grows.
      let count: Int = state.hosts.count
      guard count % 2 == 1 || state.phase == .running else {
        throw CommandFailure(
          .no,
          "\(count) hosts tolerate no more failures than \(count - 1), because quorum needs more "
            + "than half of them: use an odd number")
      }
      state.repository = repo ?? state.repository
      state.branch = branch ?? state.branch
      state.certificateDays = days ?? state.certificateDays
    }

    /// Takes the source's name and prefix from the clone, so that the roles match the repository.
    private func openClone(for state: inout BootstrapState, outside root: String) throws
      -> SealingFolder
    {
      guard let repository: GitRepository = try? GitRepository(clone ?? ".") else {
        throw CommandFailure(
          .unknown, "run this command in a clone of the repository, or name one with --clone")
      }
      let folder: SealingFolder = try SealingFolder(repository)
      // `inside` resolves only paths whose directory exists.
      var entry: URL = URL(fileURLWithPath: root)
      while FileStatus(resolving: entry.deletingLastPathComponent().path) == nil {
        entry.deleteLastPathComponent()
      }
      guard folder.inside(entry) == nil else {
        throw CommandFailure(
          .no, "--dir is inside the repository, where its private keys could get committed")
      }
      guard state.phase != .running || folder.settings.name == state.source else {
        throw CommandFailure(
          .no,
          "this clone is named '\(folder.settings.name)' in configsync.yaml, but the cluster "
            + "follows '\(state.source)'. To add a source, edit \(root)/common/run.yaml")
      }
      let prefix: ConfigPath = folder.settings.prefix
      state.source = folder.settings.name
      state.prefix = prefix.isBare ? "/" : prefix.inside
      state.reconcilerIsRoot = folder.settings.access != nil || prefix.isBare
      return folder
    }

    /// Saves the administrator's context, unless its name belongs to another cluster. A failure is
    /// a warning, since the cluster doesn't depend on the context.
    private func saveContext(of state: BootstrapState, in target: BootstrapDirectory, isNew: Bool) {
      do {
        guard let path: String = ContextFile.standardPath() else {
          throw FileProblem("there is no home directory")
        }
        let context: ClusterContext = ClusterContext(
          endpoints: state.endpoints, caFile: target.path("ca.pem"),
          certFile: target.path("admin.pem"), keyFile: target.path("admin.key"))
        var isCurrent: Bool = false
        try ContextFile.update(at: path) { file in
          if file.names.contains(state.name) {
            let present: ClusterContext = try file.context(named: state.name).context
            // Missing files mean that the directory has moved.
            guard
              present.certFile == context.certFile
                || !present.certFile.isEmpty && FileStatus(resolving: present.certFile) == nil
            else { throw FileProblem("a different context has that name") }
          }
          try file.set(context, named: state.name)
          if isNew || file.current == nil { try file.select(state.name) }
          isCurrent = file.current == state.name
        }
        print("saved the administrator's context '\(state.name)'\(isCurrent ? " (current)" : "")")
      } catch {
        PrivateData.warn(
          "the context '\(state.name)' was not saved: \(error). Use 'configsync context add' with "
            + "ca.pem, admin.pem and admin.key in \(target.root)")
      }
    }

    private func report(
      _ state: BootstrapState, after previous: BootstrapState, expiry: Date, root: String
    ) {
      print("the first certificate expires on \(expiry.formatted(.iso8601.year().month().day()))")
      if state.hosts.count == 1 { PrivateData.warn("a single host can't tolerate any failure") }
      if state.reconcilerIsRoot {
        print("the reconciler gets the role root, which access.yaml and an empty prefix require")
      }
      for host in previous.hosts
      where previous.phase != .generating && !state.hosts.map(\.address).contains(host.address) {
        print(
          "the certificates in \(root)/hosts/\(host.address) stay valid until you run "
            + "'configsync cert revoke' on them")
      }
      print("\nNext:")
      if state.phase == .running {
        for step in state.membershipSteps(after: previous.hosts) { print("  " + step) }
      }
      let addresses: String = state.hosts.map(\.address).joined(separator: " ")
      let isPlain: Bool = root.wholeMatch(of: /[A-Za-z0-9._\/-]+/) != nil
      let quoted: String = isPlain ? root : "'\(root.replacing("'", with: #"'\''"#))'"
      print("  for h in \(addresses); do ssh root@$h sh < \(quoted)/install/$h.sh; done")
      if state.phase != .running || state.prefix != previous.prefix
        || state.reconcilerIsRoot != previous.reconcilerIsRoot
      {
        print("  configsync bootstrap finish --dir \(quoted)")
      }
    }
  }
}
