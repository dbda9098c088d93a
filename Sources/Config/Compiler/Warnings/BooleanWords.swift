import ConfigModel
import JSONSchema
import Jsonnet

/// Warnings about an unquoted `yes`, `no`, `on` or `off`, which is a string in YAML 1.2.
enum BooleanWords {
  static func warnings(in value: ConfigValue) -> [Diagnostic] {
    switch value.content {
    case .string(let text) where YAMLDialect.boolean(for: text) != nil && value.isUnquotedYAML:
      [warning(about: text, at: value.span, "'\(text)' is a string, not a Boolean")]
    case .sequence(let items): items.flatMap(warnings)
    case .map(let members): members.flatMap { warnings(in: $0.value) }
    case .null, .boolean, .number, .string, .secret: []
    }
  }

  static func warning(about word: String, at span: SourceSpan, _ message: String) -> Diagnostic {
    Diagnostic(
      .textBoolean, .warning, at: span, message,
      hint:
        "write \(YAMLDialect.boolean(for: word) == true) for a Boolean, or \"\(word)\" for a string"
    )
  }

  /// Returns the places of the words for which a schema would not accept a Boolean.
  ///
  /// - Complexity: that of a whole compilation with this cache.
  static func declaredStrings(in tree: SourceTree, cache: CompileCache) -> Set<SourceSpan> {
    var compiler = TreeCompiler(tree: tree, cache: cache.unfiltered, deadline: JsonnetDeadline())
    _ = compiler.compile()
    var stage = SchemaStage(
      SchemaShelf(tree, cache.unfiltered), cache.unfiltered, formats: .standard)
    var places: Set<SourceSpan> = []
    for var document in compiler.checkedDocuments {
      guard let value: ConfigValue = document.value, !warnings(in: value).isEmpty else { continue }
      document.content = .value(withBooleans(value))
      places.formUnion(stage.check(document).diagnostics.map(\.span))
    }
    return places
  }

  private static func withBooleans(_ value: ConfigValue) -> ConfigValue {
    guard case .string(let text) = value.content else {
      return value.mappingChildren { withBooleans($1) }
    }
    return YAMLDialect.boolean(for: text).map { ConfigValue(.boolean($0), at: value.span) } ?? value
  }
}
