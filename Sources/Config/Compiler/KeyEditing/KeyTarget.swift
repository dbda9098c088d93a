package import ConfigModel

/// An assignment with its key resolved and its value typed.
struct KeyTarget {
  typealias Problem = EditableFile.Problem

  let key: ConfigPath
  /// The value as it is to be written, so references are not resolved.
  let value: ConfigValue
  /// The published value; nil for a new key.
  let current: ConfigValue?
  /// The highest layer's definition of the key, or the null that removes it.
  let definition: Explanation.Step?
  /// True if the key has its value from a lower layer.
  let isInherited: Bool
  private let addsDefault: Bool
  private let pins: Bool
  private let replacesReference: Bool

  /// - Throws: `Problem` if the key or the value is not accepted. It never quotes the value.
  init(_ assignment: KeyRequest.Assignment, in request: KeyRequest, explainer: Explainer)
    throws(Problem)
  {
    key = try Self.path(of: assignment.key, under: explainer.settings)
    current = explainer.keySpace.value(at: key)
    definition = explainer.definition(of: key)
    let search = SlotSearch(explainer: explainer)
    addsDefault = search.addsDefault(for: key, request: request)
    isInherited = search.inheritedSlots(for: key).map(\.file).contains(definition?.span.file ?? "")
    pins = request.pins && isInherited
    replacesReference = request.replacesReferences && definition?.value?.hasReference == true
    if let current {
      try Self.check(key, with: current, definedBy: definition)
    }
    switch assignment.value {
    case .text(let text):
      guard current != nil || request.allowsNewKeys else {
        throw Self.absence(of: key, advice: "To add it, pass --new", explainer: explainer)
      }
      let typed: ConfigValue = try Self.value(of: text, like: current, at: key)
      try Self.checkItems(of: typed, like: current, at: key)
      let isTOML: Bool = definition.flatMap { FileParser.format(of: $0.span.file) } == .toml
      value = isTOML ? typed.keepingFloats(of: definition?.value) : typed
      guard request.allowsReferences || !value.hasReference else {
        throw Problem("references can only be written in a clone")
      }
    case .copy(let name):
      let source: ConfigPath = try Self.path(of: name, under: explainer.settings)
      guard let published: ConfigValue = explainer.keySpace.value(at: source) else {
        throw Self.absence(
          of: source, advice: "'configsync build' lists the keys", explainer: explainer)
      }
      let step: Explanation.Step? = explainer.explain(source).steps.first
      try Self.check(source, with: published, definedBy: step)
      value = step?.value ?? published
      guard !value.hasSecret else {
        throw Problem("'\(source)' is a secret, which can't be copied")
      }
      try checkCopy(of: published, at: source, in: request, explainer: explainer)
    case .secret, .sealed, .unset: preconditionFailure("a target is a plain value")
    }
    if current == nil { try Self.checkRoom(for: key, explainer: explainer) }
    if addsDefault, let definition, current?.isEquivalent(to: value.unescaped) != true {
      throw Problem(
        "'\(key)' has another value of its own (\(definition.span.fileAndLine)), which would hide the default. Name the key in an environment that lacks it, or omit --shared"
      )
    }
  }

