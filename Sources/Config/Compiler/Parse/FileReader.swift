import ConfigModel

/// A reader of one file, which also reports content that must not be published.
struct FileReader {
  private let published: PublishedFile
  private let settings: Settings
  private let jsonnet: JsonnetStage
  private var result = ParsedFile()

  /// Bytes that SOPS may add to a raw file for its metadata.
  private static let envelopeBytes: Int = 64 << 10

  private var file: SourceTree.File { published.file }

  /// - Parameter settings: a raw file far larger than their `maximumValueBytes` is not read at all.
  static func read(
    _ file: PublishedFile, _ settings: Settings, _ jsonnet: JsonnetStage
  ) -> ParsedFile {
    var reader = FileReader(published: file, settings: settings, jsonnet: jsonnet)
    if file.encoding == .raw {
      reader.readRaw()
    } else if file.reading.documents == .one {
      reader.readOne()
    } else {
      reader.readDocuments()
    }
    return reader.result
  }

  private init(published: PublishedFile, settings: Settings, jsonnet: JsonnetStage) {
    self.settings = settings
    self.published = published
    self.jsonnet = jsonnet
  }

  private mutating func report(
    _ code: DiagnosticCode, _ span: SourceSpan, key: ConfigPath? = nil, _ message: String,
    hint: String? = nil, severity: Diagnostic.Severity = .error
  ) {
    // Warnings must not crowd out the first error.
    guard
      result.diagnostics.count < CompilerLimits.diagnosticsPerFile
        || severity == .error && !result.diagnostics.hasErrors
    else { return }
    result.diagnostics.append(Diagnostic(code, severity, at: span, key: key, message, hint: hint))
  }

  private mutating func readRaw() {
    // SOPS encodes a file in Base64, and adds its metadata.
    guard file.byteCount <= settings.maximumValueBytes / 3 * 4 + FileReader.envelopeBytes else {
      return reportTooLarge()
    }
    guard let bytes = FileParser.load(file, &result.diagnostics), !isStandIn(bytes) else { return }
    let encrypted: Diagnostic? = StandIn.ofSOPS(in: bytes, file: file.path)
    if let encrypted, readEnvelope(bytes, failure: encrypted) { return }
    if bytes.count > settings.maximumValueBytes {
      reportTooLarge()
    } else if let encrypted {
      result.diagnostics.append(encrypted)
    } else if SecretReader.hasCiphertext(bytes) {
      result.diagnostics.append(SecretReader.unmarked(at: SourceSpan(file: file.path)))
    } else {
      result.diagnostics +=
        ConflictMarkers.warnings(in: bytes, file: file.path)
        + UnsealedSecrets.warnings(in: bytes, at: SourceSpan(file: file.path))
      result.content = .raw(published.reading.trims ? FileReading.trimmed(bytes) : bytes)
    }
  }

  private mutating func reportTooLarge() {
    report(
      .limitValueBytes, SourceSpan(file: file.path),
      key: Flattener.path(
        of: published.name, encoding: .raw, fileExtension: published.reading.fileExtension,
        under: settings.prefix),
      "the value has \(file.byteCount) bytes, more than \(settings.maximumValueBytes)",
      hint: Flattener.tooLargeHint)
  }

  /// Reads a file that SOPS has encrypted as a whole. Returns false if it is another file.
  private mutating func readEnvelope(_ bytes: [UInt8], failure: Diagnostic) -> Bool {
    guard let envelope = SOPSEnvelope(bytes, file: file.path) else { return false }
    result.isSOPS = true
    result.isEncryptedAsWhole = true
    result.hasSecrets = true
    do {
      result.content = try envelope.content(&result.diagnostics)
    } catch {
      result.diagnostics.append(
        Diagnostic(failure.code, at: failure.span, error.message, hint: error.hint))
    }
    return true
  }

  /// Reads a structured file that SOPS has encrypted as a whole, and warns that it gives a single key.
  ///
  /// - Returns: false if the file is still to be parsed. To JSON and YAML, the envelope is a map with `data`.
  private mutating func readEnvelope(
    _ bytes: [UInt8], of format: FileParser.Format, failure: Diagnostic
  ) -> Bool {
    let isMap: Bool = [.json, .jsonc, .yaml].contains(format)
    let isWhole: Bool =
      isMap
      ? FileParser.format(of: file.path) == nil && SOPSEnvelope(bytes, file: file.path) != nil
      : readEnvelope(bytes, failure: failure)
    guard isWhole else { return false }
    report(
      .secretWholeFile, SourceSpan(file: file.path),
      "SOPS encrypted the file as a whole, so it is published as a single key",
      hint: "set 'encode: raw' in its rule under 'files', or convert it to YAML before encrypting",
      severity: .warning)
    return !isMap
  }

  private mutating func readOne() {
    guard let value = structuredValue() else { return }
    // A file that is empty, or has only a `$schema`, leaves the layers below as they are. A null
    // that is written would remove their values.
    guard let rest = withoutSchema(value) else {
      result.unwritten = ConfigValue(.map([]), at: value.span)
      return
    }
    if !published.isJsonnet, FileReader.isUnwritten(rest) {
      result.unwritten = rest
    } else {
      result.content = .value(rest)
    }
  }

