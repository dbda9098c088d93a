import ArgumentParser
import Checkout
import Compiler
import ConfigModel
import ConfigSyncClient
import Foundation
import GitSource

/// The flags with which `exec` and `render` take their keys from a working tree instead of a cluster.
struct WorkingTreeOptions: ParsableArguments {
  // CONFIGSYNC_REPO is not read: on a host that has it, a service must still get its keys from the cluster.
  @Option(
    help: ArgumentHelp(
      "Compile the keys from this Git working tree, also after each save, and contact no cluster.",
      valueName: "directory"))
  var repo: String?

  @Option(help: SourceDirectory.help)
  var path: SourceDirectory?

  @Option(
    help:
      "A file with private keys for the secrets. Repeatable. Secrets that no key opens are omitted."
  )
  var secretKey: [String] = []

  func validate() throws {
    guard repo != "" else {
      throw ValidationError("--repo is empty: use '.' for the current directory")
    }
    guard repo != nil || path == nil && secretKey.isEmpty else {
      throw ValidationError("--path and --secret-key need --repo")
    }
  }

  /// Returns nil without `--repo`.
  ///
  /// - Parameter advice: returns a sentence about keys that are omitted.
  func feed(advice: @escaping @Sendable ([ConfigPath]) -> String = { _ in "" }) throws -> LocalKeys
    .Feed?
  {
    guard let repo else { return nil }
    let repository = try GitRepository.nearest(to: repo, path: path)
    var secrets = SecretSettings()
    secrets.givenKeys = try SecretSettings.keys(
      in: secretKey.isEmpty ? environment("SECRET_KEY", "").commaSeparated : secretKey)
    let feed = WorkingTreeFeed(of: repository, secrets: secrets) { event in
      switch event {
      case .invalid(let compilation, let tree):
        let style: HumanRenderer.Style = isatty(STDERR_FILENO) == 1 ? .colored : .plain
        printError(render(compilation, of: tree, in: repository.directory, style))
      case .unreadable(let reason): printError(ConfigSync.errorLine(printableLine(reason)))
      case .omitted(let keys): warnOfOmittedSecrets(keys, advice: advice(keys))
      }
    }
    return { try await feed.keys(after: $0, in: $1) }
  }
}

func warnOfOmittedSecrets(_ keys: [ConfigPath], advice: String = "") {
  printError(
    printableLine(
      "configsync: warning: omitted, because their secrets can't be opened here: \(shortList(of: keys.map(\.text), limit: 20))\(advice)"
    ))
}