  /// Refuses a new key that would replace the value above it, or start an environment that inherits nothing.
  static func checkRoom(for key: ConfigPath, explainer: Explainer) throws(Problem) {
    if let problem: Problem = splitName(in: key, explainer: explainer) { throw problem }
    let settings: Settings = explainer.settings
    let names: [String] = key.names(below: settings.prefix)
    func exists(_ names: [String]) -> Bool {
      explainer.keySpace.value(at: names.reduce(settings.prefix) { $0.appending($1) }) != nil
    }
    let namespaces: [String] = settings.namespaces
    if names.count > 2, !namespaces.isEmpty, !namespaces.contains(names[0]), !exists([names[0]]),
      namespaces.contains(where: { exists([$0, names[1]]) })
    {
      throw Problem(
        "'\(names[0])' is not among the namespaces under 'layers': \(shortList(of: namespaces)). To add it, list it there. To add a default, name one of these, and pass --shared"
      )
    }
    for entry in settings.compositions where names.count > entry.key.depth {
      let document: [String] = Array(names.prefix(entry.key.depth))
      guard entry.key.values(matching: PathTemplate.split(document.joined(separator: "/"))) != nil,
        !exists(document),
        !explainer.plan.documents.contains(where: {
          key.isInside($0.path(under: settings.prefix))
        })
      else { continue }
      throw Problem(
        "'compose' has no document '\(document.joined(separator: "/"))', so the key would inherit nothing. To add one, first create its file from: "
          + shortList(of: entry.layers.map(\.text)))
    }
    if let holder: ConfigPath = explainer.keySpace.holder(of: key),
      let outer: ConfigValue = explainer.keySpace.value(at: holder), !outer.isMap, !outer.isNull
    {
      throw Problem("'\(holder)' is a single value, so no key can be below it. Set it as a whole")
    }
  }

  /// A list of strings stays one, so that `1.10` without its quotes doesn't become a number.
  private static func checkItems(
    of list: ConfigValue, like current: ConfigValue?, at key: ConfigPath
  )
    throws(Problem)
  {
    func isString(_ item: ConfigValue) -> Bool {
      if case .string = item.content { true } else { false }
    }
    guard case .sequence(let old)? = current?.content, case .sequence(let new) = list.content,
      !old.isEmpty, old.allSatisfy(isString), !new.allSatisfy(isString)
    else { return }
    throw Problem(
      "'\(key)' is a list of strings, so put each item in quotes. To change the type, edit the file"
    )
  }

  /// A copy keeps the key's type. It adds only folders that the source has too, so that a typo adds none.
  private func checkCopy(
    of value: ConfigValue, at source: ConfigPath, in request: KeyRequest, explainer: Explainer
  ) throws(Problem) {
    switch (current?.content, value.content) {
    case (.string, .string), (.number, .number), (.boolean, .boolean), (.sequence, .sequence),
      (.map, .map), (.null, _), (.secret, _), (_, .secret):
      return
    case (nil, _):
      guard !request.allowsNewKeys, request.promotion == nil else { return }
      var folder: ConfigPath = explainer.settings.prefix
      let known: [String] = source.names(below: folder)
      for name in key.names(below: folder).dropLast() {
        folder = folder.appending(name)
        guard known.contains(name) || explainer.keySpace.value(at: folder) != nil else {
          throw Problem("there are no keys under '\(folder)'. To add them, pass --new")
        }
      }
    default:
      throw Problem(
        "'\(key)' keeps its type, and the copied value has another. To change the type, edit the file"
      )
    }
  }

  /// True if the key has this value already.
  var isSatisfied: Bool {
    guard !addsDefault, !pins else { return false }
    return value.hasReference
      ? definition?.value?.hasContent(of: value) == true
      : !replacesReference && current?.isEquivalent(to: value.unescaped) == true
  }

  /// Returns true if some keys have the value. A reference is compared as it is written.
  func isReached(in explainer: Explainer) -> Bool {
    guard let found: ConfigValue = explainer.keySpace.value(at: key) else { return false }
    guard !value.hasReference else {
      return explainer.explain(key).steps.first?.value?.hasContent(of: value) == true
    }
    // Formats such as .env have only strings.
    return found.isEquivalent(to: value.unescaped)
      || current == nil && found.published(as: .text) == value.published(as: .text)
  }

  static func path(of text: String, under settings: Settings) throws(Problem) -> ConfigPath {
    let key = ConfigPath(
      key: text.hasPrefix("/") || settings.prefix == .bareRoot ? text : "/" + text)
    guard key.isInside(settings.prefix) else {
      throw Problem(
        "'\(key)' is outside of this source, whose keys begin with '\(settings.prefix.inside)'")
    }
    guard !key.segments(below: settings.prefix).contains(where: { ["", ".", ".."].contains($0) })
    else {
      throw Problem("'\(key)' has an empty segment, or '.' or '..'")
    }
    return key
  }

