import ConfigModel
import JSONSchema

/// A compiled schema of the repository, with the files that it depends on.
final class LoadedSchema: Sendable {
  let path: ConfigPath
  /// The program; nil if the schema is malformed or missing.
  let program: SchemaProgram?
  let diagnostics: [Diagnostic]
  /// The id of each file that was looked up to compile the schema; nil if the file was missing or
  /// had no object id.
  let dependencies: [ConfigPath: String?]
  /// The index that the schema was compiled with; nil if no `$id` was looked up.
  let identifiers: SchemaIdentifiers?

  init(
    path: ConfigPath, program: SchemaProgram?, diagnostics: [Diagnostic],
    dependencies: [ConfigPath: String?], identifiers: SchemaIdentifiers?
  ) {
    self.path = path
    self.program = program
    self.diagnostics = diagnostics
    self.dependencies = dependencies
    self.identifiers = identifiers
  }
}

/// The schemas of one tree. Each is compiled once.
final class SchemaShelf {
  private let tree: SourceTree
  private let cache: CompileCache
  private var loaded: [ConfigPath: LoadedSchema] = [:]
  /// The schemas by `$id`; nil until the first lookup.
  private(set) var knownIdentifiers: SchemaIdentifiers?

  /// - Parameter identifiers: the index for this tree; nil to build it on demand.
  init(_ tree: SourceTree, _ cache: CompileCache, identifiers: SchemaIdentifiers? = nil) {
    self.tree = tree
    self.cache = cache
    knownIdentifiers = identifiers
  }

  /// Compiles the schemas that configsync.yaml names for the files, so that a later shelf finds them in the cache.
  /// It reports nothing, and skips uncommitted schemas, which the cache can't identify.
  static func preload(for files: [PublishedFile], in tree: SourceTree, into cache: CompileCache) {
    let shelf = SchemaShelf(tree, cache)
    for schema in files.lazy.flatMap(\.schemas) {
      guard case .file(let path) = schema.target, shelf.loaded[path] == nil,
        tree.file(at: path.text)?.objectID != nil
      else { continue }
      _ = shelf.schema(at: path)
    }
  }

  private var identifiers: SchemaIdentifiers {
    if let known = knownIdentifiers { return known }
    let found = SchemaIdentifiers(of: tree, cache)
    knownIdentifiers = found
    return found
  }

  /// Returns the schema in a file. For a missing file it has neither a program nor findings.
  func schema(at path: ConfigPath) -> LoadedSchema {
    if let known = loaded[path] { return known }
    let schema = cache.schema(path, isCurrent: isCurrent) { load(path.text) }
    loaded[path] = schema
    return schema
  }

  /// Returns the file that a reference leads to; nil if there is none.
  func path(of name: NamedSchema) -> ConfigPath? {
    switch name.target {
    case .file(let path): isThere(path) ? path : nil
    case .uri(let uri): paths(identifiedBy: uri).first.map { ConfigPath(escaped: $0) }
    case .nowhere: nil
    }
  }

  func program(of name: NamedSchema) -> SchemaProgram? {
    path(of: name).flatMap { schema(at: $0).program }
  }

  func isThere(_ path: ConfigPath) -> Bool { tree.file(at: path.text) != nil }

  /// Returns the files whose `$id` is the URI. If there are several, the URI is ambiguous.
  func paths(identifiedBy uri: String) -> [String] { identifiers.paths(of: uri) }

  /// Returns true if no file that the schema depends on has changed.
  private func isCurrent(_ schema: LoadedSchema) -> Bool {
    for (path, objectID) in schema.dependencies {
      let file = tree.file(at: path.text)
      guard SchemaReader.name(of: file) == objectID, file == nil || objectID != nil else {
        return false
      }
    }
    return schema.identifiers.map { $0 == identifiers } ?? true
  }

