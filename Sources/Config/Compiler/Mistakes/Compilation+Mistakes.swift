package import ConfigModel

extension Compilation {
  /// Returns the errors for the mistakes in secrets that the commit adds. Only the reconciler can find those.
  package func errors(adding mistakes: [Diagnostic]) -> [Diagnostic] {
    guard let excuses else { return [] }
    return mistakes.filter { $0.mistake != nil }.map { Objection(Rule(brokenBy: $0), $0) }
      .filter { !$0.rule.isLifted(by: excuses) }.map(\.error)
  }

  /// Leaves each mistake once, and at most `CompilerLimits.diagnosticsPerFile` of each severity for a file.
  mutating func limitMistakes() {
    guard diagnostics.contains(where: { $0.mistake != nil }) else { return }
    var seen: Set<Diagnostic> = []
    var counts: [String: [Diagnostic.Severity: Int]] = [:]
    diagnostics = diagnostics.sortedByPlace().filter { diagnostic in
      guard diagnostic.mistake != nil else { return true }
      var anyKey: Diagnostic = diagnostic
      anyKey.key = nil
      guard seen.insert(anyKey).inserted else { return false }
      let count: Int = counts[diagnostic.span.file]?[diagnostic.severity] ?? 0
      counts[diagnostic.span.file, default: [:]][diagnostic.severity] = count + 1
      return count < CompilerLimits.diagnosticsPerFile
    }
  }
}

extension Waiver {
  package static func all(in trailers: [CommitFacts.Trailer]) -> Set<Waiver> {
    Set(allCases.filter { PruneStage.isSet($0.trailer, in: trailers) })
  }
}
