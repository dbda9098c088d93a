package import Compiler
package import RecordModel

/// The warnings on which `validate --strict` fails. A heuristic can so stop a pull request, but never the reconciler.
package struct StrictWarnings {
  /// These warnings describe an intended change as often as a mistake, so they fail no pull request.
  private static let advisory: Set<DiagnosticCode> = [
    .schemaIncompatible, .mergeMethod, .keyOrphaned, .policyViolation,
  ]

  package private(set) var failing: Set<Diagnostic>
  /// The warnings that the base has already.
  package private(set) var standing: Set<Diagnostic> = []

  package init(among diagnostics: [Diagnostic], of judged: JudgedTree, cache: CompileCache)
    async throws
  {
    let warnings = diagnostics.filter { $0.severity == .warning }
    failing = Set(warnings)
    guard let merge = judged.merge, !warnings.isEmpty else { return }
    let added = try await merge.standingWarnings(cache: cache).added(
      among: warnings, in: judged.tree)
    standing = failing.subtracting(added)
    failing = Set(added.filter { !Self.advisory.contains($0.code) })
    // The base has renamed the default since the branch began, which the reconciler can't see in a squash.
    let orphans = added.filter { $0.code == .keyOrphaned && $0.mistake != nil }
    if !orphans.isEmpty, try await !merge.waivers().contains(.prune) { failing.formUnion(orphans) }
    guard !failing.isEmpty else { return }
    if try await merge.waivers().contains(.ambiguous) {
      failing = []
    } else if try await merge.isRollback() {
      failing = []
    }
  }
}