  // MARK: - Several documents

  private mutating func readDocuments() {
    let format = published.reading.syntax ?? FileParser.format(of: published.name)
    guard !published.isJsonnet, format == .yaml else {
      return report(
        .configInvalid, SourceSpan(file: file.path),
        "only YAML files can be split into documents")
    }
    guard let (values, text) = parse(.yaml) else { return }
    readSchemaComment(text)
    var members: [ConfigValue.Member] = []
    var places: [[UInt8]: SourceSpan] = [:]
    for (index, value) in values.enumerated() {
      look(at: value, text)
      result.diagnostics +=
        UnsealedSecrets.warnings(in: value)
        + ConflictMarkers.warnings(in: value, parsedFrom: text.bytes)
      guard let (name, place) = name(of: value, index) else { continue }
      if let first = places.updateValue(place, forKey: Array(name.utf8)) {
        var finding = Diagnostic.duplicateKey(name, at: place, first: first)
        finding.message = "two documents in the file are named '\(name)'"
        finding.hint =
          "set 'documents: index' in the file's rule, or move one document to another file"
        result.diagnostics.append(finding)
        continue
      }
      var value = withSecrets(value, .yaml, at: [name])
      if case .map(let all) = value.content {
        value.content = .map(all.filter { $0.key != "$schema" })
      }
      members.append(ConfigValue.Member(key: name, keySpan: place, value: value))
    }
    if !members.isEmpty { result.content = .documents(members) }
    if members.count == 1, published.reading.documents == .layered {
      result.content = .value(members[0].value)
    }
  }

  /// Returns the name that a document is published under, and its place. If the document has none,
  /// reports that and returns nil.
  private mutating func name(of value: ConfigValue, _ index: Int) -> (String, SourceSpan)? {
    let start = SourceSpan(file: file.path, start: value.span.start, end: value.span.start)
    guard case .named(let path) = published.reading.documents else { return (String(index), start) }
    let found = path.reduce(Optional(value)) { $0?[$1] }
    switch found?.content {
    case .string(let text) where !text.isEmpty: return (text, found?.span ?? start)
    case .number(let text): return (text, found?.span ?? start)
    default:
      report(
        .yamlDocuments, start, "the document has no string at '\(path.joined(separator: "."))'",
        hint: "the file's rule uses that field as the document's key")
      return nil
    }
  }

  /// Returns the value of a structured file. If it has none, reports why and returns nil.
  private mutating func structuredValue() -> ConfigValue? {
    if published.isJsonnet {
      let found = jsonnet.value(of: file, named: published.name)
      result.diagnostics += found.diagnostics
      result.diagnostics +=
        found.value.map { UnsealedSecrets.warnings(in: $0) + ConflictMarkers.warnings(in: $0) }
        ?? []
      return found.value.map { withSecrets($0, .json) }
    }
    guard let format = published.reading.syntax ?? FileParser.format(of: published.name) else {
      report(
        .configInvalid, SourceSpan(file: file.path),
        "the file is not YAML, JSON, TOML or Jsonnet, so it can't be encoded as "
          + published.encoding.rawValue, hint: "set 'encode: raw' or 'syntax' in the file's rule")
      return nil
    }
    guard let (values, text) = parse(format), let value = values.first else { return nil }
    if format == .yaml {
      readSchemaComment(text)
      warnOfText(value, text)
    }
    look(at: value, text)
    result.diagnostics +=
      UnsealedSecrets.warnings(in: value)
      + ConflictMarkers.warnings(in: value, parsedFrom: text.bytes)
    return withSecrets(value, format)
  }

  /// Returns the documents of the file; those of SOPS without its fields. If that fails, reports why and returns
  /// nil.
  private mutating func parse(_ format: FileParser.Format) -> (
    values: [ConfigValue], text: SourceText
  )? {
    guard let bytes = FileParser.load(file, &result.diagnostics), !isStandIn(bytes) else {
      return nil
    }
    let encrypted = StandIn.ofSOPS(in: bytes, file: file.path)
    var lines: LineReading = published.reading.lines
    // The checksum of SOPS covers the values as they are written.
    if let encrypted {
      if readEnvelope(bytes, of: format, failure: encrypted) { return nil }
      lines.dialect = .python
      lines.hasTripleQuotes = true
    }
    let dialect: YAMLDialect = encrypted == nil ? published.reading.dialect : .sops
    let parsed: (values: [ConfigValue], text: SourceText)? =
      if published.reading.documents != .one {
        FileParser.documents(of: bytes, in: file.path, dialect: dialect, &result.diagnostics)
      } else if encrypted != nil, format == .env {
        SourceText.decode(bytes, file: file.path, &result.diagnostics)
          .map { ([SOPSReader.variables(in: $0, &result.diagnostics)], $0) }
      } else {
        FileParser.parse(
          bytes, of: file.path, format, lines: lines, dialect: dialect, &result.diagnostics
        )
        .map { ([$0], $1) }
      }
    if encrypted != nil, result.diagnostics.hasErrors {
      result.diagnostics = result.diagnostics.map(SOPSReader.withoutQuotes)
    }
    // YAML reads such a file as one string, which the check of final values reports.
    if format != .yaml || parsed == nil,
      let found = StandIn.ofOtherTool(in: bytes, file: file.path)
    {
      result.diagnostics.append(found)
    }
    if encrypted == nil, let (values, text) = parsed {
      switch (published.reading.convention, format) {
      case (.hiera, _):
        result.diagnostics += values.flatMap {
          HieraData.unsupportedFeatures(in: $0, readAs: published.reading)
        }
      case (.spring, .properties): result.diagnostics += SpringProfiles.separators(in: text)
      default: break
      }
    }
    guard let encrypted, let parsed else { return parsed }
    return readSOPS(parsed, format, failure: encrypted)
  }

