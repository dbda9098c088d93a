import ConfigModel

/// Warnings about keys that leave their schema because they move to a new file, which the schema's rule doesn't match.
enum LostSchemas {
  typealias Side = (tree: SourceTree, keys: KeySpace)

  /// - Parameters:
  ///   - added: the paths of the new files.
  ///   - settings: those of the new tree. A schema that they no longer name was dropped on purpose.
  static func warnings(
    from old: Side, to new: Side, adding added: Set<String>, settings: Settings, cache: CompileCache
  ) -> [Diagnostic] {
    let named: Set<NamedSchema.Target> = Set(settings.files.compactMap { $0.schema?.target })
    guard !added.isEmpty, !named.isEmpty else { return [] }
    var moved: [(key: ConfigPath, file: String)] = []
    new.keys.items.differences(from: old.keys.items) { key, before, after in
      guard before != nil, let file: String = after?.origin.file, added.contains(file) else {
        return
      }
      moved.append((key, file))
    }
    guard !moved.isEmpty else { return [] }
    let before = DocumentSchemas(of: old.tree, cache: cache)
    let after = DocumentSchemas(of: new.tree, cache: cache)
    let found: [Diagnostic] = moved.compactMap { key, file in
      let kept: [NamedSchema.Target] = after.schemas(of: key).map(\.schema.target)
      let lost: NamedSchema? = before.schemas(of: key).map(\.schema).first {
        named.contains($0.target) && !kept.contains($0.target)
      }
      return lost.map {
        Diagnostic(
          .schemaUnchecked, .warning, at: SourceSpan(file: file),
          "'\(key)' has moved to this file, where the schema '\($0.text)' no longer applies",
          hint: "add a rule for this file under 'files'; " + LostLayers.consent)
      }
    }
    return Array(found.uniqueByPlace().prefix(CompilerLimits.diagnosticsPerFile))
  }
}
