import Compiler
import ConfigModel
import Foundation
import GitSource
import Logging
import Reconciler
import Synchronization

/// Adds to the reconciler's log what a developer needs: the errors in their files, and the omitted secrets.
final class DevLog: Sendable {
  private let printer: CommitPrinter?
  private let logger: Logger
  private let named = Mutex<Set<ConfigPath>>([])

  init(repository: GitRepository, logger: Logger, format: LoggingOptions.Format) {
    self.logger = logger
    let style: HumanRenderer.Style = isatty(STDERR_FILENO) == 1 ? .colored : .plain
    printer =
      format == .text ? CommitPrinter(repository: repository, style: style, isSilent: false) : nil
  }

  @Sendable func note(_ event: SourceEvent) {
    guard [.refused, .frozen, .staged].contains(event.kind), !event.isStatusOnly else { return }
    if event.kind == .refused, let commit: CommitID = event.commit {
      printer?.show(event.findings.filter { $0.severity == .error }, of: commit)
    }
    logger.warning(
      "still serving the previous keys, which may be from another branch",
      metadata: [
        "hint":
          "'configsync exec --repo . --prefix PREFIX -- PROGRAM' runs a program without freezes, rollouts and commit checks"
      ])
  }

  /// Names each key once.
  @Sendable func note(omitted keys: [ConfigPath]) {
    let new: [ConfigPath] = named.withLock { named in keys.filter { named.insert($0).inserted } }
    guard !new.isEmpty else { return }
    logger.warning(
      "omitted the keys whose secrets can't be opened here",
      metadata: [
        "keys": "\(shortList(of: new.map(\.text), limit: 20))",
        "hint":
          "a consumer of several prefixes gets an earlier prefix's value instead, which 'exec --repo' avoids",
      ])
  }
}