  private mutating func readSOPS(
    _ parsed: (values: [ConfigValue], text: SourceText), _ format: FileParser.Format,
    failure: Diagnostic
  ) -> (values: [ConfigValue], text: SourceText)? {
    var finding: Diagnostic = failure
    do {
      if let values = try SOPSReader.read(
        parsed.values, in: parsed.text, format, as: .values, &result.diagnostics)
      {
        result.isSOPS = true
        return (values, parsed.text)
      }
    } catch {
      (finding.message, finding.hint) = (error.message, error.hint)
    }
    result.diagnostics.append(finding)
    return nil
  }

  /// Returns a document with its marked values as secrets.
  private mutating func withSecrets(
    _ value: ConfigValue, _ format: FileParser.Format, at path: [String] = []
  ) -> ConfigValue {
    var reader = SecretReader(file.path, format, settings)
    guard reader.isNeeded(for: value) else { return value }
    result.hasSecrets = true
    defer { result.diagnostics += reader.diagnostics }
    return reader.read(value, at: path)
  }

  /// Returns whether Git LFS or git-crypt have replaced the file's content, and reports that.
  private mutating func isStandIn(_ bytes: [UInt8]) -> Bool {
    guard let found = StandIn.find(in: bytes, file: file.path) else { return false }
    result.diagnostics.append(found)
    return true
  }

  /// Warns if the whole file is one unquoted text, since its author most likely meant a map.
  private mutating func warnOfText(_ value: ConfigValue, _ text: SourceText) {
    guard case .string = value.content, let first = text.slice(value.span).utf8.first,
      !"\"'|>!&".utf8.contains(first)
    else { return }
    guard let cause = SyntaxCause.ofText(in: text, value.span) else {
      return report(
        .rootText, value.span, "the whole file is a single string",
        hint: "quote it if this is intended", severity: .warning)
    }
    result.diagnostics.append(
      Diagnostic(
        .rootText, at: cause.span, cause.message, hint: cause.hint + ", or quote the string"
      )
      .asMistake())
  }

  /// Notes the places of references.
  private mutating func look(at value: ConfigValue, _ text: SourceText) {
    switch value.content {
    case .string(let string):
      guard ReferenceText.isCandidate(string) else { return }
      let count = ReferenceText.parts(of: string).count(where: \.isReference)
      guard count > 0 else { return }
      result.references[value.span] = ReferenceText.places(of: count, in: value.span, text)
    case .sequence(let items): for item in items { look(at: item, text) }
    case .map(let members): for member in members { look(at: member.value, text) }
    case .null, .boolean, .number, .secret: break
    }
  }

  private static func isUnwritten(_ value: ConfigValue) -> Bool {
    if case .null = value.content { value.span.start == value.span.end } else { false }
  }

  // MARK: - Schemas

  /// Notes the schema that the root `$schema` names, and returns the value without this member; nil
  /// if there is no other.
  private mutating func withoutSchema(_ value: ConfigValue) -> ConfigValue? {
    guard case .map(let members) = value.content,
      let schema = members.first(where: { $0.key == "$schema" })
    else { return value }
    if case .string(let target) = schema.value.content {
      result.schema = NamedSchema(target, from: file.path, at: schema.value.span)
    } else if !result.isSOPS || !schema.value.hasSecret {
      report(
        .schemaUnknown, schema.value.span,
        "'$schema' must be a string with the path or URL of a schema",
        hint: schema.value.hasSecret
          ? "it is encrypted: remove it, and set the schema under 'files'" : nil)
    } else if published.schemas.isEmpty {
      report(
        .schemaUnchecked, schema.keySpan,
        "SOPS encrypted '$schema', so the file is not validated against a schema",
        hint: "set the schema in the file's rule under 'files'", severity: .warning)
    }
    result.schemaMember = schema
    let rest = members.filter { $0.key != "$schema" }
    return rest.isEmpty ? nil : ConfigValue(.map(rest), at: value.span)
  }

  /// Notes the schema that a comment for editors names (`SchemaComment`).
  private mutating func readSchemaComment(_ text: SourceText) {
    guard let span = SchemaComment.target(in: text) else { return }
    result.schema = NamedSchema(text.slice(span), from: file.path, at: span)
  }
}
