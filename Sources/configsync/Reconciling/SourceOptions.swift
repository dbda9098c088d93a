import ArgumentParser
import Checkout
import ConfigModel
import Daemon
import Foundation
import GitSource
import Reconciler

/// Flags for the repository that a reconciler follows, local or remote.
struct SourceOptions: ParsableArguments {
  @Option(help: "The Git repository: a path, or a URL (https, ssh, git, file).")
  var repo = environment("REPO", ".")

  @Option(name: .customLong("path"), help: SourceDirectory.help)
  var givenPath: SourceDirectory?

  @OptionGroup var git: GitCredentialOptions

  @Option(
    help: """
      The directory for mirrors of remote repositories. Default: under the user's cache directory.
      """
  )
  var mirrorDir = environment("MIRROR_DIR", "")

  @Option(help: "The timeout for a Git fetch.")
  var fetchTimeout = environment("FETCH_TIMEOUT", TimeSpan(SourceOpener.usualDeadline))

  func validate() throws {
    guard (1...86_400).contains(fetchTimeout.seconds) else {
      throw ValidationError("--fetch-timeout must be between 1s and 24h")
    }
  }

  var path: SourceDirectory { givenPath ?? .root }
  var credentials: GitCredentials { git.credentials }

  /// Opens the repository. Nothing is fetched yet.
  ///
  /// - Parameter branch: a branch, tag or commit.
  /// - Throws: `CommandFailure` if the repository can't be opened.
  func open(
    branch: String = "HEAD", for arguments: ReconcileArguments, trusting signers: TrustedSigners
  ) throws -> GitConfigSource {
    let only: [String] = try arguments.options().scope?.only.entries ?? []
    do {
      return try opener.open(
        repo, branch: branch, directory: path, only: only, history: arguments.history,
        with: credentials,
        trusting: signers)
    } catch {
      throw CommandFailure(.unknown, "\(error)")
    }
  }

  var opener: SourceOpener {
    SourceOpener(mirrorFolder: mirrorFolder, deadline: fetchTimeout.duration) {
      printError("configsync: warning: \(printableLine($0))")
    }
  }

  var mirrorFolder: String {
    if !mirrorDir.isEmpty { return mirrorDir }
    let variables = ProcessInfo.processInfo.environment
    let caches = variables["XDG_CACHE_HOME"] ?? (variables["HOME"] ?? ".") + "/.cache"
    return caches + "/configsync/mirrors"
  }
}
