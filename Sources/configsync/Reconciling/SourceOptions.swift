import ArgumentParser
import Daemon
import Foundation
import GitSource
import Reconciler

/// Flags for the repository that a reconciler follows, local or remote.
struct SourceOptions: ParsableArguments {
  @Option(help: "The Git repository: a path, or a URL (https, ssh, git, file).")
  var repo = environment("REPO", ".")

  @Option(help: "For https: the user name, with --git-password-file.")
  var gitUser = environment("GIT_USER", "x-access-token")

  @Option(help: "For https: a file with the password or token.")
  var gitPasswordFile = environment("GIT_PASSWORD_FILE", "")

  @Option(
    help:
      "For https: a PEM file of the authorities that certify the server, instead of the system's.")
  var gitCacert = environment("GIT_CACERT", "")

  @Option(help: "For https: a PEM file with the client's certificate.")
  var gitCert = environment("GIT_CERT", "")

  @Option(help: "For https: a PEM file with the certificate's key.")
  var gitKey = environment("GIT_KEY", "")

  @Option(
    help:
      "For ssh: a private key without a passphrase. Default: the agent's keys, and the user's own.")
  var sshKey = environment("SSH_KEY", "")

  @Option(help: "For ssh: a file with the hosts' keys. Default: known_hosts of user and system.")
  var sshKnownHosts = environment("SSH_KNOWN_HOSTS", "")

  @Option(
    help: "The folder for mirrors of remote repositories. Default: in the user's cache folder."
  )
  var mirrorDir = environment("MIRROR_DIR", "")

  @Option(help: "The time limit of a fetch.")
  var fetchTimeout = environment("FETCH_TIMEOUT", TimeSpan(SourceOpener.usualDeadline))

  func validate() throws {
    guard (1...86_400).contains(fetchTimeout.seconds) else {
      throw ValidationError("--fetch-timeout is from 1s to 24h")
    }
  }

  var credentials: GitCredentials {
    func named(_ text: String) -> String? { text.isEmpty ? nil : text }
    var credentials = GitCredentials()
    credentials.user = gitUser
    credentials.passwordFile = named(gitPasswordFile)
    credentials.authoritiesFile = named(gitCacert)
    credentials.certificateFile = named(gitCert)
    credentials.certificateKeyFile = named(gitKey)
    credentials.sshKeyFile = named(sshKey)
    credentials.knownHostsFile = named(sshKnownHosts)
    return credentials
  }

  /// Opens the repository. Nothing is fetched yet.
  ///
  /// - Parameter branch: a branch, tag or commit.
  /// - Throws: `CommandFailure` if the repository can't be opened.
  func open(
    branch: String = "HEAD", history: HistoryMode, trusting signers: TrustedSigners
  ) throws -> GitConfigSource {
    do {
      return try opener.open(
        repo, branch: branch, history: history, with: credentials, trusting: signers)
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
