package import ConfigModel
import Jsonnet

/// Follows the definitions of some keys back through the versions of a repository.
///
/// - Complexity: a step parses only the files that define the keys, and only if one of them has changed. While a key has no
///   value, such a step compiles the files.
package struct DefinitionTrail {
  /// The highest definition of a key, with its references unresolved.
  private enum Definition {
    case value(ConfigValue?)
    case rawFile(SourceTree.File?)

    func isSame(as other: Definition) -> Bool {
      switch (self, other) {
      case (.value(let own), .value(let value)): Promotion.isSame(own, value)
      case (.rawFile(let own), .rawFile(let file)): TreeChange.isSame(own, file)
      case (.value, .rawFile), (.rawFile, .value): false
      }
    }
  }

  /// The keys that are followed.
  package var keys: [ConfigPath]
  private let latest: Explainer
  private let cache: CompileCache
  private var tree: SourceTree
  private var definitions: [ConfigPath: Definition] = [:]

  /// Returns nil if the files don't compile.
  package init?(of keys: [ConfigPath], in tree: SourceTree, cache: CompileCache) {
    guard let catalog = KeyCatalog(of: tree, cache: cache) else { return nil }
    self.init(of: keys, in: catalog.explainer, cache: cache)
  }

  init(of keys: [ConfigPath], in explainer: Explainer, cache: CompileCache) {
    self.keys = keys
    self.cache = cache
    latest = explainer
    tree = explainer.tree
    for key in keys { definitions[key] = Self.definition(of: key, in: explainer) }
  }

  /// Moves to the previous version, and returns the keys that have another definition there.
  package mutating func step(to earlier: SourceTree) -> [ConfigPath] {
    let paths = exchange(&tree, with: earlier).differences(from: earlier).map(\.path)
    guard paths.contains(where: mayMatter) else { return [] }
    // Only its published name tells how a property is spelled in a file.
    let known =
      keys.allSatisfy { latest.keySpace.value(at: $0) != nil }
      ? latest.keySpace : compileValues(earlier, cache: cache).knownKeys ?? latest.keySpace
    let explainer = Explainer(tree: earlier, settings: latest.settings, keySpace: known)
    return keys.filter { key in
      let definition = Self.definition(of: key, in: explainer)
      return definitions.updateValue(definition, forKey: key)?.isSame(as: definition) != true
    }
  }

  /// Returns the value that a key is written with in the present version; nil if it has none, or comes from a raw file.
  func value(of key: ConfigPath) -> ConfigValue? {
    if case .value(let value) = definitions[key] { value } else { nil }
  }

  private func mayMatter(_ path: String) -> Bool {
    // A program may import any file, and a deleted file has no documents any more.
    latest.tree.file(at: path) == nil
      || latest.documents(using: path).contains { keys.contains(where: $0.overlaps) }
      || keys.contains { value(of: $0).map { JsonnetStage.isJsonnet($0.span.file) } == true }
  }

  private static func definition(of key: ConfigPath, in explainer: Explainer) -> Definition {
    guard let step = explainer.explain(key).steps.first else { return .value(nil) }
    if let value = step.value { return .value(value) }
    guard step.verdict == .removes, let parent = key.parent else {
      return .rawFile(explainer.tree.file(at: step.span.file))
    }
    // The key is part of a value above it, such as a reference to a map.
    return definition(of: parent, in: explainer)
  }
}
