import ArgumentParser
import Compiler
import ConfigModel
import ConfigSyncClient
import Daemon
import Foundation
import GitSource
import Logging
import Reconciler

/// Flags for the sources that a member reconciles while it leads.
struct MemberSourceOptions: ParsableArguments {
  @Option(help: "The path or URL of a repository for the leader to reconcile.")
  var repo: String?

  @Option(help: SourceDirectory.help) var path: SourceDirectory = .root

  @OptionGroup var scope: ScopeOptions

  @Option(help: "The branch, tag or commit to follow in --repo.")
  var rev: String?

  @Option(help: "A config file that lists the sources, as for 'run --config'. Replaces --repo.")
  var sourceConfig = environment("SOURCE_CONFIG", "")

  @Option(help: "The user to reconcile as, if permissions are enabled.")
  var sourceUser = environment("SOURCE_USER", "")

  @Option(help: "A file with the password for --source-user.")
  var sourcePasswordFile = environment("SOURCE_PASSWORD_FILE", "")

  private var url: String { repo ?? "" }

  func validate() throws {
    if repo == nil, sourceConfig.isEmpty { try refuseEnvironment("SOURCE", instead: "pass --repo") }
    if repo != nil, rev == nil { try refuseEnvironment("SOURCE_BRANCH", instead: "pass --rev") }
    guard url.isEmpty || sourceConfig.isEmpty else {
      throw ValidationError("--repo and --source-config can't be combined")
    }
    guard path.isRoot || !url.isEmpty else { throw ValidationError("--path requires --repo") }
    guard scope.isEmpty || !url.isEmpty else {
      throw ValidationError(
        "--only and --access require --repo; with --source-config, set them in that file")
    }
    guard sourceUser.isEmpty == sourcePasswordFile.isEmpty else {
      throw ValidationError("--source-user and --source-password-file must be used together")
    }
  }

  /// Returns the reconciler of the member; nil if the member reconciles nothing.
  ///
  /// - Parameter folder: the member's data directory, which gets the mirrors of remote repositories.
  func reconciler(in folder: String, logger: Logger) -> MemberReconciler? {
    guard !url.isEmpty || !sourceConfig.isEmpty else { return nil }
    let options = self
    return MemberReconciler(logger: logger) {
      var daemon: ReconcilerDaemon = try options.daemon(in: folder, logger: logger)
      daemon.keepWatermarks(in: Self.watermarkDirectory(beside: folder))
      return (daemon, try options.credentials())
    }
  }

  /// Returns the sources that the member reconciles.
  func sources() throws -> DaemonFile {
    guard sourceConfig.isEmpty else { return try DaemonSettings.read(sourceConfig) }
    guard !url.isEmpty else { return DaemonFile() }
    var file = DaemonFile(repository: url, branch: rev ?? "HEAD", directory: path, name: nil)
    file.sources[0].scope = try scope.scope() ?? .whole
    return file
  }

  /// Returns a directory that survives the replacement of the data directory, if there can be one.
  private static func watermarkDirectory(beside folder: String) -> String {
    let data: URL = URL(fileURLWithPath: folder).standardizedFileURL
    return FileManager.default.isWritableFile(atPath: data.deletingLastPathComponent().path)
      ? data.path + ".reconciler" : folder + "/mirrors"
  }

  private func daemon(in folder: String, logger: Logger) throws -> ReconcilerDaemon {
    let opener = SourceOpener(mirrorFolder: folder + "/mirrors") { logger.warning("\($0)") }
    guard sourceConfig.isEmpty else {
      return try ReconcilerDaemon(
        DaemonSettings.read(sourceConfig), opener: opener, cache: { _ in .init() }, logger: logger)
    }
    var file = DaemonFile()
    file.sources = [DaemonFile.Source(name: "default", url: url)]
    var options = ReconcileOptions()
    options.scope = try scope.scope()
    let followed = FollowedSource(
      name: "default", cache: .init(), options: options, interval: file.sources[0].interval,
      logger: logger
    ) { [only = options.scope?.only.entries ?? []] in
      try opener.open(
        url, branch: rev ?? "HEAD", directory: path, only: only, history: .head,
        with: GitCredentials(),
        trusting: TrustedSigners())
    }
    return try ReconcilerDaemon(file, [followed], logger: logger)
  }

  private func credentials() throws -> ClientCredentials? {
    guard !sourceUser.isEmpty else { return nil }
    return ClientCredentials(user: sourceUser, password: try SecretFile.read(sourcePasswordFile))
  }
}
