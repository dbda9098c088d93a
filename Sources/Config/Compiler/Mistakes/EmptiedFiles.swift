import ConfigModel
import Jsonnet

/// The files that still exist but have lost all their values, as after a failed generator.
enum EmptiedFiles {
  /// Returns a mistake for each such file if a value that it gave changes or disappears.
  ///
  /// - Complexity: O(*m*) in changed files and keys, unless a file has become empty.
  static func mistakes(
    among files: [SourceTree.Difference], in values: GivenValues, cache: CompileCache
  ) -> [Diagnostic] {
    guard !values.changes.isEmpty else { return [] }
    let (tree, settings) = (values.new.tree, values.new.settings)
    let compiler = UnitCompiler(tree, settings, cache, by: JsonnetDeadline())
    // Most edits give a key a value, which saves parsing the file again.
    let written = Set(
      values.changes.compactMap(\.new).filter { !isBlank($0.value) && !$0.mayHaveParts }.map(
        \.origin.file))
    let edited = files.filter { $0.old != nil && !written.contains($0.path) }.compactMap(\.new)
    // A linked layer changes with its target, which need not be published itself.
    let targets = Set(edited.map(\.path))
    let links =
      settings.compositions.isEmpty || edited.isEmpty
      ? []
      : tree.files.filter {
        $0.kind == .symlink && tree.target(of: $0).map { targets.contains($0.path) } == true
      }
    let found = (edited + links).filter(compiler.hasNoValues).compactMap { file -> Diagnostic? in
      let path = file.kind == .symlink ? tree.target(of: file)?.path ?? file.path : file.path
      let keys = values.before.documents(using: file.path).flatMap {
        values.changed(in: $0) { $0 == path }
      }
      guard !keys.isEmpty else { return nil }
      return Diagnostic(
        .fileEmpty, at: SourceSpan(file: path),
        "the file has no values, which changes " + shortList(of: keys.map(\.text), limit: 3),
        hint: FileParser.format(of: path) == .yaml
          ? "restore its content, or write '{}' to remove all its values"
          : "restore its content, or delete the file"
      ).asMistake()
    }
    return Array(found.uniqueByPlace().prefix(CompilerLimits.diagnosticsPerFile))
  }

  /// Returns true for white space, and for the `null` that a tool such as jq prints for a missing value.
  fileprivate static func isBlank(_ bytes: [UInt8]) -> Bool {
    let text = (bytes.starts(with: [0xef, 0xbb, 0xbf]) ? bytes.dropFirst(3) : bytes[...]).lazy
      .filter {
        !" \t\r\n".utf8.contains($0)
      }
    return text.isEmpty || text.elementsEqual("null".utf8)
  }
}

extension UnitCompiler {
  /// Returns true if a published file has no values. In YAML, `{}` says that this is intended.
  func hasNoValues(_ entry: SourceTree.File) -> Bool {
    // The compilation has reported these.
    var known: [Diagnostic] = []
    guard let file = published(entry, &known) else { return false }
    let isYAML = file.reading.syntax ?? FileParser.format(of: file.name) == .yaml
    return switch parse(file).content {
    case .nothing: true
    case .raw(let bytes): EmptiedFiles.isBlank(bytes)
    case .value(let value): value.isNull || !isYAML && value.content == .map([])
    case .documents(let members): members.allSatisfy(\.value.isNull)
    }
  }
}
