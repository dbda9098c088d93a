import ConfigModel

/// An index of the repository's schemas by their `$id`.
struct SchemaIdentifiers: Hashable, Sendable {
  /// The paths of the schemas with an `$id`, sorted. The key is the UTF-8 of the `$id` without an
  /// empty fragment.
  private var files: [[UInt8]: [String]] = [:]
  /// The files that could not be read, so that their `$id` is unknown.
  private(set) var unread: [Diagnostic] = []

  /// The result of looking for the `$id` of a file.
  struct Found: Sendable {
    /// The `$id`; nil if the file has none.
    var identifier: String?
    var unread: Diagnostic?
  }

  /// Reads the `$id` of every structured file of a tree.
  ///
  /// - Complexity: O(*n*) in the bytes of files that the cache does not know.
  init(of tree: SourceTree, _ cache: CompileCache) {
    for file in tree.files {
      guard let identifier = identifier(of: file, cache) else { continue }
      files[identifier, default: []].append(file.path)
    }
  }

  /// Updates the index for a new tree.
  ///
  /// - Parameter differences: the files that differ from the tree of the index.
  mutating func update(_ differences: [SourceTree.Difference], _ cache: CompileCache) {
    for difference in differences {
      let old = difference.old.flatMap { identifier(of: $0, cache) }
      let new = difference.new.flatMap { identifier(of: $0, cache) }
      guard old != new else { continue }
      if let old {
        var rest = files.removeValue(forKey: old) ?? []
        rest.removeAll { $0.utf8.elementsEqual(difference.path.utf8) }
        if !rest.isEmpty { files[old] = rest }
      }
      if let new {
        let paths = files[new, default: []] + [difference.path]
        files[new] = paths.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
      }
    }
  }

  private mutating func identifier(of file: SourceTree.File, _ cache: CompileCache) -> [UInt8]? {
    guard file.kind == .file, FileParser.format(of: file.path) != nil else { return nil }
    let found = cache.identifier(file) { SchemaIdentifiers.read(file) }
    if let finding = found.unread { unread.append(finding) }
    return found.identifier.map { Array($0.utf8) }
  }

  /// The files that have any `$id`, in no particular order.
  var allPaths: some Sequence<String> { files.values.joined() }

  /// Returns the files with an `$id`, sorted by path.
  func paths(of uri: String) -> [String] {
    files[Array(SchemaIdentifiers.plain(uri).utf8)] ?? []
  }

  static func ambiguity(_ uri: String, _ paths: [String]) -> Diagnostic {
    Diagnostic(
      .schemaInvalid, at: SourceSpan(file: paths[1]), "two files have the '$id' '\(uri)'",
      hint: "change the '$id' of one of them",
      related: [.init(SourceSpan(file: paths[0]), "the other file")])
  }

  private static func plain(_ uri: String) -> String {
    uri.utf8.last == UInt8(ascii: "#") ? String(uri.dropLast()) : uri
  }

  private static func read(_ file: SourceTree.File) -> Found {
    var findings: [Diagnostic] = []
    // A file that is too large or malformed is reported only if it is used.
    guard let bytes = FileParser.load(file, &findings) else {
      return Found(unread: findings.first { $0.code == .fileUnreadable })
    }
    guard SourceText.contains(Array("$id".utf8), in: bytes),
      let format = FileParser.format(of: file.path),
      let (value, _) = FileParser.parse(file, format, &findings),
      case .string(let identifier)? = value["$id"]?.content, RepositoryPath.hasScheme(identifier)
    else { return Found(unread: findings.first { $0.code == .fileUnreadable }) }
    return Found(identifier: plain(identifier))
  }
}
