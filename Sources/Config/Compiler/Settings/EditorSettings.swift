package import ConfigModel
import JSONSchema

/// The settings with which yaml-language-server checks a source's files.
package struct EditorSettings {
  package static let fileName: String = ".vscode/settings.json"
  private static let accessSchema: String = "./.schemas/access.schema.json"
  private static let tags: [String] = ["!sealed scalar", "!from scalar"]

  /// The patterns of the files that each schema applies to.
  private var patterns: [String: [String]] = [
    "./.schemas/configsync.schema.json": ["/" + Settings.fileName],
    EditorSettings.accessSchema: ["/" + Settings.accessFileName],
  ]

  /// The patterns that an earlier run may have written, but whose files the schema would mark although they are valid.
  private var outdated: [String: [String]] = [:]

  package init(for tree: SourceTree) {
    let settings: Settings = readSettings(tree) ?? Settings()
    let rules = PublishingRules(settings: settings)
    let plan = CompositionPlan(settings, in: tree)
    let shelf = SchemaShelf(tree, CompileCache())
    func add(_ schema: NamedSchema?, pattern: String, isMerged: Bool) {
      guard let schema, let whole: ConfigPath = shelf.path(of: schema) ?? schema.filePath else {
        return
      }
      let path: String = "/" + settings.path(ofName: pattern)
      let fitting: ConfigPath? =
        isMerged ? Self.schema(forLayersOf: whole, in: tree, shelf: shelf) : whole
      if fitting != whole { outdated["./" + whole.text, default: []].append(path) }
      guard let name: String = fitting.map({ "./" + $0.text }),
        patterns[name]?.contains(path) != true
      else { return }
      patterns[name, default: []].append(path)
    }
    let directories: [String] = settings.layers.flatMap(\.directories).map { "/" + $0 + "/" }
    let composed: [String] = plan.documents.flatMap(\.files)
    for rule in settings.files {
      let start: String = rule.match.fixedStart
      add(
        rule.schema, pattern: rule.match.pattern,
        isMerged: directories.contains { $0.hasPrefix(start) || start.hasPrefix($0) }
          || composed.contains { rule.match.matches($0) })
    }
    for document in plan.documents {
      for schema in rules.schemas(for: document.rulePath) {
        for file in document.files { add(schema, pattern: file, isMerged: true) }
      }
    }
    // The language server matches a pattern at any depth.
    let access: String = "/" + Settings.accessFileName
    if tree.files.contains(where: { $0.path.hasSuffix(access) && rules.name(of: $0) != nil }) {
      outdated[Self.accessSchema] = patterns.removeValue(forKey: Self.accessSchema)
    }
  }

  /// Returns the schema itself if a layer may omit any member, or else the one that it extends with `$ref`, if that fits.
  private static func schema(forLayersOf path: ConfigPath, in tree: SourceTree, shelf: SchemaShelf)
    -> ConfigPath?
  {
    if shelf.schema(at: path).program?.acceptsOmissions != false { return path }
    guard
      case .string(let target)? = tree.file(at: path.text).flatMap({ readDocuments(of: $0).first }
      )?[
        "$ref"]?.content,
      let base: ConfigPath = shelf.path(
        of: NamedSchema(target, from: path.text, at: SourceSpan(file: path.text)))
    else { return nil }
    return shelf.schema(at: base).program?.acceptsOmissions == true ? base : nil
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
    for (schema, paths) in outdated.sorted(by: { $0.key < $1.key }) {
      let path: [String] = ["yaml.schemas", schema]
      guard let old: [ConfigValue] = file.value(at: path)?.asList else { continue }
      let kept: [ConfigValue] = old.filter { item in !paths.contains { item.content == .string($0) }
      }
      guard kept.count < old.count else { continue }
      file =
        try kept.isEmpty
        ? file.removing(path) : file.setting(path, toPlain: ConfigValue(.sequence(kept), at: span))
    }
    return file.bytes
  }
}

extension NamedSchema {
  /// The path that the reference names, also if the file is missing.
  fileprivate var filePath: ConfigPath? { if case .file(let path) = target { path } else { nil } }
}
