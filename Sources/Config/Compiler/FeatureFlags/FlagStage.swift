import ConfigModel
import JSONSchema

/// Validates the flag files of a tree. The files of one namespace share their evaluators.
struct FlagStage {
  private let settings: Settings
  private let rules: PublishingRules

  init(_ settings: Settings) {
    self.settings = settings
    rules = PublishingRules(settings: settings)
  }

  /// Returns the first segment of a document's key below the prefix; empty for a file at the root.
  func namespace(of document: FlagDocument) -> ExactText {
    guard document.path != settings.prefix else { return "" }
    let segments: [String] = document.path.segments(below: settings.prefix)
    return ExactText(segments.count > 1 ? segments[0] : "")
  }

  /// - Parameter documents: all flag files of the namespaces to validate.
  func diagnostics(of documents: [FlagDocument]) -> [Diagnostic] {
    let groups: [ExactText: [FlagDocument]] = Dictionary(grouping: documents, by: namespace)
    return groups.sorted { $0.key < $1.key }.flatMap { _, group in
      diagnostics(ofNamespace: group.sorted { $0.path < $1.path })
    }.uniqueFindings()
  }

  private func diagnostics(ofNamespace documents: [FlagDocument]) -> [Diagnostic] {
    let catalog: FlagCatalog = FlagCatalog(
      documents.map(\.flags), byteLimit: FlagLimits.namespaceBytes)
    let isChecked: [Bool] = documents.map { document in
      rules.name(ofPath: document.file).flatMap { rules.rule(for: $0) }?.checksFlags ?? true
    }
    var found: [Diagnostic] = []
    var counts: [Int] = documents.map { _ in 0 }
    // A limit ends the validation of the other files too, so it can't be disabled.
    for (index, problem) in catalog.problems where isChecked[index] || problem.kind == .limit {
      // Warnings are limited to one for each flag, and must not displace an error.
      let severity: Diagnostic.Severity = problem.kind == .distant ? .warning : .error
      if severity == .error { counts[index] += 1 }
      guard counts[index] <= CompilerLimits.diagnosticsPerFile,
        problem.kind != .malformed || !documents[index].hasSchemaErrors
      else { continue }
      found.append(
        Diagnostic(
          .flagInvalid, severity, at: problem.span, key: documents[index].path, problem.message,
          hint: problem.hint, related: problem.related))
    }
    for (flag, first) in catalog.duplicates(scope: { documents[$0].path.parent?.text ?? "" })
    where isChecked[flag.file] && isChecked[first.file] {
      counts[flag.file] += 1
      guard counts[flag.file] <= CompilerLimits.diagnosticsPerFile else { continue }
      found.append(
        Diagnostic(
          .flagDuplicate, .warning, at: flag.span, key: documents[flag.file].path,
          "another file in this directory defines the flag '\(flag.name)' in the same flag set",
          hint: "'configsync flags' rejects this: rename one, or set metadata.flagSetId",
          related: [Diagnostic.Related(first.span, "first defined here")]))
    }
    return found
  }
}
