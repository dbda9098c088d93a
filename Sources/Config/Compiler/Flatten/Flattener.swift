import ConfigModel

/// A value as written, with the places of the references in it.
final class OpenValue: Sendable {
  let value: ConfigValue
  let references: ReferencePlaces

  init(_ value: ConfigValue, _ references: ReferencePlaces) {
    self.value = value
    self.references = references
  }
}

/// A key that a document gives, with its value.
struct CompiledItem: Sendable {
  enum Form: Sendable {
    /// The bytes are those of a text, or of a raw file.
    case text
    /// The bytes are JSON: a number, a boolean, a sequence, or an empty map.
    case json
    /// The bytes are the JSON of a document, which holds further values.
    case document
    /// A null that is kept, which has no bytes.
    case null
  }

  var path: ConfigPath
  /// The bytes to publish; empty until references are resolved.
  var value: [UInt8]
  var form: Form
  var origin: SourceSpan
  /// The value with its secrets; nil if it has none, or until references are resolved.
  var secret: SecretTemplate?
  var open: OpenValue?
  /// The value of a document without references, for references of other keys that lead into it.
  var document: OpenValue?
  /// See `KeySpace.Item.listLevels`.
  var listLevels: UInt64 = 0
}

/// The keys and findings of one document or file. The same bytes, path and settings give the same
/// result.
struct CompiledFile: Sendable {
  var items: [CompiledItem] = []
  var diagnostics: [Diagnostic] = []
  /// The warnings of `Flattener`. They are kept apart so that they can't crowd out an error.
  var warnings: [Diagnostic] = []
  /// The documents that a schema is to check.
  var checked: [CheckedDocument] = []
}

/// A converter of a document to keys.
struct Flattener {
  static let tooLargeHint =
    "raise limits.maxValueBytes in configsync.yaml (at most 8MiB), or split the value"

  private let document: Document
  private let settings: Settings
  private var result = CompiledFile()
  /// Bytes of all keys so far, including the paths of maps.
  private var keyBytes = 0
  private var isTooLong = false
  /// The `listLevels` of the key that is being published.
  private var listLevels: UInt64

  static func flatten(_ document: Document, _ settings: Settings) -> CompiledFile {
    var flattener = Flattener(document: document, settings: settings)
    flattener.flatten()
    flattener.result.warnings += document.slips
    return flattener.result
  }

  private init(document: Document, settings: Settings) {
    self.document = document
    self.settings = settings
    listLevels = document.isListItem ? 1 : 0
  }

  /// Returns the key of a file: the prefix, its folders and its name. A structured file loses its
  /// extension, and adds no name at all if it is called `_`.
  static func path(
    of name: String, encoding: Settings.Encoding, fileExtension: FileReading.FileExtension? = nil,
    under prefix: ConfigPath
  ) -> ConfigPath {
    let segments = ConfigPath.segments(of: name)
    var path = prefix
    for folder in segments.dropLast() { path = path.appending(folder) }
    guard let last = segments.last else { return path }
    guard fileExtension ?? (encoding == .raw ? .keep : .drop) == .drop else {
      return path.appending(last)
    }
    let stem = ConfigPath.stem(of: last)
    return stem == "_" ? path : path.appending(stem)
  }

  private mutating func report(
    _ code: DiagnosticCode, _ span: SourceSpan, key: ConfigPath? = nil, _ message: String,
    hint: String? = nil
  ) {
    guard result.diagnostics.count < CompilerLimits.diagnosticsPerFile else { return }
    result.diagnostics.append(Diagnostic(code, at: span, key: key, message, hint: hint))
  }

