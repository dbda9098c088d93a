import ConfigModel

/// The schemas that apply to the keys of a tree, after layers are merged.
struct DocumentSchemas {
  private(set) var byDocument: [ConfigPath: [NamedSchema]] = [:]

  init(_ documents: [Document]) {
    for document in documents {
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
