import ConfigModel

/// The schemas that check each document of a tree, with the files that they are made of.
struct SchemaCoverage {
  typealias Side = (tree: SourceTree, settings: Settings)

  private let schemas: DocumentSchemas
  private let shelf: SchemaShelf

  private init(of tree: SourceTree, cache: CompileCache) {
    schemas = KeyUses(of: tree, cache: cache).schemas
    shelf = SchemaShelf(tree, cache)
  }

  /// Returns the documents whose checks differ between two trees, sorted, each with the edited parts that cause that.
  ///
  /// - Parameter files: the files that differ.
  static func changes(
    from old: Side, to new: Side, among files: [SourceTree.Difference], cache: CompileCache
  )
    -> [(key: ConfigPath, causes: [RulePart])]
  {
    guard mayDiffer(old, new, among: files, cache: cache) else { return [] }
    let sides = [old, new].map { SchemaCoverage(of: $0.tree, cache: cache) }
    let changed = Set(files.map(\.path))
    // `schemas` has an owner of its own. Without it, the order of the rules decides how strictly a schema applies.
    let comparesEnforcement = old.settings.enforcesSchemas == new.settings.enforcesSchemas
    return Set(sides.flatMap(\.schemas.byDocument.keys)).sorted().compactMap { key in
      let uses = sides.map { $0.uses(of: key) }
      let moved = zip(uses, uses.reversed()).flatMap { own, others in
        own.filter { use in
          !others.contains {
            $0.path == use.path
              && (!comparesEnforcement || $0.name.enforcement == use.name.enforcement)
          }
        }
      }
      let edited = zip(sides, uses).flatMap { side, uses in
        uses.flatMap { side.shelf.schema(at: $0.path).dependencies.keys }
      }
      .map(\.text).filter(changed.contains)
      guard !moved.isEmpty || !edited.isEmpty else { return nil }
      let references = moved.map(\.name.span.file).map {
        $0 == Settings.fileName ? RulePart.setting("files") : .schemaReference(in: $0)
      }
      let causes = Set(edited.map(RulePart.schema)).union(
        Set(references).filter { !$0.isSame(in: old.tree, and: new.tree) })
      return (key, causes.sorted())
    }
  }

  private func uses(of document: ConfigPath) -> [(name: NamedSchema, path: ConfigPath)] {
    (schemas.byDocument[document] ?? []).compactMap { name in
      shelf.path(of: name).map { (name, $0) }
    }
  }

  /// Returns false for the usual change, which only edits values.
  private static func mayDiffer(
    _ old: Side, _ new: Side, among files: [SourceTree.Difference], cache: CompileCache
  ) -> Bool {
    guard !files.isEmpty else { return false }
    let states = [old, new].compactMap { side in
      cache.state(before: side.tree).flatMap {
        $0.tree.differences(from: side.tree).isEmpty ? $0 : nil
      }
    }
    guard states.count == 2 else { return true }
    let inputs = Set(states.flatMap(\.schemas.all).flatMap(\.dependencies.keys).map(\.text))
    let rules = PublishingRules(settings: new.settings)
    return !inputs.isEmpty
      && files.contains { file in
        if file.path == Settings.fileName || inputs.contains(file.path) { return true }
        // A program's output can name a schema.
        if JsonnetStage.isJsonnet(file.path) || file.path.hasSuffix(".libsonnet") { return true }
        guard rules.isPublished(file.path) else { return false }
        return file.old == nil || file.new == nil
          || !RulePart.schemaReference(in: file.path).isSame(in: old.tree, and: new.tree)
      }
  }
}
