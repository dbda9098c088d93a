import ConfigModel

/// Scalars and tags.
extension YAMLComposer {
  private static let coreTags = "tag:yaml.org,2002:"

  mutating func checkTag(_ tag: String?, is name: String, _ event: YAMLEvent) {
    guard let tag else { return }
    if isEscaped(tag, event) || tag != "!" && tag != YAMLComposer.coreTags + name {
      reportTag(tag, event)
    }
  }

  /// Returns whether a tag, or the prefix that its handle stands for, has a `%` escape. Such a tag
  /// can't be trusted: libyaml's texts end at the first NUL, so that `!!str%00x` would look like
  /// `!!str`.
  private func isEscaped(_ tag: String, _ event: YAMLEvent) -> Bool {
    hasEscapedHandles || text.slice(text.tagSpan(event)).utf8.contains(UInt8(ascii: "%"))
  }

  private mutating func reportTag(_ tag: String, _ event: YAMLEvent) {
    let place = text.tagSpan(event)
    let written =
      isEscaped(tag, event)
      ? text.slice(place)
      : tag.hasPrefix(YAMLComposer.coreTags)
        ? "!!" + tag.dropFirst(YAMLComposer.coreTags.count) : tag
    if let mark = SecretMark(tag: written == "!secret" ? "!sealed" : written) {
      report(mark.malformed(at: place))
    } else {
      report(
        .yamlTag, place, "the tag '\(written)' is not valid here",
        hint: "only !sealed, !from and the tags of the YAML core schema are supported")
    }
  }

  mutating func scalar(
    _ value: String, isPlain: Bool, tag: String?, _ event: YAMLEvent
  ) -> Node {
    if value.contains(byte: 0) {
      report(.textNUL, span(event), "a NUL character can't be published")
    }
    var node = Node(
      value: ConfigValue(.string(value), at: span(event)),
      size: 1 + value.utf8.count / CompilerLimits.expandedBytes, text: value)
    node.isPlainUntagged = isPlain && tag == nil
    if isPlain, let found = SyntaxCause.ofPlain(value, at: span(event)) { report(found) }
    if isPlain, let found = FoldedList.warning(about: value, at: span(event), in: text) {
      report(found)
    }
    let type: String
    if let tag {
      guard !isEscaped(tag, event) else {
        reportTag(tag, event)
        return node
      }
      guard tag != "!" else { return node }
      if let mark = SecretMark(tag: tag), mark.claims(value) {
        return Node(value: mark.map(of: value, at: span(event)), size: node.size)
      }
      guard tag.hasPrefix(YAMLComposer.coreTags) else {
        reportTag(tag, event)
        return node
      }
      type = String(tag.dropFirst(YAMLComposer.coreTags.count))
    } else {
      type = isPlain ? "" : "str"
    }
    node.hasMergeTag = type == "merge" && value == "<<"
    if type == "str" || node.hasMergeTag { return node }
    switch (dialect.resolve(value), type) {
    case (.null, ""), (.null, "null"): node.value.content = .null
    case (.boolean(let flag), ""), (.boolean(let flag), "bool"):
      node.value.content = .boolean(flag)
    case (.number(let digits), ""), (.number(let digits), "float"):
      node.value.content = .number(digits)
    case (.number(let digits), "int") where !digits.contains(where: { ".eE".contains($0) }):
      node.value.content = .number(digits)
    case (.notFinite, ""), (.notFinite, "float"):
      node.isNotFinite = true
      node.value.content = .null
    case (.string, ""): break
    default: reportTag(tag ?? "", event)
    }
    return node
  }

  /// Composes a node that is a value, not a key. Reports `.inf` and `.nan`, and warns of numbers
  /// that lose a leading zero or a plus sign.
  mutating func valueNode(_ event: YAMLEvent, depth: Int) throws(YAMLProblem) -> Node {
    let node = try node(event, depth: depth)
    if node.isNotFinite {
      report(
        .numberNotFinite, span(event), "this number can't be represented in JSON",
        hint: "quote it if it is a string")
    }
    if node.isPlainUntagged, case .number(let digits) = node.value.content, let text = node.text,
      let loss: Diagnostic = LossyNumbers.warning(
        about: text, readAs: digits, at: span(event), in: dialect)
    {
      report(loss)
    }
    return node
  }
}
