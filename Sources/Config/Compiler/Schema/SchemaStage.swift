import ConfigModel
import JSONSchema
import Synchronization

/// Checks documents against the schemas that configsync.yaml or the documents themselves name.
struct SchemaStage {
  /// The number of documents that a thread takes at a time.
  private static let documentsPerTurn: Int = 8

  let shelf: SchemaShelf
  private let cache: CompileCache
  /// The formats whose violations are errors.
  private let formats: FormatSet
  /// The findings that belong to no single document: errors in schemas, and the limit of steps.
  private(set) var diagnostics: [Diagnostic] = []
  /// The schemas whose own findings are already in `diagnostics`.
  private var reported: Set<ObjectIdentifier> = []
  /// The places of references to missing or ambiguous schemas that are already reported.
  private var unknown: Set<SourceSpan> = []
  private(set) var steps = 0
  /// True if a schema that isn't enforced is missing or malformed. Nothing records that documents depend on it.
  private(set) var hasUnusableSchema: Bool = false

  init(_ shelf: SchemaShelf, _ cache: CompileCache, formats: FormatSet) {
    self.formats = formats
    self.shelf = shelf
    self.cache = cache
  }

  private var isWithinLimit: Bool { steps < CompilerLimits.schemaSteps }

  /// Checks a document whose references are resolved.
  ///
  /// - Parameter key: the key under which the cache keeps the result; nil to check without the
  ///   cache.
  mutating func check(_ document: Document, key: CompileCache.Key? = nil) -> DocumentCheck {
    var check = DocumentCheck()
    guard case .value(let value) = document.content, isWithinLimit else { return check }
    for name in document.schemas {
      guard
        let schema = name.enforcement == .none ? optionalSchema(name, &check) : schema(name, &check)
      else { continue }
      check.schemas.append(schema)
      guard let program = schema.program else { continue }
      let result = cache.check(of: key, by: schema) {
        SchemaStage.check(program, value, document, enforcing: formats)
      }
      check.diagnostics += result.diagnostics(under: name.enforcement)
      if result.diagnostics.contains(where: { $0.code == .secretUnchecked }) {
        check.deferred.append(
          DeferredCheck(
            program: program, value: value, document: document, schemaFiles: schema.dependencies,
            enforcement: name.enforcement, formats: formats))
      }
      // Steps from the cache count as well, so that the cache never changes the result.
      check.steps += result.steps
      steps += result.steps
      guard isWithinLimit else {
        reportTooMuch()
        break
      }
    }
    return check
  }

  /// Fills the cache on all processors, so that `check` finds its results there. It reports nothing, and stops
  /// soon after the limit of steps.
  func prepare(_ documents: [CheckedDocument]) {
    var work: [(checked: CheckedDocument, schema: LoadedSchema)] = []
    for checked in documents where checked.key != nil {
      for name in checked.document.schemas {
        guard case .file(let path) = name.target, shelf.isThere(path) else { continue }
        work.append((checked, shelf.schema(at: path)))
      }
    }
    let spent: Atomic<Int> = Atomic(steps)
    _ = work.inParallel(stretch: SchemaStage.documentsPerTurn) { [cache, formats] checked, schema in
      guard spent.load(ordering: .relaxed) < CompilerLimits.schemaSteps,
        case .value(let value) = checked.document.content, let program = schema.program
      else { return }
      let result: CompileCache.CheckResult = cache.check(of: checked.key, by: schema) {
        SchemaStage.check(program, value, checked.document, enforcing: formats)
      }
      spent.add(result.steps, ordering: .relaxed)
    }
  }

  private mutating func reportTooMuch() {
    diagnostics.append(
      Diagnostic(
        .limitSchema, at: SourceSpan(file: Settings.fileName),
        "schema validation exceeds the limit of \(CompilerLimits.schemaSteps) steps",
        hint: "simplify the schemas; a file that can't be validated is treated as invalid"))
  }

  /// Returns the schema that a reference leads to; nil if there is none, which is reported.
  private mutating func schema(
    _ name: NamedSchema, _ check: inout DocumentCheck
  ) -> LoadedSchema? {
    let path: ConfigPath
    switch name.target {
    case .file(let file) where shelf.isThere(file): path = file
    case .uri(let uri):
      let parts = uri.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
      let paths = shelf.paths(identifiedBy: String(parts[0]))
      // A document is checked by a whole schema: a fragment can't select a part.
      if parts.count > 1, !parts[1].isEmpty, !paths.isEmpty { return reportUnknown(name) }
      guard let file = paths.first else {
        if !FlagSchema.isFlagd(uri: uri) { check.diagnostics.append(SchemaStage.unchecked(name)) }
        return nil
      }
      if paths.count > 1, unknown.insert(name.span).inserted {
        diagnostics.append(SchemaIdentifiers.ambiguity(uri, paths))
      }
      path = ConfigPath(escaped: file)
    case .file, .nowhere: return reportUnknown(name)
    }
    let schema = shelf.schema(at: path)
    if reported.insert(ObjectIdentifier(schema)).inserted { diagnostics += schema.diagnostics }
    return schema
  }

  /// Returns a schema that isn't enforced. If it can't be used, that is only a warning.
  private mutating func optionalSchema(_ name: NamedSchema, _ check: inout DocumentCheck)
    -> LoadedSchema?
  {
    var trial = SchemaStage(shelf, cache, formats: formats)
    let found: LoadedSchema? = trial.schema(name, &check)
    guard trial.diagnostics.hasErrors else { return found == nil ? nil : schema(name, &check) }
    hasUnusableSchema = true
    check.diagnostics += trial.diagnostics.map(\.unenforced)
    return nil
  }

