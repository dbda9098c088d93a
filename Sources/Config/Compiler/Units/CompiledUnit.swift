import ConfigModel

/// The part of a tree that is compiled alone: a file, or a document with its layers.
struct CompiledUnit: Sendable {
  private(set) var items: [CompiledItem] = []
  /// The documents that schemas are to check.
  private(set) var documents: [CheckedDocument] = []
  /// The results of these checks, without those of documents that could not be checked.
  var checks: [DocumentCheck] = []
  /// Warnings and notes about the files of the unit.
  var remarks: [Diagnostic] = []
  /// Bytes of all keys and values before references are resolved, as `CompilerLimits.keySpaceBytes`
  /// counts them.
  private(set) var bytes = 0

  init() {}

  init(_ file: CompiledFile) {
    add(file.items, file.checked.first)
    for document in file.checked.dropFirst() { add([], document) }
  }

  mutating func add(_ items: [CompiledItem], _ document: CheckedDocument?) {
    // An assignment shares the memory of the items with the cache; an append would copy them.
    if self.items.isEmpty { self.items = items } else { self.items += items }
    bytes += items.reduce(0) { sum, item in
      sum + item.path.text.utf8.count + item.value.count + (item.secret?.byteCount ?? 0)
        + CompilerLimits.keyOverheadBytes
    }
    if let document { documents.append(document) }
  }

  /// Checks the documents by their schemas. Skips those whose references can't be resolved, and all
  /// with references if `isComplete` is false.
  mutating func check(
    _ schemas: inout SchemaStage, _ resolver: inout ReferenceResolver, isComplete: Bool = true
  ) {
    checks = documents.compactMap { checked in
      var document: Document = checked.document
      if checked.isOpen {
        guard isComplete, let resolved = resolver.resolved(document) else { return nil }
        document = resolved
      }
      var check: DocumentCheck = schemas.check(document, key: checked.key)
      check.flags = FlagDocument(document, hasSchemaErrors: check.diagnostics.hasErrors)
      return check
    }
  }

  /// The flag files among the checked documents.
  var flagDocuments: [FlagDocument] { checks.compactMap(\.flags) }

  /// True if a value of the unit has references, and so depends on other keys.
  var isOpen: Bool { items.contains { $0.open != nil } }

  /// Returns the name of a file's unit, which is its path.
  static func name(ofFile path: String) -> ConfigPath { ConfigPath(escaped: path) }

  /// Returns the name of a merged document's unit. It begins with a NUL, which no path holds.
  static func name(ofDocument name: String) -> ConfigPath { ConfigPath(escaped: "\0" + name) }
}

/// A document with the schemas that are to check it.
struct CheckedDocument: Sendable {
  var document: Document
  /// True if references must be resolved before the check.
  var isOpen: Bool
  /// The cache key of the document and of all that it is made from; nil if the check can't be
  /// cached.
  var key: CompileCache.Key?

  init(_ document: Document, key: CompileCache.Key? = nil) {
    isOpen = document.isOpen
    self.document = isOpen ? document : document.closed
    self.key = isOpen ? nil : key
  }
}

/// The result of checking one document, with the schemas that took part.
struct DocumentCheck: Sendable {
  var schemas: [LoadedSchema] = []
  /// Findings about the document, without those about the schemas themselves.
  var diagnostics: [Diagnostic] = []
  var steps = 0
  var deferred: [DeferredCheck] = []
  /// The document as a flag file; nil if it is none.
  var flags: FlagDocument?
}

extension Document {
  /// True if the document has a schema, or may be a flag file.
  var needsCheck: Bool { !schemas.isEmpty || FlagDocument.isCandidate(self) }
}
