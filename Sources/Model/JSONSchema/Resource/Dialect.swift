/// Draft and vocabularies of a schema, which decide which keywords it has.
struct Dialect: Hashable, Sendable {
  enum Draft: Hashable, Sendable { case draft7, draft2019, draft2020 }

  /// A vocabulary of 2020-12, which a metaschema may leave out. Earlier drafts have the keywords of
  /// all of them.
  enum Vocabulary: String, Hashable, Sendable, CaseIterable {
    case core, applicator, unevaluated, validation, content
    case metaData = "meta-data"
    case formatAnnotation = "format-annotation"
    case formatAssertion = "format-assertion"

    static let base = "https://json-schema.org/draft/2020-12/vocab/"
  }

  var draft: Draft
  var vocabularies: Set<Vocabulary>

  static let draft7 = Dialect(
    draft: .draft7, vocabularies: Set(Vocabulary.allCases).subtracting([.formatAssertion]))
  static let draft2019 = Dialect(draft: .draft2019, vocabularies: draft2020.vocabularies)
  static let draft2020 = Dialect(
    draft: .draft2020, vocabularies: Set(Vocabulary.allCases).subtracting([.formatAssertion]))

  /// Returns the dialect of a standard `$schema` URI; nil if the metaschema behind the URI decides.
  static func named(_ uri: String) -> Dialect? {
    switch withoutEmptyFragment(uri) {
    case "http://json-schema.org/draft-07/schema", "https://json-schema.org/draft-07/schema":
      draft7
    case "https://json-schema.org/draft/2019-09/schema",
      "http://json-schema.org/draft/2019-09/schema":
      draft2019
    case "https://json-schema.org/draft/2020-12/schema",
      "http://json-schema.org/draft/2020-12/schema",
      // This URI means the latest draft. Generators of Helm schemas write it.
      "http://json-schema.org/schema", "https://json-schema.org/schema":
      draft2020
    default: nil
    }
  }

  /// Returns the usual name of an unsupported draft; nil if the URI names none.
  static func foreignName(_ uri: String) -> String? {
    let uri = withoutEmptyFragment(uri)
    for (part, name) in [
      ("json-schema.org/draft-03/", "draft-03"), ("json-schema.org/draft-04/", "draft-04"),
      ("json-schema.org/draft-05/", "draft-05"), ("json-schema.org/draft-06/", "draft-06"),
      ("json-schema.org/v1", "v1"),
    ] where uri.contains(part) { return name }
    return nil
  }

  static func withoutEmptyFragment(_ uri: String) -> String {
    uri.utf8.last == UInt8(ascii: "#") ? String(uri.dropLast()) : uri
  }

  // MARK: - Keywords that hold schemas

  enum Shape { case schema, list, map, schemaOrList, mapOfSchemaOrNames }

  /// Returns the form in which a keyword holds schemas; nil if it holds none.
  func shape(of keyword: String) -> Shape? {
    switch keyword {
    case "additionalProperties", "propertyNames", "contains", "not", "if", "then", "else": .schema
    case "allOf", "anyOf", "oneOf": .list
    case "properties", "patternProperties", "definitions": .map
    case "dependencies": .mapOfSchemaOrNames
    case "items": draft == .draft2020 ? .schema : .schemaOrList
    case "additionalItems": draft == .draft2020 ? nil : .schema
    case "$defs", "dependentSchemas": draft == .draft7 ? nil : .map
    case "prefixItems": draft == .draft2020 ? .list : nil
    case "unevaluatedItems", "unevaluatedProperties", "contentSchema":
      draft == .draft7 ? nil : .schema
    default: nil
    }
  }
}
