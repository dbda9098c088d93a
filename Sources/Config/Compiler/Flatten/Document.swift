import ConfigModel

/// A value that is to become keys. It comes from one file, or from several that layers have merged.
struct Document: Sendable {
  enum Content: Sendable {
    case value(ConfigValue)
    case raw([UInt8])
  }

  var path: ConfigPath
  var encoding: Settings.Encoding
  var content: Content
  /// The file that the document comes from; if layers have merged several, that of the highest.
  var file: String
  var references: ReferencePlaces
  /// The schemas that the document must satisfy.
  var schemas: [NamedSchema] = []
  /// The root `$schema` of the file. It is not published, but a schema may demand it.
  var schemaMember: ConfigValue.Member?
  /// True if the document was merged from several files or layers.
  var isJoined = false
  /// True if the document publishes nothing, and has a value only for schemas to check.
  var isUnwritten = false
  var lists = FileReading.Lists.whole
  var nulls: Settings.Nulls?
  /// True if the document is one of several that are published under their numbers.
  var isListItem: Bool = false
  /// The `.properties` files with nested names from which the document has values.
  var propertyFiles: Set<String> = []
  /// The files in line formats from which the document has values. Those have no types but strings.
  var textFiles: Set<String> = []
  /// The warnings of `OverrideSlips` from the merge.
  var slips: [Diagnostic] = []
  /// True if all spellings of a `PropertyName` mean the same.
  var hasRelaxedNames: Bool = false

  /// The document as it is published: with `${/` for each `$${/`. It must have no references.
  var closed: Document {
    guard case .value(let value) = content else { return self }
    var document = self
    document.content = .value(value.unescaped)
    return document
  }

  /// True if the document has references, which must be resolved before schemas check it.
  var isOpen: Bool {
    if case .value(let value) = content { value.hasReference } else { false }
  }
}

extension Document {
  /// Returns the documents of a file: none, one, or several.
  ///
  /// - Parameter schemas: the schemas that configsync.yaml or the file itself names.
  static func all(
    of file: PublishedFile, _ parsed: ParsedFile, at path: ConfigPath, schemas: [NamedSchema]
  ) -> [Document] {
    var document = Document(
      path: path, encoding: file.encoding, content: .raw([]), file: file.file.path,
      references: parsed.references, schemas: schemas)
    document.schemaMember = parsed.schemaMember
    document.lists = file.reading.lists
    document.nulls = file.nulls
    if file.reading.nestsNames { document.propertyFiles = [file.file.path] }
    if file.reading.syntax?.hasOnlyTexts == true { document.textFiles = [file.file.path] }
    document.isListItem = file.reading.documents == .numbered
    switch parsed.content {
    case .nothing:
      guard let unwritten = parsed.unwritten, !schemas.isEmpty else { return [] }
      document.content = .value(unwritten)
      document.isUnwritten = true
    case .raw(let bytes): document.content = .raw(bytes)
    case .value(let value): document.content = .value(value)
    case .documents(let members):
      return members.map { member in
        var one = document
        one.path = path.appending(member.key)
        one.content = .value(member.value)
        return one
      }
    }
    return [document]
  }
}
