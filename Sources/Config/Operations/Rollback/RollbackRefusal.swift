import Compiler
package import RecordModel

/// The reason why the reconciler would refuse a rollback commit, and the way around it.
package struct RollbackRefusal: Sendable {
  static let emergencyAdvice: String =
    "To restore the values now, add --emergency --reason TEXT, without --push or --pull-request"
  static let accessAdvice: String =
    "To take a user's access away now, use 'configsync auth user lock'"
  static let alwaysAdvice: String =
    "With 'rollbacks: always' in configsync.yaml, that would not stop a rollback. "
    + emergencyAdvice

  /// Not empty.
  package let errors: [Diagnostic]
  /// Nil if exempting rollbacks would help, after which the command has to be repeated.
  private var remedy: String?

  /// - Parameter alone: the result without the waiting commits; nil if the commit can't go first.
  /// - Returns: nil if the commit is valid, apart from the trust in its signature.
  init?(
    of diagnostics: [Diagnostic], alone: Compilation?, files: SourceTree, live: SourceTree,
    cache: CompileCache
  ) {
    errors = diagnostics.errorsBesideTrust
    guard !errors.isEmpty else { return nil }
    let codes = Set(errors.map(\.code))
    var history = CommitHistory(by: nil) { $0 == 1 ? live : nil }
    history.isExemptRollback = true
    let policy: RollbackPolicy = (readSettings(live) ?? Settings()).rollbacks
    // A rollback is exempt from `secret.unsealed`, so that comes from a waiting commit.
    if codes.contains(where: { $0.waiver == .plaintext && $0 != .secretUnsealed }) {
      remedy = "To publish the value in plaintext again, add --allow-plaintext"
    } else if policy != .always,
      alone?.diagnostics.errorsBesideTrust.allSatisfy({ $0.code == .pruneProtected }) == true
    {
      // Only `protect` or other commits are in the way.
      remedy =
        (errors[0].code == .pruneProtected
          ? "" : "If a waiting commit causes this, --with-waiting reverts it too. ")
        + Self.alwaysAdvice
    } else if codes == [.ownerDenied] {
      remedy =
        "Only owners and the people in 'onCall' may roll back keys, and only owners may roll back "
        + "permissions other than a service's (--to leaves those as they are). With --pull-request, an owner can approve it. "
        + Self.emergencyAdvice
    } else if codes.allSatisfy({ $0.waiver == .prune }) {
      remedy = "To delete these keys, add --allow-prune"
    } else if !errors.allSatisfy(\.mayBeWaivedForRollback)
      || compile(files, after: history, cache: cache).keySpace == nil
    {
      remedy =
        "Rollbacks are never exempt from this check. If a waiting commit causes the error, add --with-waiting. "
        + "Otherwise, fix it in a commit of your own. " + Self.emergencyAdvice
    } else if policy != .checked {
      remedy =
        "The 'rollbacks' setting only covers values that were live in the last \(RollbackSearch.depth) changes. "
        + "Make the change in smaller steps, or change the policy in the same commit"
    }
  }

  /// - Parameter command: the command line that repeats the rollback.
  package func advice(repeating command: String) -> String {
    remedy
      ?? "This rule limits the change, not its result. To exempt rollbacks from such rules, commit and push "
      + "'rollbacks: exempt' or 'rollbacks: always' to configsync.yaml, then run '\(command)'. "
      + Self.emergencyAdvice
  }
}

extension [Diagnostic] {
  /// The errors that don't depend on the trusted keys, which only the reconciler knows.
  fileprivate var errorsBesideTrust: [Diagnostic] {
    let trust: [DiagnosticCode] = [.signatureUntrusted, .signatureInvalid, .signatureUnchecked]
    return filter { $0.severity == .error && !trust.contains($0.code) }
  }
}
