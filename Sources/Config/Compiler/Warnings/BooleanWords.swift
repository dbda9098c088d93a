import ConfigModel
import Jsonnet

/// Warnings about an unquoted `yes`, `no`, `on` or `off`, which is a string in YAML 1.2.
enum BooleanWords {
  /// - Parameter meanings: those in YAML 1.1 of the words to report.
  static func warnings(in value: ConfigValue, meaning meanings: Set<Bool> = [false, true])
    -> [Diagnostic]
  {
    switch value.content {
    case .string(let text):
      guard let meaning = YAMLDialect.boolean(for: text), meanings.contains(meaning),
        value.isUnquotedYAML
      else { return [] }
      return [
        Diagnostic(
          .textBoolean, .warning, at: value.span, "'\(text)' is a string, not a Boolean",
          hint: "write \(meaning) for a Boolean, or \"\(text)\" for a string")
      ]
    case .sequence(let items): return items.flatMap { warnings(in: $0, meaning: meanings) }
    case .map(let members): return members.flatMap { warnings(in: $0.value, meaning: meanings) }
    case .null, .boolean, .number, .secret: return []
    }
  }

  /// Returns a mistake for each `no` or `off` in some files, since services take those as true.
  static func mistakes(
    in files: [SourceTree.File], of side: AddedMistakes.Side, cache: CompileCache
  ) -> [Diagnostic] {
    let compiler = UnitCompiler(side.tree, side.settings, cache, by: JsonnetDeadline())
    return files.flatMap(compiler.writtenValues).flatMap { warnings(in: $0, meaning: [false]) }
      .uniqueByPlace()
      .map { $0.asMistake() }
  }

  /// Returns true if a published value has such a word, with or without quotes.
  static func mayHaveMistake(_ value: ConfigValue) -> Bool {
    switch value.content {
    case .string(let text): YAMLDialect.boolean(for: text) == false
    case .sequence(let items): items.contains(where: mayHaveMistake)
    case .map(let members): members.contains { mayHaveMistake($0.value) }
    case .null, .boolean, .number, .secret: false
    }
  }
}