  private mutating func flatten() {
    let place = SourceSpan(file: document.file)
    guard !document.isUnwritten, isWithinLimits(document.path, at: place) else { return }
    guard case .value(let value) = document.content else {
      if case .raw(let bytes) = document.content { publish(document.path, bytes, .text, place) }
      return
    }
    // A null without text is an empty document, or a Jsonnet program that publishes nothing.
    if value.isNull, value.span.start == value.span.end { return }
    if document.path == settings.prefix, !value.isMap, !value.isNothing {
      return report(
        .rootNotMap, value.span,
        "a file that adds no key segment must contain a map; otherwise its value has no key")
    }
    if !document.propertyFiles.isEmpty {
      result.warnings += PropertyNames.notes(on: value, files: document.propertyFiles)
    }
    result.warnings += OverrideSlips.twins(in: value)
    switch document.encoding {
    case .leaf: publishLeaves(value, document.path, place: start(of: value))
    case .document: publishDocument(value)
    case .raw: publish(value, as: .text, document.path, place)
    }
  }

  /// Returns the start of a value as an empty span.
  private func start(of value: ConfigValue) -> SourceSpan {
    SourceSpan(file: value.span.file, start: value.span.start, end: value.span.start)
  }

  private mutating func publishDocument(_ value: ConfigValue) {
    guard document.path != settings.prefix else {
      return report(
        .rootNotMap, start(of: value),
        "a document requires a file name: '_' at the root gives it no key")
    }
    let place: SourceSpan = SourceSpan(file: document.file)
    if value.isNull { return publishNull(at: document.path, place: start(of: value)) }
    guard let kept = document.nulls == .keep ? value : droppingNulls(of: value) else { return }
    publish(kept, as: .document, document.path, place)
  }

  /// Returns a value without its nulls and maps of nulls; nil if nothing is left. Lists stay as they are.
  private mutating func droppingNulls(of value: ConfigValue) -> ConfigValue? {
    guard case .map(let members) = value.content, !members.isEmpty else { return value }
    var kept: [ConfigValue.Member] = []
    for var member in members {
      if member.value.isNull {
        warnOfDroppedNull(at: member.keySpan)
      } else if let rest = droppingNulls(of: member.value) {
        member.value = rest
        kept.append(member)
      }
    }
    return kept.isEmpty ? nil : ConfigValue(.map(kept), at: value.span)
  }

  private mutating func publishNull(at path: ConfigPath, place: SourceSpan) {
    guard path != settings.prefix else { return }
    guard document.nulls == .keep else { return warnOfDroppedNull(at: place) }
    publish(path, [], .null, place)
  }

  /// The warning names no key, because a file of a layer gives keys in many namespaces.
  private mutating func warnOfDroppedNull(at place: SourceSpan) {
    guard document.nulls == nil, result.warnings.count < CompilerLimits.diagnosticsPerFile else {
      return
    }
    result.warnings.append(
      Diagnostic(
        .nullDropped, .warning, at: place, "this null removes nothing and is not published",
        hint:
          "set 'nulls: keep' in \(Settings.fileName) to publish it, or 'nulls: drop' to leave it out"
      ))
  }

  private mutating func publishLeaves(
    _ value: ConfigValue, _ path: ConfigPath, place: SourceSpan
  ) {
    let outer: UInt64 = listLevels
    defer { listLevels = outer }
    switch value.content {
    case .null: publishNull(at: path, place: place)
    case .map(let members):
      if members.isEmpty, path != settings.prefix { publish(path, Array("{}".utf8), .json, place) }
      listLevels = outer << 1
      for member in members {
        if member.key.isEmpty {
          report(
            .keyEmpty, member.keySpan, "an empty key can't be a path segment",
            hint: "give it a name, or encode the file as a document")
        } else {
          let inner = path.appending(member.key)
          guard isWithinLimits(inner, at: member.keySpan) else { continue }
          publishLeaves(member.value, inner, place: member.keySpan)
        }
      }
    case .string, .secret: publish(value, as: .text, path, place)
    case .sequence(let items) where document.lists == .indexed && !items.isEmpty:
      listLevels = outer << 1 | 1
      for (index, item) in items.enumerated() {
        let inner = path.appending(String(index))
        guard isWithinLimits(inner, at: item.span) else { continue }
        publishLeaves(item, inner, place: start(of: item))
      }
    case .sequence, .boolean, .number: publish(value, as: .json, path, place)
    }
  }

