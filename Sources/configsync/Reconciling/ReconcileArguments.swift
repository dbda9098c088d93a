public import ArgumentParser
public import Reconciler
import RecordModel

/// Parses `--history head|full|since=REV`.
extension HistoryMode: ExpressibleByArgument {
  public init?(argument: String) {
    switch argument {
    case "head": self = .head
    case "full": self = .full
    case _ where argument.hasPrefix("since="):
      let revision = argument.dropFirst("since=".count)
      guard !revision.isEmpty else { return nil }
      self = .since(String(revision))
    default: return nil
    }
  }
}

extension DriftMode: ExpressibleByArgument {}

/// Flags that say how a source is reconciled.
struct ReconcileArguments: ParsableArguments {
  @Option(help: "The source's name in the store. Default: the name in configsync.yaml.")
  var source: String?

  @OptionGroup var scope: ScopeOptions

  @Option(help: "Which commits to apply on the first sync: head, full or since=REVISION.")
  var history = HistoryMode.head

  @Flag(help: "Continue even if the branch history was rewritten.")
  var acceptRewrite = false

  @Flag(
    help: """
      With --accept-rewrite: continue even if the live commit is missing from the clone. Its \
      settings are then not enforced on the new commits.
      """)
  var acceptLostHead = false

  @Option(
    help: "How to handle drift (the source's keys changed by other clients): correct or report.")
  var drift = DriftMode.correct

  @Flag(help: "Refuse unsigned commits, regardless of configsync.yaml.")
  var requireSignatures = false

  @OptionGroup var rollout: RolloutArguments

  func validate() throws {
    if let source, !SourceName.isValid(source) {
      throw ValidationError("--source must be \(SourceName.rule)")
    }
  }

  func options() throws -> ReconcileOptions {
    var options = ReconcileOptions(
      name: source, history: history, acceptsRewrite: acceptRewrite,
      requiresSignatures: requireSignatures, drift: drift)
    options.acceptsLostHead = acceptLostHead
    options.scope = try scope.scope()
    options.compilesAhead = true
    return options
  }
}
