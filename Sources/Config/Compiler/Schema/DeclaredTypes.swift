import ConfigModel
import JSONSchema

/// The scalars whose type a schema names. The schema then decides whether they are right, and their spelling doesn't.
enum DeclaredTypes {
  /// Removes the diagnostics about the type of such a scalar.
  ///
  /// - Complexity: if there is any such diagnostic, O(*n*) in documents, and in the bytes of the files that have one.
  static func removing(
    from diagnostics: [Diagnostic], in tree: SourceTree, settings: Settings, cache: CompileCache
  )
    -> [Diagnostic]
  {
    func isAboutType(_ diagnostic: Diagnostic) -> Bool {
      diagnostic.code == .valueType || diagnostic.code == .textBoolean
    }
    let paths = Set(diagnostics.filter(isAboutType).map(\.span.file))
    guard !paths.isEmpty, case let schemas = KeyUses(of: tree, cache: cache).schemas,
      !schemas.byDocument.isEmpty
    else { return diagnostics }
    let explainer = Explainer(tree: tree, settings: settings, keySpace: .empty)
    let shelf = SchemaShelf(tree, cache.unfiltered)
    var declared: Set<SourceSpan> = []
    for path in paths {
      let parts: [(name: String?, value: ConfigValue)] =
        switch explainer.parse(path)?.parsed.content {
        case .value(let value): [(nil, value)]
        case .documents(let members): members.map { ($0.key, $0.value) }
        case .raw, .nothing, nil: []
        }
      let documents = explainer.documents(using: path)
      for (name, value) in parts {
        // A default needs a schema in each document that inherits it.
        let perDocument = documents.map { document in
          let keys = [document] + (name.map { [document.appending($0)] } ?? [])
          return keys.flatMap { schemas.byDocument[$0] ?? [] }.unique()
        }
        let found = perDocument.map { names in
          Set(
            names.compactMap(shelf.program).flatMap {
              places(in: value, namedAt: value.span, under: SchemaOutline(of: $0))
            })
        }
        declared.formUnion(found.dropFirst().reduce(found.first ?? []) { $0.intersection($1) })
      }
    }
    return diagnostics.filter { !isAboutType($0) || !declared.contains($0.span) }
  }

  private static func places(
    in value: ConfigValue, namedAt keySpan: SourceSpan, under outline: SchemaOutline
  ) -> [SourceSpan] {
    switch value.content {
    case .map(let members):
      return members.flatMap {
        places(in: $0.value, namedAt: $0.keySpan, under: outline.member(named: $0.key))
      }
    case .sequence(let items):
      let inner = outline.items
      return items.flatMap { places(in: $0, namedAt: $0.span, under: inner) }
    case .null, .boolean, .number, .string, .secret:
      return outline.declaresType(of: value) ? [keySpan, value.span] : []
    }
  }
}
