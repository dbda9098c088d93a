import ConfigModel

/// Lookup of the value at a key.
extension ReferenceResolver {
  // MARK: - Looking keys up

  mutating func outcome(of path: ConfigPath) -> Outcome {
    if let known = outcomes[path] { return known }
    if let item = keys[path], item.form != .document {
      guard let open = item.open else { return remember(closed(item), path) }
      return outcome(of: path, open.value, open)
    }
    guard let (document, value) = valueInDocument(path) else {
      return remember(
        keys.firstBelow(path).flatMap { keys[$0] }.map { .map($0.origin) } ?? .missing, path)
    }
    switch value.content {
    case .null: return remember(.value(value), path)
    case .map: return remember(.map(value.span), path)
    default:
      guard let open = document.open else { return remember(.value(value), path) }
      return outcome(of: path, value, open)
    }
  }

  /// Returns true if a key, or a value in a document, has this path. Resolves no reference.
  mutating func isDefined(_ path: ConfigPath) -> Bool {
    keys[path] != nil || valueInDocument(path)?.1.isNull == false
  }

  /// Returns the key under which a Spring property is published; otherwise the path itself.
  mutating func spelling(of path: ConfigPath) -> ConfigPath {
    guard let document: ConfigPath = settings.springDocument(of: path), !isDefined(path) else {
      return path
    }
    if spellings[document] == nil {
      let paths: [ConfigPath] =
        keys[document].map { values(of: $0).keys.sorted() }
        ?? IteratorSequence(keys.items.elements(from: document.appending(""))).prefix {
          $0.key.isInside(document)
        }.map(\.key)
      spellings[document] = Dictionary(paths.map { (settings.identity(of: $0), $0) }) { first, _ in
        first
      }
    }
    return spellings[document]?[settings.identity(of: path)] ?? path
  }

  mutating func remember(_ outcome: Outcome, _ path: ConfigPath) -> Outcome {
    outcomes[path] = outcome
    return outcome
  }

  private mutating func closed(_ item: CompiledItem) -> Outcome {
    if let template = item.secret { return .value(template.value) }
    if item.form == .null { return .value(ConfigValue(.null, at: item.origin)) }
    if item.form == .text {
      guard let text = String(validating: item.value, as: UTF8.self) else {
        return .bytes
      }
      return .value(ConfigValue(.string(text), at: item.origin))
    }
    guard let value = ReferenceResolver.read(item) else { return .missing }
    return value.isMap ? .map(item.origin) : .value(value)
  }

  /// Parses the bytes of a published value, which are JSON of this compiler.
  private static func read(_ item: CompiledItem) -> ConfigValue? {
    var ignored: [Diagnostic] = []
    let text = SourceText(file: item.origin.file, bytes: item.value)
    guard var value = JSONParser.parse(text, &ignored) else { return nil }
    value.span = item.origin
    return value
  }

  /// Returns the value at a key inside a document, and the document.
  private mutating func valueInDocument(_ path: ConfigPath) -> (CompiledItem, ConfigValue)? {
    var next: ConfigPath? = path
    while let folder = next {
      if let item = keys[folder], item.form == .document {
        return values(of: item)[path].map { (item, $0) }
      }
      next = folder.parent
    }
    return nil
  }

  /// Returns all values inside a document, by the keys that they would have as leaves. Each
  /// document is read once.
  private mutating func values(of document: CompiledItem) -> [ConfigPath: ConfigValue] {
    if let known = documents[document.path] { return known }
    var values: [ConfigPath: ConfigValue] = [:]
    if let root = (document.open ?? document.document)?.value {
      ReferenceResolver.collect(root, at: document.path, into: &values)
    }
    documents[document.path] = values
    return values
  }

  private static func collect(
    _ value: ConfigValue, at path: ConfigPath, into values: inout [ConfigPath: ConfigValue]
  ) {
    // No reference can name a longer key.
    guard path.text.utf8.count <= CompilerLimits.referenceBytes else { return }
    values[path] = value
    guard case .map(let members) = value.content else { return }
    for member in members { collect(member.value, at: path.appending(member.key), into: &values) }
  }
}

extension ConfigPath {
  /// Returns true if the keys are equal or one is inside the other.
  func covers(_ key: ConfigPath) -> Bool {
    key == self || key.isInside(self) || isInside(key)
  }
}

extension ConfigValue {
  /// Returns the value with its place, and all places inside it, replaced.
  func moved(to place: SourceSpan) -> ConfigValue {
    switch content {
    case .sequence(let items):
      ConfigValue(.sequence(items.map { $0.moved(to: place) }), at: place)
    case .map(let members):
      ConfigValue(
        .map(
          members.map { member in
            .init(key: member.key, keySpan: place, value: member.value.moved(to: place))
          }), at: place)
    default: ConfigValue(content, at: place)
    }
  }

  /// True if the value is published without quotes: a text, or a secret.
  var isText: Bool {
    switch content {
    case .string, .secret: true
    default: false
    }
  }
}
