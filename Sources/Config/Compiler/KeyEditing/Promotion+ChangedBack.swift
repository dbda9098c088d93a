import ConfigModel

extension Promotion {
  /// Returns the keys that a range has changed and changed back, and whose value in between the destination has.
  func keysChangedBack(
    in trees: [SourceTree], of environment: String?, before last: KeyCatalog, cache: CompileCache
  ) -> [ConfigPath] {
    guard trees.count > 2, let environment else { return [] }
    let paths = Set(zip(trees, trees.dropFirst()).flatMap { $1.differences(from: $0).map(\.path) })
    let listed = Set(keys + omissions.map(\.key))
    var differing = [ConfigPath: ConfigValue]()
    for document in Set(paths.flatMap { last.explainer.documents(using: $0) })
    where last.environments.name(of: document) == environment {
      for key in KeySpace.fields(at: document, from: nil, to: last.keySpace.value(at: document))
      where !listed.contains(key) {
        guard let other = last.environments.key(key, in: destination),
          let found = last.explainer.state(of: other).written,
          !Self.isSame(found, last.explainer.state(of: key).written)
        else { continue }
        differing[key] = found
      }
    }
    var trail = DefinitionTrail(of: differing.keys.sorted(), in: last.explainer, cache: cache)
    var result = Set<ConfigPath>()
    for tree in trees.dropFirst().dropLast().reversed() where !differing.isEmpty {
      let changed = trail.step(to: tree)
      result.formUnion(changed.filter { Self.isSame(trail.value(of: $0), differing[$0]) })
    }
    return result.sorted()
  }
}
