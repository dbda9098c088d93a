/// A finding about the configuration, with its place in a file.
public struct Diagnostic: Hashable, Sendable {
  public enum Severity: String, Hashable, Sendable, CaseIterable { case error, warning, note }

  /// A second place that helps to understand the finding.
  public struct Related: Hashable, Sendable {
    public var span: SourceSpan
    public var message: String
    public init(_ span: SourceSpan, _ message: String) {
      self.span = span
      self.message = message
    }
  }

  public var code: DiagnosticCode
  public var severity: Severity
  public var span: SourceSpan
  /// The key that the finding concerns; nil if it concerns no single key.
  public var key: ConfigPath?
  /// The problem in one statement, without a period.
  public var message: String
  /// A way to solve the problem.
  public var hint: String?
  public var related: [Related]
  /// Nil unless adding the finding refuses a commit, while one that is already live doesn't.
  package var mistake: Mistake?

  public init(
    _ code: DiagnosticCode, _ severity: Severity = .error, at span: SourceSpan,
    key: ConfigPath? = nil, _ message: String, hint: String? = nil, related: [Related] = []
  ) {
    self.code = code
    self.severity = severity
    self.span = span
    self.key = key
    self.message = message
    self.hint = hint
    self.related = related
  }
}

/// The kind of a finding. Codes are stable and never reused; `Documentation/reference/diagnostics.md`
/// describes each.
public enum DiagnosticCode: String, Hashable, Sendable, CaseIterable {
  case yamlSyntax = "yaml.syntax"
  case yamlTag = "yaml.tag"
  case yamlDocuments = "yaml.documents"
  case yamlVersion = "yaml.version"
  case yamlMerge = "yaml.merge"
  case yamlAlias = "yaml.alias"
  case jsonSyntax = "json.syntax"
  case tomlSyntax = "toml.syntax"
  case envSyntax = "env.syntax"
  case iniSyntax = "ini.syntax"
  case lineAmbiguous = "line.ambiguous"
  case keyDuplicate = "key.duplicate"
  case keyConflict = "key.conflict"
  case keyValueAndFolder = "key.value-and-folder"
  case keyReserved = "key.reserved"
  case keyEmpty = "key.empty"
  case keyDotted = "key.dotted"
  case keyMisspelled = "key.misspelled"
  case keyMisplaced = "key.misplaced"
  case keyOrphaned = "key.orphaned"
  case keyTwin = "key.twin"
  case keyRespelled = "key.respelled"
  case keyDelegated = "key.delegated"
  case valueType = "value.type"
  case pathMisspelled = "path.misspelled"
  case textFolded = "text.folded"
  case composeUnsupported = "compose.unsupported"
  case composeUnmapped = "compose.unmapped"
  case layerRemoved = "layer.removed"
  case keyComplex = "key.complex"
  case textEncoding = "text.encoding"
  case textNUL = "text.nul"
  case textSurrogate = "text.surrogate"
  case textSpace = "text.space"
  case textColon = "text.colon"
  case textConflict = "text.conflict"
  case textBoolean = "text.boolean"
  case urlMalformed = "url.malformed"
  case numberNotFinite = "number.not-finite"
  case numberZero = "number.leading-zero"
  case numberLossy = "number.lossy"
  case nullDropped = "null.dropped"
  case rootNotMap = "root.not-map"
  case rootText = "root.text"
  case fileEmpty = "file.empty"
  case fileSymlink = "file.symlink"
  case fileSubmodule = "file.submodule"
  case fileUnreadable = "file.unreadable"
  case fileConverted = "file.converted"
  case fileEncrypted = "file.encrypted"
  case secretMalformed = "secret.malformed"
  case secretMoved = "secret.moved"
  case secretUnopened = "secret.unopened"
  case secretUnchecked = "secret.unchecked"
  case secretDeclassified = "secret.declassified"
  case secretPlaintext = "secret.plaintext"
  case secretUnsealed = "secret.unsealed"
  case secretInconsistent = "secret.inconsistent"
  case secretCiphertext = "secret.ciphertext"
  case secretWholeFile = "secret.whole-file"
  case pathInvalid = "path.invalid"
  case referenceUnknown = "reference.unknown"
  case referenceCycle = "reference.cycle"
  case referenceMap = "reference.map"
  case referenceType = "reference.type"
  case jsonnetSyntax = "jsonnet.syntax"
  case jsonnetRuntime = "jsonnet.runtime"
  case jsonnetImport = "jsonnet.import"
  case jsonnetUnavailable = "jsonnet.unavailable"
  case limitJsonnet = "limit.jsonnet"
  case policyViolation = "policy.violation"
  case policyInvalid = "policy.invalid"
  case ownerDenied = "owner.denied"
  case ownerReview = "owner.review"
  case ownerUnknown = "owner.unknown"
  case pruneLimit = "prune.limit"
  case pruneEmpty = "prune.empty"
  case mergeMethod = "merge.method"
  case pruneProtected = "prune.protected"
  case signatureMissing = "signature.missing"
  case signatureUntrusted = "signature.untrusted"
  case signatureInvalid = "signature.invalid"
  case signatureUnchecked = "signature.unchecked"
  case commitRejected = "commit.rejected"
  case rolloutHeld = "rollout.held"
  case historyUnknown = "history.unknown"
  case schemaType = "schema.type"
  case schemaValue = "schema.value"
  case schemaRange = "schema.range"
  case schemaLength = "schema.length"
  case schemaPattern = "schema.pattern"
  case schemaFormat = "schema.format"
  case schemaItems = "schema.items"
  case schemaUnknownKey = "schema.unknown-key"
  case schemaMissingKey = "schema.missing-key"
  case schemaMismatch = "schema.mismatch"
  case schemaIncompatible = "schema.incompatible"
  case schemaInvalid = "schema.invalid"
  case schemaUnknown = "schema.unknown"
  case schemaDraft = "schema.draft"
  case schemaKeyword = "schema.keyword"
  case schemaUnchecked = "schema.unchecked"
  case schemaPublishes = "schema.publishes"
  case flagInvalid = "flag.invalid"
  case flagDuplicate = "flag.duplicate"
  case limitSchema = "limit.schema"
  case limitReferences = "limit.references"
  case limitFileBytes = "limit.file-bytes"
  case limitDepth = "limit.depth"
  case limitAliases = "limit.aliases"
  case limitValueBytes = "limit.value-bytes"
  case limitKeys = "limit.keys"
  case limitKeyBytes = "limit.key-bytes"
  case limitCommit = "limit.commit"
  case limitFiles = "limit.files"
  case configUnknownKey = "config.unknown-key"
  case configRenamed = "config.renamed"
  case configMisnamed = "config.misnamed"
  case configUnused = "config.unused"
  case configInvalid = "config.invalid"
}

