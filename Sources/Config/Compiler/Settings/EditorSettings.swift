package import ConfigModel

/// The settings with which yaml-language-server checks a source's files.
package struct EditorSettings {
  package static let fileName: String = ".vscode/settings.json"
  private static let tags: [String] = ["!sealed scalar", "!from scalar"]

  /// The patterns of the files that each schema applies to.
  private var patterns: [String: [String]] = [
    "./.schemas/configsync.schema.json": ["/" + Settings.fileName],
    "./.schemas/access.schema.json": ["/" + Settings.accessFileName],
  ]

  package init(for tree: SourceTree) {
    let settings: Settings = readSettings(tree) ?? Settings()
    let rules = PublishingRules(settings: settings)
    func add(_ schema: NamedSchema?, pattern: String) {
      let name: String? =
        switch schema?.target {
        case .file(let path): "./" + path.text
        case .uri(let id): tree.files.first { Self.identifier(of: $0) == id }.map { "./" + $0.path }
        case .nowhere, nil: nil
        }
      guard let name, case let path = "/" + settings.path(ofName: pattern),
        patterns[name]?.contains(path) != true
      else { return }
      patterns[name, default: []].append(path)
    }
    for rule in settings.files { add(rule.schema, pattern: rule.match.pattern) }
    for document in CompositionPlan(settings, in: tree).documents {
      for schema in rules.schemas(for: document.rulePath) {
        for file in document.files { add(schema, pattern: file) }
      }
    }
  }

  /// Returns a settings file with these settings. Its other settings, schemas and tags stay, and so do its comments.
  ///
  /// - Throws: `EditableFile.Problem` if the file can't be parsed.
  package func merged(into content: [UInt8]) throws(EditableFile.Problem) -> [UInt8] {
    let span = SourceSpan(file: Self.fileName)
    func list(_ own: [String], after old: ConfigValue?) -> ConfigValue {
      var items: [ConfigValue] =
        old.map { if case .sequence(let items) = $0.content { items } else { [$0] } } ?? []
      items += own.map { ConfigValue(.string($0), at: span) }.filter {
        !items.contains(where: $0.hasContent)
      }
      return ConfigValue(.sequence(items), at: span)
    }
    var settings = Settings()
    settings.files = [try? Glob(Self.fileName)].compactMap {
      $0.map { Settings.FileRule(match: $0, reading: FileReading(syntax: .jsonc), place: span) }
    }
    let empty: String =
      "{\n  \"yaml.schemas\": {\n    \"./.schemas/configsync.schema.json\": [\"/configsync.yaml\"]\n  }\n}\n"
    var file = try EditableFile(
      Self.fileName, bytes: content.isEmpty ? Array(empty.utf8) : content, settings: settings)
    let wanted: [([String], [String])] =
      patterns.sorted { $0.key > $1.key }.map { (["yaml.schemas", $0.key], $0.value) } + [
        (["yaml.customTags"], Self.tags)
      ]
    for (path, own) in wanted {
      let old: ConfigValue? = path.reduce(file.root) { $0?[$1] }
      let new: ConfigValue = list(own, after: old)
      if !new.hasContent(of: list([], after: old)) { file = try file.setting(path, toPlain: new) }
    }
    return file.bytes
  }

  private static func identifier(of file: SourceTree.File) -> String? {
    guard FileParser.format(of: file.path) != nil,
      case .string(let id)? = readDocuments(of: file).first?["$id"]?.content
    else { return nil }
    return id
  }
}
