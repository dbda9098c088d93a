import Compiler
package import RecordModel

/// The reason why the reconciler would refuse a rollback commit, and the way around it.
package struct RollbackRefusal: Sendable {
  static let emergencyAdvice: String =
    "To restore the values now, add --emergency --reason TEXT, without --push or --pull-request"
  static let accessAdvice: String =
    "To take a user's access away now, use 'configsync auth user lock'"

  /// Not empty.
  package let errors: [Diagnostic]
  package let advice: String

  /// - Returns: nil if the commit is valid, apart from the trust in its signature.
  init?(of diagnostics: [Diagnostic]) {
    errors = diagnostics.errorsBesideTrust
    guard !errors.isEmpty else { return nil }
    let codes = Set(errors.map(\.code))
    advice =
      if codes.contains(.secretDeclassified) {
        "To publish the value in plaintext again, add --allow-plaintext"
      } else if codes == [.ownerDenied] {
        "Only owners and the people in 'onCall' may roll back keys, and only owners may roll back "
          + "permissions other than a service's, and settings such as 'prune' (--to leaves those as they are). With --pull-request, an owner can approve it. "
          + Self.emergencyAdvice
      } else if codes.allSatisfy({ $0.waiver == .prune }) {
        "To delete these keys, add --allow-prune"
      } else if codes.allSatisfy({ $0.waiver == .ambiguous }) {
        "Git alone doesn't show that these values were live. If they were, add --force"
      } else {
        "If a waiting commit causes the error, add --with-waiting. Otherwise, fix it in a commit of your own. "
          + Self.emergencyAdvice
      }
  }
}

extension [Diagnostic] {
  /// The errors that don't depend on the trusted keys, which only the reconciler knows.
  fileprivate var errorsBesideTrust: [Diagnostic] {
    let trust: [DiagnosticCode] = [.signatureUntrusted, .signatureInvalid, .signatureUnchecked]
    return filter { $0.severity == .error && !trust.contains($0.code) }
  }
}