extension DiagnosticCode {
  /// True if the diagnostic points at a secret in plaintext, so that no line of its file may be shown.
  public var isExposedSecret: Bool {
    [.secretDeclassified, .secretPlaintext, .secretUnsealed, .secretInconsistent].contains(self)
  }
}

extension Sequence<Diagnostic> {
  public var hasErrors: Bool { contains { $0.severity == .error } }

  /// Returns the findings sorted by file, place, code and message.
  public func sortedByPlace() -> [Diagnostic] {
    sorted { left, right in
      let files = (ConfigPath(escaped: left.span.file), ConfigPath(escaped: right.span.file))
      if files.0 != files.1 { return files.0 < files.1 }
      if left.span.start != right.span.start { return left.span.start < right.span.start }
      if left.code != right.code { return left.code.rawValue < right.code.rawValue }
      return left.message.utf8.lexicographicallyPrecedes(right.message.utf8)
    }
  }

  /// Returns the first `count` findings: errors before warnings before notes, each sorted by place.
  public func mostRelevant(_ count: Int) -> [Diagnostic] {
    let sorted = sortedByPlace()
    let ordered = Diagnostic.Severity.allCases.flatMap { severity in
      sorted.filter { $0.severity == severity }
    }
    return Array(ordered.prefix(count))
  }
}

extension Diagnostic {
  /// The start of a message about a schema that a secret violates.
  package static let afterDecryption: String = "with its secrets decrypted"
}