  private func load(_ path: String) -> LoadedSchema {
    var reader = SchemaReader(tree: tree)
    guard let document = reader.document(at: path) else {
      return LoadedSchema(
        path: ConfigPath(escaped: path), program: nil, diagnostics: reader.diagnostics,
        dependencies: reader.dependencies,
        identifiers: nil)
    }
    var usesIdentifiers = false
    let (program, problems) = SchemaProgram.compile(document) { request in
      if let found = reader.document(for: request) { return found }
      usesIdentifiers = true
      let paths = self.identifiers.paths(of: request.uri)
      if paths.count > 1 { reader.reportAmbiguous(request.uri, paths) }
      return paths.first.flatMap { reader.document(at: $0) }
    }
    var diagnostics = reader.diagnostics
    // After a file could not be read, a reference that leads nowhere may point into that file.
    let isRead = diagnostics.isEmpty
    diagnostics += problems.filter { isRead || $0.kind != .unresolved }.map(Diagnostic.init)
    return LoadedSchema(
      path: ConfigPath(escaped: path), program: isRead ? program : nil, diagnostics: diagnostics,
      dependencies: reader.dependencies, identifiers: usesIdentifiers ? identifiers : nil)
  }
}

/// Reads schemas from the files of a tree, and records which files it looked for.
private struct SchemaReader {
  let tree: SourceTree
  var diagnostics: [Diagnostic] = []
  var dependencies: [ConfigPath: String?] = [:]
  private var documents: [ConfigPath: SchemaDocument?] = [:]

  init(tree: SourceTree) { self.tree = tree }

  /// Returns an id for the content of a file; nil if the file is missing or has no object id. A
  /// link gets another id than a file with the same bytes.
  static func name(of file: SourceTree.File?) -> String? {
    file.flatMap { file in file.objectID.map { file.kind == .file ? $0 : "link \($0)" } }
  }

  mutating func document(at path: String) -> SchemaDocument? {
    let key = ConfigPath(escaped: path)
    if let known = documents[key] { return known }
    let file = tree.file(at: path)
    dependencies.updateValue(SchemaReader.name(of: file), forKey: key)
    let document = file.flatMap { read($0) }
    documents.updateValue(document, forKey: key)
    return document
  }

  /// Reports an `$id` that several files have. If one of them were chosen silently, a copy could
  /// switch off the real schema.
  mutating func reportAmbiguous(_ uri: String, _ paths: [String]) {
    diagnostics.append(SchemaIdentifiers.ambiguity(uri, paths))
  }

  /// Returns the document that a reference leads to, by its URI or by its path relative to the
  /// referring file. The two differ if the referring schema has an `$id`.
  mutating func document(for request: SchemaRequest) -> SchemaDocument? {
    if let path = RepositoryPath.path(of: request.uri), let found = document(at: path) {
      return found
    }
    guard !RepositoryPath.hasScheme(request.reference),
      let source = RepositoryPath.path(of: request.source),
      let reference = ConfigPath.unescape(request.reference),
      let path = RepositoryPath.resolve(reference, from: source)
    else { return nil }
    return document(at: path)
  }

  private mutating func read(_ file: SourceTree.File) -> SchemaDocument? {
    guard file.kind == .file else {
      diagnostics.append(
        Diagnostic(
          file.kind == .symlink ? .fileSymlink : .fileSubmodule, at: SourceSpan(file: file.path),
          "a schema can't be a symbolic link", hint: "replace the link with a regular file"))
      return nil
    }
    let format = FileParser.format(of: file.path) ?? .json
    guard let (value, _) = FileParser.parse(file, format, &diagnostics) else { return nil }
    return SchemaDocument(uri: RepositoryPath.uri(of: file.path), root: value)
  }
}

extension Diagnostic {
  /// Creates the finding for a problem in a schema itself.
  fileprivate init(_ problem: SchemaProblem) {
    let code: DiagnosticCode
    var severity = Severity.error
    switch problem.kind {
    case .malformed: code = .schemaInvalid
    case .unresolved: code = .schemaUnknown
    case .draft: code = .schemaDraft
    case .limit: code = .limitSchema
    case .suspicious:
      code = .schemaKeyword
      severity = .warning
    }
    self.init(code, severity, at: problem.span, problem.message, hint: problem.hint)
  }
}