  /// Counts the bytes of a key. Returns whether the key and the sum of all are within their limits,
  /// and reports it if not.
  private mutating func isWithinLimits(_ path: ConfigPath, at place: SourceSpan) -> Bool {
    let count = path.text.utf8.count
    keyBytes += count
    guard count > CompilerLimits.keyBytes || keyBytes > CompilerLimits.documentKeyBytes else {
      return true
    }
    // The sum is reported once: each further key of the document exceeds it, too.
    guard !isTooLong else { return false }
    isTooLong = keyBytes > CompilerLimits.documentKeyBytes
    report(
      .limitKeyBytes, place,
      isTooLong
        ? "the total size of the file's keys exceeds \(CompilerLimits.documentKeyBytes) bytes"
        : "the key is \(count) bytes long, which exceeds the limit of \(CompilerLimits.keyBytes)",
      hint: "a key includes the names of all enclosing maps; shorten them")
    return false
  }

  private mutating func publish(
    _ value: ConfigValue, as form: CompiledItem.Form, _ path: ConfigPath, _ place: SourceSpan
  ) {
    if value.hasReference {
      let open = OpenValue(value, document.references)
      result.items.append(
        CompiledItem(
          path: path, value: [], form: form, origin: place, open: open, listLevels: listLevels))
    } else {
      let count = result.items.count
      let plain = value.unescaped
      publish(path, plain.published(as: form), form, place)
      guard result.items.count > count else { return }
      result.items[count].secret = SecretTemplate(plain)
      if form == .document { result.items[count].document = OpenValue(plain, [:]) }
    }
  }

  private mutating func publish(
    _ path: ConfigPath, _ value: [UInt8], _ form: CompiledItem.Form, _ place: SourceSpan
  ) {
    guard value.count <= settings.maximumValueBytes else {
      return report(
        .limitValueBytes, place, key: path,
        "the value is \(value.count) bytes, which exceeds the limit of "
          + "\(settings.maximumValueBytes)",
        hint: Flattener.tooLargeHint)
    }
    result.items.append(
      CompiledItem(path: path, value: value, form: form, origin: place, listLevels: listLevels))
  }
}

extension ConfigValue {
  var isMap: Bool { if case .map = content { true } else { false } }
  var isNull: Bool { if case .null = content { true } else { false } }

  var hasReference: Bool {
    switch content {
    case .string(let text): ReferenceText.hasReference(text)
    case .sequence(let items): items.contains(where: \.hasReference)
    case .map(let members): members.contains { $0.value.hasReference }
    case .null, .boolean, .number, .secret: false
    }
  }

  /// The value with `${/` for each `$${/`, which is the escape for texts that look like references.
  var unescaped: ConfigValue { mayHaveEscape ? unescapedCopy : self }

  private var mayHaveEscape: Bool {
    switch content {
    case .string(let text): ReferenceText.isCandidate(text)
    case .sequence(let items): items.contains { $0.mayHaveEscape }
    case .map(let members): members.contains { $0.value.mayHaveEscape }
    case .null, .boolean, .number, .secret: false
    }
  }

  private var unescapedCopy: ConfigValue {
    var value = self
    switch content {
    case .string(let text): value.content = .string(ReferenceText.unescaped(text))
    case .sequence(let items): value.content = .sequence(items.map(\.unescapedCopy))
    case .map(let members):
      value.content = .map(
        members.map { member in
          var member = member
          member.value = member.value.unescapedCopy
          return member
        })
    case .null, .boolean, .number, .secret: break
    }
    return value
  }

  /// Returns the bytes that are stored for the value.
  func published(as form: CompiledItem.Form) -> [UInt8] {
    if form == .text, case .string(let text) = content { return Array(text.utf8) }
    if form == .text, case .secret = content { return Array(Plaintext.redacted.utf8) }
    return isNull ? [] : canonicalJSON(nulls: .kept)
  }
}
