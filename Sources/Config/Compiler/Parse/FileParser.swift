public import ConfigModel

/// Loading and parsing of structured files of all formats.
enum FileParser {
  enum Format: String, Hashable, Sendable, CaseIterable {
    case json
    /// JSON with comments and trailing commas.
    case jsonc
    case yaml, toml, properties, env, ini

    /// True if each value is a text, so that a secret has no other way to be marked than by its first word.
    var hasOnlyTexts: Bool { [.properties, .env, .ini].contains(self) }
  }

  static func format(of path: String) -> Format? {
    let formats: [(end: String, format: Format)] = [
      (".yaml", .yaml), (".yml", .yaml), (".json", .json), (".toml", .toml),
    ]
    return formats.first { ConfigPath.name(path, endsIn: $0.end) }?.format
  }

  /// Returns the bytes of a file. If it is too large or unreadable, reports that and returns nil.
  static func load(_ file: SourceTree.File, _ diagnostics: inout [Diagnostic]) -> [UInt8]? {
    guard file.byteCount <= CompilerLimits.fileBytes else {
      diagnostics.append(
        Diagnostic(
          .limitFileBytes, at: SourceSpan(file: file.path),
          "the file is \(file.byteCount) bytes, which exceeds the limit of "
            + "\(CompilerLimits.fileBytes)",
          hint: "split it, or exclude it with 'ignore: true' under 'files'"))
      return nil
    }
    do {
      return try file.bytes()
    } catch {
      diagnostics.append(
        Diagnostic(
          .fileUnreadable, at: SourceSpan(file: file.path), "the file can't be read: \(error)"))
      return nil
    }
  }

  /// Loads a file and parses it, for instance as a schema. If that fails, reports why and returns
  /// nil.
  static func parse(
    _ file: SourceTree.File, _ format: Format, _ diagnostics: inout [Diagnostic]
  ) -> (value: ConfigValue, text: SourceText)? {
    load(file, &diagnostics).flatMap { parse($0, of: file.path, format, &diagnostics) }
  }

  /// Returns the value of a structured file, or nil if it is malformed. Reports each syntax error
  /// with its likely cause.
  static func parse(
    _ bytes: [UInt8], of file: String, _ format: Format, lines: LineReading = LineReading(),
    dialect: YAMLDialect = .core, _ diagnostics: inout [Diagnostic]
  ) -> (value: ConfigValue, text: SourceText)? {
    let bytes = format.normalized(bytes)
    guard let text = SourceText.decode(bytes, file: file, &diagnostics) else { return nil }
    var found: [Diagnostic] = []
    let value: ConfigValue? =
      switch format {
      case .yaml: YAMLComposer.parse(text, dialect: dialect, &found)
      case .json: JSONParser.parse(text, &found)
      case .jsonc: JSONParser.parse(text, as: .withComments, &found)
      case .properties: PropertiesParser.parse(text, lines, &found)
      case .env: EnvParser.parse(text, lines, &found)
      case .ini: INIParser.parse(text, lines, &found)
      case .toml: TOMLParser.parse(text, &found)
      }
    diagnostics += found.map { SyntaxCause.explained($0, in: text, format) }
    return value.map { ($0, text) }
  }
}

extension FileParser {
  /// Returns the documents of a YAML file without those that are null. If the file is malformed,
  /// reports why and returns nil.
  static func documents(
    of bytes: [UInt8], in file: String, dialect: YAMLDialect = .core,
    _ diagnostics: inout [Diagnostic]
  ) -> (values: [ConfigValue], text: SourceText)? {
    guard let text = SourceText.decode(Format.yaml.normalized(bytes), file: file, &diagnostics)
    else { return nil }
    var found: [Diagnostic] = []
    let values = YAMLComposer.parseAll(text, dialect: dialect, &found)
    diagnostics += found.map { SyntaxCause.explained($0, in: text, .yaml) }
    return values.map { values in (values.filter { !$0.isNull }, text) }
  }
}

/// Parses YAML in the way of configsync.yaml: one document, with the places of its values.
///
/// - Returns: no value if there is an error; an empty file gives null.
public func readYAML(
  _ bytes: [UInt8], named file: String
) -> (value: ConfigValue?, diagnostics: [Diagnostic]) {
  var diagnostics: [Diagnostic] = []
  guard bytes.count <= CompilerLimits.fileBytes else {
    let finding = Diagnostic(
      .limitFileBytes, at: SourceSpan(file: file),
      "the file exceeds the limit of \(CompilerLimits.fileBytes) bytes")
    return (nil, [finding])
  }
  guard let text = SourceText.decode(bytes, file: file, &diagnostics) else {
    return (nil, diagnostics)
  }
  let value = YAMLComposer.parse(text, &diagnostics)
  // A password in place of a path may begin with `*` or `!`, or consist of digits.
  for (index, found) in diagnostics.enumerated() {
    if found.code == .yamlAlias, found.message.hasPrefix("no anchor") {
      diagnostics[index].message = "no anchor is defined for this alias"
    } else if found.code == .yamlTag {
      diagnostics[index].message = "this tag is not allowed here"
    } else if found.code == .textColon {
      diagnostics[index].message = "a colon without a space after it doesn't start a value"
    } else if found.message.contains("is a number, and published as") {
      diagnostics[index].message = "the leading zero of this number is dropped"
      diagnostics[index].hint = "quote the value to keep it"
    }
  }
  return (diagnostics.hasErrors ? nil : value, diagnostics)
}

/// Returns the documents of another tool's YAML or JSON file; none if it can't be parsed.
package func readDocuments(of file: SourceTree.File) -> [ConfigValue] {
  var ignored: [Diagnostic] = []
  guard file.kind == .file, let bytes: [UInt8] = FileParser.load(file, &ignored) else { return [] }
  return FileParser.documents(of: bytes, in: file.path, &ignored)?.values ?? []
}

/// Returns the reason why `readDocuments` finds none.
package func syntaxErrorsOfDocuments(in file: SourceTree.File) -> [Diagnostic] {
  var found: [Diagnostic] = []
  let parsed = FileParser.load(file, &found).flatMap {
    FileParser.documents(of: $0, in: file.path, &found)
  }
  return parsed == nil ? found.filter { $0.severity == .error } : []
}
