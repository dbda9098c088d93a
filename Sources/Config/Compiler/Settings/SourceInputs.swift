package import ConfigModel

/// The files of a tree that the compiler could read. In doubt, a file is one of them.
///
/// An error can end a compilation before it reads a file, so this goes by the settings and by the names that other
/// inputs mention. Imports, `$ref` and symbolic links all spell out the name of their target.
package struct SourceInputs {
  /// Nil if the settings have errors, so that any file may be an input.
  private let paths: Set<String>?

  /// - Complexity: O(*n*) in the bytes of all inputs.
  package init(of tree: SourceTree, cache: CompileCache) {
    guard tree.hasSettings, let settings: Settings = readSettings(tree) else {
      paths = nil
      return
    }
    let rules = PublishingRules(settings: settings)
    var unread: [SourceTree.File] = []
    var others: [SourceTree.File] = []
    let identified = Set(SchemaIdentifiers(of: tree, cache).allPaths)
    for file in tree.files {
      if identified.contains(file.path) || Self.isDeclared(file, by: rules) {
        unread.append(file)
      } else {
        others.append(file)
      }
    }
    paths = Self.closure(of: unread, among: others, in: tree)
  }

  /// Returns true if any of some paths is a rule in a tree: a schema, a policy, a key file, or a file that one of them mentions.
  ///
  /// - Complexity: O(*n*) in the bytes of all inputs if a path has a structured format and is not published. Only a
  ///   file of values can say whether that is its schema.
  static func hasRule(among paths: [String], in tree: SourceTree, cache: CompileCache) -> Bool {
    guard tree.hasSettings, let settings: Settings = readSettings(tree) else { return true }
    let rules = PublishingRules(settings: settings)
    let candidates: [String] = paths.filter { tree.file(at: $0) != nil && !rules.isPublished($0) }
    guard !candidates.isEmpty else { return false }
    if candidates.contains(where: { $0.hasSuffix(Settings.keyFileExtension) }) { return true }
    let others: [SourceTree.File] = tree.files.filter { !rules.isPublished($0.path) }
    var roots: [SourceTree.File] = others.filter { rules.isNamed($0.path) }
    if candidates.contains(where: { FileParser.format(of: $0) != nil }) {
      roots += SchemaIdentifiers(of: tree, cache).allPaths.compactMap(tree.file)
      var schemas: [String: [SourceTree.File]] = Dictionary(
        grouping: others.filter { FileParser.format(of: $0.path) != nil }
      ) { name(of: $0.path) }
      for file in tree.files where file.kind == .file && rules.isPublished(file.path) {
        guard let named: [SourceTree.File] = take(mentionedBy: file, from: &schemas, in: tree)
        else { return true }
        roots += named
      }
    }
    return closure(of: roots, among: others, in: tree)?.isDisjoint(with: candidates) != true
  }

  /// Returns the paths of some files, and of all others that they mention, directly or not; nil if one can't be read.
  private static func closure(
    of roots: [SourceTree.File], among others: [SourceTree.File], in tree: SourceTree
  ) -> Set<String>? {
    var unread: [SourceTree.File] = roots
    var found = Set(unread.map(\.path))
    var byName: [String: [SourceTree.File]] = Dictionary(grouping: others) { name(of: $0.path) }
    while let reader: SourceTree.File = unread.popLast() {
      guard let mentioned: [SourceTree.File] = take(mentionedBy: reader, from: &byName, in: tree)
      else { return nil }
      unread += mentioned.filter { found.insert($0.path).inserted }
    }
    return found
  }

  package func contains(_ path: String) -> Bool { paths?.contains(path) ?? true }

  /// Returns true if the settings alone make a file an input.
  private static func isDeclared(_ file: SourceTree.File, by rules: PublishingRules) -> Bool {
    if SettingsFile.isSetting(file.path) || rules.isNamed(file.path) { return true }
    if file.path.hasSuffix(Settings.keyFileExtension) { return true }
    if JsonnetStage.isJsonnet(file.path) || file.path.hasSuffix(".libsonnet") { return true }
    guard let name: String = rules.name(of: file) else { return false }
    let rule: Settings.FileRule? = rules.rule(for: name)
    return rule?.isIgnored != true && (file.kind != .file || rules.isWanted(name, by: rule))
  }

  /// Removes the files that an input mentions from the candidates, and returns them; nil if it can't be read.
  private static func take(
    mentionedBy reader: SourceTree.File, from candidates: inout [String: [SourceTree.File]],
    in tree: SourceTree
  ) -> [SourceTree.File]? {
    guard reader.kind != .submodule, !SettingsFile.isSetting(reader.path),
      reader.byteCount <= CompilerLimits.fileBytes
    else { return [] }
    guard let bytes: [UInt8] = try? reader.bytes() else { return nil }
    if reader.kind == .symlink {
      guard
        let target: String = RepositoryPath.resolve(
          String(decoding: bytes, as: UTF8.self), from: reader.path)
      else { return [] }
      let directory: String = target.isEmpty || target.hasSuffix("/") ? target : target + "/"
      return [tree.file(at: target)].compactMap(\.self) + tree.files(below: directory)
    }
    // Only Jsonnet reads files of any kind. Other files can refer only to schemas.
    let importsAnything: Bool =
      SourceText.contains(Array("import".utf8), in: bytes)
      && FileParser.format(of: reader.path) == nil
    guard
      importsAnything
        || ["$ref", "$dynamicRef", "$schema", ":schema"].contains(where: {
          SourceText.contains(Array($0.utf8), in: bytes)
        })
    else { return [] }
    let words = Set(bytes.split { !isNameByte($0) }.map { String(decoding: $0, as: UTF8.self) })
    return words.flatMap { candidates.removeValue(forKey: $0) ?? [] }
  }

  /// Returns the last part of a file's name that no way of writing a path escapes.
  private static func name(of path: String) -> String {
    String(
      decoding: path.utf8.reversed().drop { !isNameByte($0) }.prefix(while: isNameByte).reversed(),
      as: UTF8.self)
  }

  /// Digits are left out, because they also end a percent escape.
  private static func isNameByte(_ byte: UInt8) -> Bool {
    (0x61...0x7a).contains(byte | 0x20) && byte < 0x7b || "._-".utf8.contains(byte)
  }
}
