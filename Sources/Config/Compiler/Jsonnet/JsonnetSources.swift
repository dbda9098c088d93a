import ConfigModel
import Jsonnet

/// Loads the files that Jsonnet programs import from a tree.
final class JsonnetSources {
  private let tree: SourceTree
  /// Additional sources that have no file, by the path that imports them from the top directory.
  var extra: [String: [UInt8]] = [:]
  /// Nil for programs whose values are published, which must not depend on configsync's version.
  let library: PolicyLibrary?
  private(set) var texts: [ConfigPath: SourceText] = [:]
  /// The first file that could not be read. A failure without that file says nothing about the
  /// repository.
  private(set) var unread: Diagnostic?

  init(_ tree: SourceTree, library: PolicyLibrary? = nil) {
    self.tree = tree
    self.library = library
  }

  /// Returns the text of a file; nil if it can't be used, which is added to the findings.
  func read(_ file: SourceTree.File, _ diagnostics: inout [Diagnostic]) -> [UInt8]? {
    let path = ConfigPath(escaped: file.path)
    if let known = texts[path] { return known.bytes }
    guard file.kind == .file else {
      diagnostics.append(
        Diagnostic(
          file.kind == .symlink ? .fileSymlink : .fileSubmodule, at: SourceSpan(file: file.path),
          "a symbolic link can't be evaluated", hint: "replace the link with a regular file"))
      return nil
    }
    guard let bytes = FileParser.load(file, &diagnostics) else {
      unread = unread ?? diagnostics.first { $0.code == .fileUnreadable }
      return nil
    }
    if let found = StandIn.find(in: bytes, file: file.path) {
      diagnostics.append(found)
      return nil
    }
    guard let text = SourceText.decode(bytes, file: file.path, &diagnostics) else { return nil }
    texts[path] = text
    return text.bytes
  }

  /// Returns an id for the content of a file; nil if the file is missing or has no object id. A
  /// link gets another id than a file with the same bytes.
  func objectID(at path: ConfigPath) -> String? {
    tree.file(at: path.text).flatMap { file in
      file.objectID.map { file.kind == .file ? $0 : "link \($0)" }
    }
  }

  /// Returns the path of the file that an import leads to; nil if there is none.
  func path(of request: JsonnetResult.ImportRequest) -> ConfigPath? {
    guard let path = RepositoryPath.resolve(request.path, from: request.folder),
      tree.file(at: path) != nil
    else { return nil }
    return ConfigPath(escaped: path)
  }

  /// Returns a value with the files that it was made from; nil if a change of one of them could go unnoticed.
  func memory(of value: JsonnetValue, importing imports: Set<JsonnetResult.ImportRequest>)
    -> JsonnetStage.Memory?
  {
    var memory = JsonnetStage.Memory(imports: [:], objects: [:], value: value)
    for request in imports {
      let path: ConfigPath? = path(of: request)
      memory.imports.updateValue(path, forKey: request)
      guard let path else { continue }
      guard let object: String = objectID(at: path) else { return nil }
      memory.objects[path] = object
    }
    return memory
  }

  /// Returns true if all imports still lead to the same files with the same content.
  func isCurrent(_ memory: JsonnetStage.Memory) -> Bool {
    memory.imports.allSatisfy { request, known in
      guard path(of: request) == known else { return false }
      return known.map { objectID(at: $0) == memory.objects[$0] } ?? true
    }
  }

  func load(_ folder: String, _ path: String) -> JsonnetImport {
    if folder.isEmpty, let bytes = extra[path] { return .found(path: path, bytes: bytes) }
    if path == PolicyLibrary.path {
      return library == nil
        ? .missing("only policies and their tests can import it")
        : .found(path: path, bytes: PolicyLibrary.source)
    }
    guard !path.hasPrefix("/") else {
      return .missing("import paths must be relative to the importing file")
    }
    guard let resolved = RepositoryPath.resolve(path, from: folder) else {
      return .missing("the path is outside the repository")
    }
    guard let file = tree.file(at: resolved) else {
      return .missing("the file '\(resolved)' does not exist in the repository")
    }
    var diagnostics: [Diagnostic] = []
    guard let bytes = read(file, &diagnostics) else {
      return .missing(diagnostics.first?.message ?? "the file can't be read")
    }
    return .found(path: resolved, bytes: bytes)
  }
}
