package import ConfigModel
import Jsonnet

/// A part of a repository's rules, as opposed to its values.
package enum RulePart: Hashable, Comparable, Sendable, CustomStringConvertible {
  /// A setting of configsync.yaml.
  case setting(String)
  /// A policy, or a file that one imports.
  case policy(String)
  /// A schema, or a file that one refers to.
  case schema(String)
  /// The `$schema` of a file of values.
  case schemaReference(in: String)
  case publicKeys(String)

  package var path: String {
    switch self {
    case .setting: Settings.fileName
    case .policy(let path), .schema(let path), .schemaReference(let path), .publicKeys(let path):
      path
    }
  }

  package var description: String {
    switch self {
    case .setting(let name): "'\(name)' in \(path)"
    case .schemaReference: "the schema of \(path)"
    case .policy, .schema, .publicKeys: path
    }
  }

  package var isPolicy: Bool {
    if case .policy = self { true } else { self == .setting("policies") }
  }

  /// The rule that a change breaks without its owners.
  var rule: Rule {
    switch self {
    case .setting(let name):
      // `sealTo` is part of `files`, which a rollback restores as a whole.
      isPolicy || name == "sealTo" || RollbackSettings.determiningKeys.contains(name)
        ? .restorableRule : .otherRule
    case .policy, .schema, .schemaReference: .restorableRule
    case .publicKeys: .otherRule
    }
  }

  /// Returns true if the part is certainly the same in two trees.
  package func isSame(in first: SourceTree, and second: SourceTree) -> Bool {
    if TreeChange.isSame(first.file(at: path), second.file(at: path)) { return true }
    guard let own = readSettings(first), let other = readSettings(second) else { return false }
    switch self {
    case .setting(let name): return own.written[name] == other.written[name]
    case .schemaReference:
      return ownSchema(in: first, under: own) == ownSchema(in: second, under: other)
    case .policy, .schema, .publicKeys: return false
    }
  }

  private func ownSchema(in tree: SourceTree, under settings: Settings) -> NamedSchema.Target? {
    guard let file = tree.file(at: path),
      file.kind != .file
        || (try? file.bytes()).map({ SourceText.contains(Array("schema".utf8), in: $0) }) != false
    else { return nil }
    // A cache keeps one version of each file, so the old tree would evict the new one's.
    let compiler = UnitCompiler(tree, settings, CompileCache(), by: JsonnetDeadline())
    var known: [Diagnostic] = []
    return compiler.published(file, &known).flatMap { compiler.parse($0).schema?.target }
  }
}

extension SourceTree {
  /// Returns the tree without the edits that led from one version of some files to another. A conflict leaves a file as it is.
  package func reverting(_ paths: Set<String>, from later: SourceTree, to earlier: SourceTree)
    throws -> SourceTree
  {
    try applying(
      paths.sorted().compactMap { path -> (String, File?)? in
        let (base, ours, theirs) = (later.file(at: path), file(at: path), earlier.file(at: path))
        if TreeChange.isSame(base, theirs) { return nil }
        if TreeChange.isSame(base, ours) { return (path, theirs) }
        guard let base, let ours, let theirs,
          let text = try ThreeWayMerge.text(
            base: base.bytes(), ours: ours.bytes(), theirs: theirs.bytes(), by: .lines)
        else { return nil }
        return (path, File(path: path, byteCount: text.count) { text })
      })
  }
}