  private mutating func reportUnknown(_ name: NamedSchema) -> LoadedSchema? {
    guard unknown.insert(name.span).inserted else { return nil }
    let isOutside = name.target == .nowhere
    diagnostics.append(
      Diagnostic(
        .schemaUnknown, at: name.span,
        isOutside
          ? "the schema '\(name.text)' is not in the repository"
          : "the schema '\(name.text)' does not exist",
        hint: name.span.file == Settings.fileName
          ? "the path is relative to configsync.yaml" : "the path is relative to this file"))
    return nil
  }

  private static func unchecked(_ name: NamedSchema) -> Diagnostic {
    Diagnostic(
      .schemaUnchecked, .note, at: name.span,
      "this schema is not applied: no schema in the repository has the '$id' '\(name.text)'",
      hint: "schemas are never downloaded; keep a copy in the repository")
  }

  // MARK: - Findings

  /// Checks a document as it is written: nulls count as values, though they are not published.
  ///
  /// The root `$schema` is left out at first. If the check fails, it is repeated with `$schema`,
  /// since some schemas require it and others forbid unknown keys.
  static func check(
    _ program: SchemaProgram, _ value: ConfigValue, _ document: Document,
    enforcing formats: FormatSet
  ) -> CompileCache.CheckResult {
    let value: ConfigValue =
      document.hasRelaxedNames ? value.spelled(like: SchemaOutline(of: program)) : value
    func run(textFiles: Set<String>, formats: FormatSet) -> CompileCache.CheckResult {
      check(program, value, document, textFiles: textFiles, formats: formats)
    }
    var result: CompileCache.CheckResult = run(textFiles: document.textFiles, formats: formats)
    if result.diagnostics.hasErrors, !document.textFiles.isEmpty {
      result.isValidAsWritten = !run(textFiles: [], formats: formats).diagnostics.hasErrors
    }
    // A format can decide an `if` or a `oneOf`, so only a check of its own tells what enforcing it would find.
    if formats == .standard, program.hasExtendedFormats {
      let known = Set(result.diagnostics.map(\.span))
      result.diagnostics += run(textFiles: document.textFiles, formats: .extended).diagnostics
        .filter { $0.severity == .error && !known.contains($0.span) }
        .map(\.unenforced)
    }
    return result
  }

  private static func check(
    _ program: SchemaProgram, _ value: ConfigValue, _ document: Document, textFiles: Set<String>,
    formats: FormatSet
  ) -> CompileCache.CheckResult {
    var verdict = program.check(value, textFiles: textFiles, formats: formats)
    var (found, steps) = (verdict.findings, verdict.steps)
    if !found.isEmpty, let member = document.schemaMember, case .map(let members) = value.content {
      let written = program.check(
        ConfigValue(.map([member] + members), at: value.span), textFiles: textFiles,
        formats: formats)
      if written.findings.isEmpty { (found, verdict) = ([], written) }
      steps += written.steps
    }
    if let (value, keyword) = verdict.undecided {
      let note = Diagnostic(
        .secretUnchecked, .note, at: value, "only the type of the secret is checked here",
        hint:
          "the reconciler validates the decrypted value, and refuses the commit if it is invalid",
        related: [.init(keyword, "this rule needs the value")])
      return CompileCache.CheckResult(diagnostics: [note], steps: steps)
    }
    var seen: Set<SchemaFinding> = []
    return CompileCache.CheckResult(
      diagnostics: found.filter { seen.insert($0).inserted }.map { Diagnostic($0, in: document) },
      steps: steps)
  }
}

extension CompileCache.CheckResult {
  func diagnostics(under enforcement: NamedSchema.Enforcement) -> [Diagnostic] {
    switch enforcement {
    case .none: diagnostics.filter { $0.code != .secretUnchecked }.map(\.unenforced)
    case .asWritten where isValidAsWritten: diagnostics.map(\.unenforced)
    case .asWritten, .all: diagnostics
    }
  }
}

extension Diagnostic {
  /// The mistake that takes the place of an error without `schemas: enforce` or `formats: enforce`.
  fileprivate var unenforced: Diagnostic { severity == .error ? asMistake() : self }

  fileprivate init(_ finding: SchemaFinding, in document: Document) {
    let code: DiagnosticCode =
      switch finding.kind {
      case .type: .schemaType
      case .value: .schemaValue
      case .range: .schemaRange
      case .length: .schemaLength
      case .pattern: .schemaPattern
      case .format: .schemaFormat
      case .items: .schemaItems
      case .unknownKey: .schemaUnknownKey
      case .missingKey: .schemaMissingKey
      case .mismatch: .schemaMismatch
      case .limit: .limitSchema
      }
    var key = document.path
    if document.encoding == .leaf {
      for case .key(let name) in finding.path.prefix(while: { $0.isKey }) {
        key = key.appending(name)
      }
    }
    self.init(
      code, at: finding.span, key: key == key.top ? nil : key, finding.message, hint: finding.hint,
      related: [.init(finding.keyword, "the schema rule is here")])
  }
}

extension SchemaFinding.Step {
  fileprivate var isKey: Bool { if case .key = self { true } else { false } }
}
