import ConfigModel
import Jsonnet

/// The schemas that apply to the keys of a tree, after layers are merged.
struct DocumentSchemas {
  private var byDocument: [ConfigPath: [NamedSchema]] = [:]

  /// - Complexity: that of a whole compilation with this cache.
  init(of tree: SourceTree, cache: CompileCache) {
    var compiler = TreeCompiler(tree: tree, cache: cache.unfiltered, deadline: JsonnetDeadline())
    _ = compiler.compile()
    for document in compiler.checkedDocuments {
      byDocument[document.path, default: []] += document.schemas
    }
  }

  /// Returns each schema with the key of the document that it checks, the innermost document first.
  func schemas(of key: ConfigPath) -> [(document: ConfigPath, schema: NamedSchema)] {
    sequence(first: key, next: \.parent).flatMap { path in
      (byDocument[path] ?? []).map { (document: path, schema: $0) }
    }
  }
}