  /// Refuses a raw file and a prefix.
  static func checkIsSingle(
    _ key: ConfigPath, with value: ConfigValue, definedBy step: Explanation.Step?
  ) throws(Problem) {
    if let first: ConfigValue.Member = value.members.first {
      throw Problem(
        "'\(key)' has keys below it. Name each of them, such as '\(key.appending(first.key))'")
    }
    if let step, step.verdict == .wins, step.value == nil {
      throw Problem("'\(key)' is the raw file \(step.span.fileAndLine). Edit that file")
    }
  }

  /// Refuses a secret, too.
  private static func check(
    _ key: ConfigPath, with value: ConfigValue, definedBy step: Explanation.Step?
  ) throws(Problem) {
    try checkIsSingle(key, with: value, definedBy: step)
    if step?.verdict == .wins, step?.value?.hasSecret == true {
      throw secrecy(of: key, definedBy: step)
    }
  }

  static func secrecy(of key: ConfigPath, definedBy step: Explanation.Step?) -> Problem {
    if let step, step.value?.hasSecret == false, step.value?.hasReference == true {
      return Problem("'\(key)' refers to a secret (\(step.span.fileAndLine)). Edit that file")
    }
    let start: String = "'\(key)' is a secret" + (step.map { " (\($0.span.fileAndLine))" } ?? "")
    if case .sops? = step?.value?.secrets.first?.secret {
      return Problem(start + ". Change it with 'sops edit \(step?.span.file ?? "")'")
    }
    return Problem(start + ". Change it with 'configsync secret seal \(key)'")
  }

  static func absence(of key: ConfigPath, advice: String, explainer: Explainer) -> Problem {
    if let problem: Problem = splitName(in: key, explainer: explainer) { return problem }
    let keys: [String] = explainer.keySpace.items.map(\.key.text)
    let dotted = ConfigPath(key: key.text.replacing(".", with: "/"))
    let near: String? =
      explainer.keySpace[dotted] != nil ? dotted.text : Spelling.nearest(to: key.text, among: keys)
    if let near { return Problem("there is no key '\(key)'. Did you mean '\(near)'? " + advice) }
    let prefix: ConfigPath = explainer.settings.prefix
    let rest: ArraySlice<String> = key.names(below: prefix).dropFirst()
    let others: [String] = explainer.keySpace.items.map(\.key).filter {
      !rest.isEmpty && $0.names(below: prefix).dropFirst() == rest
    }.map(\.text)
    let hint: String =
      "Other namespaces have it: \(shortList(of: others)). With --shared, one of these changes the layer that defines it. "
    return Problem("there is no key '\(key)'. " + (others.isEmpty ? "" : hint) + advice)
  }

  /// Returns the refusal of a missing key if some of its segments are one name, which has a slash, in any environment.
  private static func splitName(in key: ConfigPath, explainer: Explainer) -> Problem? {
    let prefix: ConfigPath = explainer.settings.prefix
    let names: [String] = key.names(below: prefix)
    let search = SlotSearch(explainer: explainer)
    for start in names.indices {
      for end in names.indices.dropFirst(start + 1) {
        let name: String = names[start...end].joined(separator: "/")
        let joined: ConfigPath = (names[..<start] + [name]).reduce(prefix) { $0.appending($1) }
        let places: [ConfigPath] = [joined] + search.counterparts(of: joined)
        guard places.contains(where: { explainer.keySpace.value(at: $0) != nil }) else { continue }
        let meant: ConfigPath = names[(end + 1)...].reduce(joined) { $0.appending($1) }
        return Problem("'\(name)' is one name, whose slash is written as %2F. Use '\(meant)'")
      }
    }
    return splitSibling(in: key, explainer: explainer)
  }

