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
    var found = Set(unread.map(\.path))
    var byName: [String: [SourceTree.File]] = Dictionary(grouping: others) {
      Self.name(of: $0.path)
    }
    while let reader: SourceTree.File = unread.popLast() {
      guard
        let mentioned: [SourceTree.File] = Self.take(mentionedBy: reader, from: &byName, in: tree)
      else {
        paths = nil
        return
      }
      unread += mentioned.filter { found.insert($0.path).inserted }
    }
    paths = found
  }

  package func contains(_ path: String) -> Bool { paths?.contains(path) ?? true }

  /// Returns true if the settings alone make a file an input.
  private static func isDeclared(_ file: SourceTree.File, by rules: PublishingRules) -> Bool {
    if SettingsFile.isSetting(file.path) || rules.isNamed(file.path) { return true }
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
