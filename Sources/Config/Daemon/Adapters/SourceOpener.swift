public import Checkout
public import GitSource
public import Reconciler

/// Opens a local repository directly, and a remote one through a mirror.
public struct SourceOpener: Sendable {
  /// Default time limit of a fetch.
  public static let usualDeadline = Duration.seconds(1800)

  let mirrorFolder: String
  private let deadline: Duration
  private let warn: @Sendable (String) -> Void

  /// - Parameters:
  ///   - mirrorFolder: folder for the mirrors of remote repositories.
  ///   - deadline: time limit of a fetch.
  ///   - warn: gets warnings about the repository, each a line of text.
  public init(
    mirrorFolder: String, deadline: Duration = usualDeadline,
    warn: @escaping @Sendable (String) -> Void
  ) {
    self.mirrorFolder = mirrorFolder
    self.deadline = deadline
    self.warn = warn
  }

  /// Opens a repository. A remote one is not fetched yet.
  ///
  /// - Parameters:
  ///   - branch: the branch, tag or commit to follow.
  ///   - only: the entries of the source's filter. Sources that differ in them have separate mirrors.
  ///   - history: the commits that the first sync applies. For `head`, a new mirror fetches only the
  ///     newest commits.
  /// - Throws: `GitError` if the repository can't be opened.
  public func open(
    _ url: String, branch: String, directory: SourceDirectory = .root, only: [String] = [],
    history: HistoryMode,
    with credentials: GitCredentials,
    trusting signers: TrustedSigners
  ) throws -> GitConfigSource {
    let warn = warn
    let warnOfSharedName: @Sendable () -> Void = {
      warn(
        "'\(branch)' is both a branch and a tag; following the branch. To follow the tag, use "
          + "'refs/tags/\(branch)'")
    }
    guard let remote = try GitRemote(url) else {
      let repository = try GitRepository(url, directory: directory)
      if repository.isBranchAndTag(branch) { warnOfSharedName() }
      return GitConfigSource(repository, branch: branch, trusting: signers)
    }
    var limits = GitMirror.Limits()
    limits.deadline = deadline
    let mirror = try GitMirror(
      of: remote, following: branch, with: credentials, in: mirrorFolder, directory: directory,
      only: only, limits: limits,
      depth: history == .head ? ReconcileOptions.firstSyncCommits + 1 : nil,
      reportSharedName: warnOfSharedName, warn: warn)
    return GitConfigSource(mirror, trusting: signers)
  }
}