  /// Returns the refusal of a key that would add a map beside names that begin with the map's name and a slash.
  private static func splitSibling(in key: ConfigPath, explainer: Explainer) -> Problem? {
    guard let map: ConfigPath = key.parent, let parent: ConfigPath = map.parent,
      parent.isInside(explainer.settings.prefix), explainer.keySpace.value(at: map) == nil,
      case let names = key.names(below: parent),
      let sibling: ConfigValue.Member = explainer.keySpace.value(at: parent)?.members.first(
        where: { $0.key.utf8.starts(with: (names[0] + "/").utf8) })
    else { return nil }
    return Problem(
      "'\(sibling.key)' is one name, whose slash is written as %2F. To add another like it, use "
        + "'\(parent.appending(names.joined(separator: "/")))'")
  }

  private static func value(of text: String, like current: ConfigValue?, at key: ConfigPath)
    throws(Problem) -> ConfigValue
  {
    let string = ConfigValue(.string(text), at: SourceSpan(file: ""))
    // To the parser, an empty file is a null.
    let parsed = text.allSatisfy(\.isWhitespace) ? nil : ConfigValue(json: Array(text.utf8))
    switch (current?.content, parsed?.content) {
    case (.string, _), (.secret, _): return string
    case (.number, .number), (.boolean, .boolean), (.sequence, .sequence), (.map, .map):
      return parsed ?? string
    case (nil, _), (.null, _): return if let parsed { parsed } else { try yaml(text, at: key) }
    case _ where string.hasReference && parsed == nil: return string
    case (.number, _):
      throw Problem("'\(key)' is a number, and keeps its type. To change the type, edit the file")
    case (.boolean, _): throw Problem("'\(key)' is a Boolean, so its value is true or false")
    case (.sequence, _):
      if text.hasPrefix("["), let list: ConfigValue = try? yaml(text, at: key) { return list }
      throw Problem("'\(key)' is a list. Give the whole list as JSON, such as '[\"a\", \"b\"]'")
    case (.map, _):
      throw Problem("'\(key)' is an empty map. Give it as JSON, or add a key below it with --new")
    }
  }

  /// Text that YAML would cut at a comment, or read as a block, stays a string.
  private static func yaml(_ text: String, at key: ConfigPath) throws(Problem) -> ConfigValue {
    let string = ConfigValue(.string(text), at: SourceSpan(file: ""))
    guard let first: Character = text.first, "[{\"'!".contains(first) else {
      return switch CoreSchema.resolve(text) {
      case .boolean(let flag): ConfigValue(.boolean(flag), at: string.span)
      case .number(let digits) where !text.losesZero && !text.hasPrefix("+"):
        ConfigValue(.number(digits), at: string.span)
      case .null where !text.isEmpty: ConfigValue(.null, at: string.span)
      default: string
      }
    }
    guard let value: ConfigValue = readYAML(Array(text.utf8), named: "").value, !value.hasSecret,
      first != "!"
    else {
      throw Problem(
        "the value for '\(key)' is not plain YAML. For a string, put it in quotes; for a secret, use 'configsync secret seal'"
      )
    }
    return value
  }
}

extension SourceSpan {
  package var fileAndLine: String { "\(file):\(start.line)" }
}

extension Explainer {
  /// Returns the highest layer's definition of a key, or the null that removes it.
  func definition(of key: ConfigPath) -> Explanation.Step? {
    explain(key).steps.first.flatMap { $0.value == nil && $0.verdict == .removes ? nil : $0 }
  }
}

extension ConfigValue {
  private var isFloat: Bool? {
    if case .number(let digits) = content { digits.contains { ".eE".contains($0) } } else { nil }
  }

  /// Returns the value with a decimal point in each whole number that replaces a float. TOML tells the two apart.
  fileprivate func keepingFloats(of old: ConfigValue?) -> ConfigValue {
    if case .number(let digits) = content, isFloat == false, old?.isFloat == true {
      return ConfigValue(.number(digits + ".0"), at: span)
    }
    guard case .sequence(let items)? = old?.content else {
      return mappingChildren { $1.keepingFloats(of: old?[$0]) }
    }
    // Items may have moved, so a list with both kinds says nothing about one of them.
    guard !items.contains(where: { $0.isFloat == false }) else { return self }
    return mappingChildren { name, item in
      item.keepingFloats(of: items.dropFirst(Int(name) ?? 0).first ?? items.last)
    }
  }
}
