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

  /// - Throws: `Problem` if the key or the value is not accepted. It never quotes the value.
  init(_ assignment: KeyRequest.Assignment, in request: KeyRequest, explainer: Explainer)
    throws(Problem)
  {
    key = try Self.path(of: assignment.key, under: explainer.settings)
    current = explainer.keySpace.value(at: key)
    definition = explainer.explain(key).steps.first.flatMap {
      $0.value == nil && $0.verdict == .removes ? nil : $0
    }
    if let current {
      try Self.check(key, with: current, definedBy: definition, explainer: explainer)
    }
    switch assignment.value {
    case .text(let text):
      guard current != nil || request.allowsNewKeys else {
        throw Self.absence(of: key, advice: "To add it, pass --new", explainer: explainer)
      }
      value = try Self.value(of: text, like: current, at: key)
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
      try Self.check(source, with: published, definedBy: step, explainer: explainer)
      value = step?.value ?? published
      guard !value.hasSecret else {
        throw Problem("'\(source)' is a secret, which can't be copied")
      }
      try checkCopy(of: published, at: source, in: request, explainer: explainer)
    }
    if current == nil, let holder: ConfigPath = explainer.keySpace.holder(of: key),
      let outer: ConfigValue = explainer.keySpace.value(at: holder), !outer.isMap, !outer.isNull
    {
      throw Problem("'\(holder)' is a single value, so no key can be below it. Set it as a whole")
    }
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
      guard !request.allowsNewKeys else { return }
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
    value.hasReference
      ? definition?.value?.hasContent(of: value) == true
      : current?.isEquivalent(to: value.unescaped) == true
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

  private static func path(of text: String, under settings: Settings) throws(Problem) -> ConfigPath
  {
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

  /// Refuses a secret, a raw file and a prefix.
  private static func check(
    _ key: ConfigPath, with value: ConfigValue, definedBy step: Explanation.Step?,
    explainer: Explainer
  ) throws(Problem) {
    if let first: ConfigValue.Member = value.members.first {
      throw Problem(
        "'\(key)' has keys below it. Name each of them, such as '\(key.appending(first.key))'")
    }
    guard let step, step.verdict == .wins else { return }
    guard let written: ConfigValue = step.value else {
      throw Problem("'\(key)' is the raw file \(step.span.fileAndLine). Edit that file")
    }
    if written.hasSecret { throw secrecy(of: key, definedBy: step, explainer: explainer) }
  }

  static func secrecy(of key: ConfigPath, definedBy step: Explanation.Step?, explainer: Explainer)
    -> Problem
  {
    if let step, step.value?.hasSecret == false, step.value?.hasReference == true {
      return Problem("'\(key)' refers to a secret (\(step.span.fileAndLine)). Edit that file")
    }
    let start: String = "'\(key)' is a secret" + (step.map { " (\($0.span.fileAndLine))" } ?? "")
    if case .sops? = step?.value?.secrets.first?.secret {
      return Problem(start + ". Change it with 'sops edit \(step?.span.file ?? "")'")
    }
    let slot: KeySlot? = SlotSearch(explainer: explainer).slots(
      for: key, definedIn: step?.span.file, scope: .document
    ).first
    let name: String = slot?.names.map(ConfigPath.escape).joined(separator: "/") ?? "KEY"
    return Problem(
      start + ". Change it with 'configsync secret seal \(slot?.file ?? "FILE") \(name)'")
  }

  private static func absence(of key: ConfigPath, advice: String, explainer: Explainer) -> Problem {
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

  private static func value(of text: String, like current: ConfigValue?, at key: ConfigPath)
    throws(Problem) -> ConfigValue
  {
    let string = ConfigValue(.string(text), at: SourceSpan(file: ""))
    let parsed: ConfigValue? = ConfigValue(json: Array(text.utf8))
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
      case .number(let digits) where !text.losesZero: ConfigValue(.number(digits), at: string.span)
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
