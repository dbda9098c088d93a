import ConfigModel

/// A composer of libyaml's events into values, by the core schema of YAML 1.2.
struct YAMLComposer {
  private struct Node {
    var value: ConfigValue
    /// The number of values in the node with all aliases expanded; a long text counts as several.
    var size: Int
    /// The text of a scalar as written, which is the name if the node is a key; nil for a map or a
    /// sequence.
    var text: String?
    var isPlainUntagged = false
    var hasMergeTag: Bool = false
    /// True for `.inf` and `.nan`, which can be keys but not values.
    var isNotFinite = false
    /// True for an alias without an anchor, which was reported already.
    var isUnknown = false
  }

  /// The treatment of `<<`. SOPS authenticates it as an ordinary key, so its files are merged later.
  /// With `repeatable`, duplicates are kept too, for `ConventionReader` to resolve.
  enum MergeKeys { case applied, kept, repeatable }

  private let text: SourceText
  private let mergeKeys: MergeKeys
  private let reader: YAMLEventReader
  private var anchors: [String: Node] = [:]
  private var diagnostics: [Diagnostic] = []
  /// True if a `%TAG` directive of the document has a `%` escape.
  private var hasEscapedHandles = false

  /// Returns the value of a file as far as it can be read. If it is malformed, reports why and
  /// returns nil. An empty file gives null.
  static func parse(
    _ text: SourceText, mergeKeys: MergeKeys = .applied, _ diagnostics: inout [Diagnostic]
  ) -> ConfigValue? {
    var composer = YAMLComposer(text: text, mergeKeys: mergeKeys)
    defer { diagnostics += composer.diagnostics }
    do {
      return try composer.document()
    } catch {
      composer.add(error)
      return nil
    }
  }

  /// Returns the values of all documents of a file. If it is malformed, reports why and returns
  /// nil.
  static func parseAll(
    _ text: SourceText, mergeKeys: MergeKeys = .applied, _ diagnostics: inout [Diagnostic]
  ) -> [ConfigValue]? {
    var composer = YAMLComposer(text: text, mergeKeys: mergeKeys)
    defer { diagnostics += composer.diagnostics }
    do {
      var values: [ConfigValue] = []
      while true {
        let event = try composer.reader.next()
        switch event.kind {
        case .streamStart, .documentEnd: continue
        case .streamEnd: return values
        case .documentStart(let version): values.append(try composer.value(after: event, version))
        default: throw composer.unexpected(event)
        }
      }
    } catch let problem as YAMLProblem {
      composer.add(problem)
      return nil
    } catch {
      return nil
    }
  }

  private init(text: SourceText, mergeKeys: MergeKeys) {
    self.mergeKeys = mergeKeys
    self.text = text
    self.reader = YAMLEventReader(text)
  }

  /// Composes the document that begins with the event `start`.
  private mutating func value(
    after start: YAMLEvent, _ version: (major: Int, minor: Int)?
  ) throws(YAMLProblem) -> ConfigValue {
    if let version, version != (1, 2) { throw .version(at: start.start) }
    hasEscapedHandles = text.hasEscapedDirective(before: start.end)
    // Anchors are valid only in their own document.
    anchors = [:]
    return try valueNode(try reader.next(), depth: 1).value
  }

  private mutating func add(_ problem: YAMLProblem) {
    let span = SourceSpan(file: text.file, start: problem.position, end: problem.position)
    diagnostics.append(Diagnostic(problem.code, at: span, problem.message, hint: problem.hint))
  }

  private mutating func report(
    _ code: DiagnosticCode, _ span: SourceSpan, _ message: String, hint: String? = nil
  ) {
    report(Diagnostic(code, at: span, message, hint: hint))
  }

  private mutating func report(_ finding: Diagnostic) {
    guard diagnostics.count < CompilerLimits.diagnosticsPerFile else { return }
    diagnostics.append(finding)
  }

  private func span(_ event: YAMLEvent) -> SourceSpan {
    SourceSpan(file: text.file, start: event.start, end: event.end)
  }

  private mutating func document() throws(YAMLProblem) -> ConfigValue {
    var value: ConfigValue?
    while true {
      let event = try reader.next()
      switch event.kind {
      case .streamStart, .documentEnd: continue
      case .streamEnd: return value ?? ConfigValue(.null, at: text.span(0, 0))
      case .documentStart(let version):
        guard value == nil else {
          if let version, version != (1, 2) { throw .version(at: event.start) }
          throw YAMLProblem(
            code: .yamlDocuments, position: event.start,
            message: "a second document starts here, but the file may only contain one",
            hint:
              "move it to its own file, or set 'documents: index' in the file's rule under "
              + "'files'")
        }
        value = try self.value(after: event, version)
      default: throw unexpected(event)
      }
    }
  }

  private func unexpected(_ event: YAMLEvent) -> YAMLProblem {
    YAMLProblem(code: .yamlSyntax, position: event.start, message: "unexpected content")
  }

  private mutating func node(_ event: YAMLEvent, depth: Int) throws(YAMLProblem) -> Node {
    guard depth <= CompilerLimits.depth + 1 else {
      throw YAMLProblem(
        code: .limitDepth, position: event.start,
        message: "nesting exceeds \(CompilerLimits.depth) levels")
    }
    let anchor: String?
    let node: Node
    switch event.kind {
    case .alias(let name): return alias(name, event)
    case .scalar(let text, let isPlain, let tag, let name):
      anchor = name
      node = scalar(text, isPlain: isPlain, tag: tag, event)
    case .sequenceStart(let tag, let name):
      anchor = name
      checkTag(tag, is: "seq", event)
      node = try sequence(event, depth: depth)
    case .mapStart(let tag, let name):
      anchor = name
      checkTag(tag, is: "map", event)
      node = try map(event, depth: depth)
    default: throw unexpected(event)
    }
    if let anchor { anchors[anchor] = node }
    return node
  }

  private mutating func alias(_ name: String, _ event: YAMLEvent) -> Node {
    guard var node = anchors[name] else {
      report(
        .yamlAlias, span(event), "no anchor '&\(name)' is defined before this alias",
        hint: "an anchor must come before its aliases, and can't refer to itself")
      return Node(value: ConfigValue(.null, at: span(event)), size: 1, isUnknown: true)
    }
    node.isPlainUntagged = false
    return node
  }

  private mutating func sequence(
    _ start: YAMLEvent, depth: Int
  ) throws(YAMLProblem) -> Node {
    var items: [ConfigValue] = []
    var size = 1
    while true {
      let event = try reader.next()
      if case .sequenceEnd = event.kind {
        let span = SourceSpan(file: text.file, start: start.start, end: event.end)
        return Node(value: ConfigValue(.sequence(items), at: span), size: size)
      }
      let item = try valueNode(event, depth: depth + 1)
      size = try grown(size, by: item, event)
      items.append(item.value)
    }
  }

  private func grown(
    _ size: Int, by node: Node, _ event: YAMLEvent
  ) throws(YAMLProblem) -> Int {
    guard size + node.size <= CompilerLimits.expandedValues else {
      throw YAMLProblem(
        code: .limitAliases, position: event.start,
        message: "expanding aliases exceeds the limit of \(CompilerLimits.expandedValues) values, "
          + "or \(CompilerLimits.expandedBytes) times as many bytes",
        hint: "nested aliases grow exponentially; use fewer of them")
    }
    return size + node.size
  }

  // MARK: - Maps

  private mutating func map(_ start: YAMLEvent, depth: Int) throws(YAMLProblem) -> Node {
    var members: [ConfigValue.Member] = []
    var places: [[UInt8]: SourceSpan] = [:]
    var merged: [ConfigValue] = []
    var mergePlace: SourceSpan?
    var size = 1
    while true {
      let event = try reader.next()
      if case .mapEnd = event.kind {
        for map in merged { add(map, to: &members, &places) }
        let span = SourceSpan(file: text.file, start: start.start, end: event.end)
        return Node(value: ConfigValue(.map(members), at: span), size: size)
      }
      let key = try node(event, depth: depth + 1)
      let keySpan = span(event)
      let valueEvent = try reader.next()
      let value = try valueNode(valueEvent, depth: depth + 1)
      size = try grown(size + key.size - 1, by: value, valueEvent)
      if key.isPlainUntagged || key.hasMergeTag, key.text == "<<", mergeKeys == .applied {
        if let first = mergePlace {
          var finding = Diagnostic.duplicateKey("<<", at: keySpan, first: first)
          finding.hint = "to merge several maps, use a single '<<': '<<: [*first, *second]'"
          report(finding)
        }
        mergePlace = keySpan
        if !value.isUnknown { merged += maps(toMerge: value.value, at: span(valueEvent)) }
        continue
      }
      guard let name = key.text else {
        let place = key.isUnknown ? nil : isAlias(event) ? keySpan : key.value.span
        guard let place else { continue }
        report(
          .keyComplex, place, "a key can't be a map or a list",
          hint: "only strings, numbers, booleans and null can be keys")
        continue
      }
      if let first = places[Array(name.utf8)], mergeKeys != .repeatable {
        report(.duplicateKey(name, at: keySpan, first: first))
        continue
      }
      places[Array(name.utf8)] = keySpan
      if let found = SyntaxCause.ofKey(name, value.value, at: keySpan) { report(found) }
      members.append(ConfigValue.Member(key: name, keySpan: keySpan, value: value.value))
    }
  }

  private func isAlias(_ event: YAMLEvent) -> Bool {
    if case .alias = event.kind { true } else { false }
  }

  /// Returns the maps that a merge key names: one map, or a list of them. Reports any other value.
  private mutating func maps(toMerge value: ConfigValue, at span: SourceSpan) -> [ConfigValue] {
    if case .map = value.content { return [value] }
    if case .sequence(let items) = value.content {
      for item in items {
        guard case .map = item.content else {
          report(
            .yamlMerge, item.span, "'<<' can only merge maps, and this is not a map",
            hint: "quote the key to use '<<' as a literal name")
          return []
        }
      }
      return items
    }
    report(
      .yamlMerge, span, "the value of '<<' must be a map or a list of maps",
      hint: "quote the key to use '<<' as a literal name")
    return []
  }

  /// Adds the members of a merged map whose keys are not there yet. So the map's own members win,
  /// and then those that were merged first.
  private func add(
    _ map: ConfigValue, to members: inout [ConfigValue.Member],
    _ places: inout [[UInt8]: SourceSpan]
  ) {
    guard case .map(let additions) = map.content else { return }
    for member in additions where places[Array(member.key.utf8)] == nil {
      places[Array(member.key.utf8)] = member.keySpan
      members.append(member)
    }
  }

  // MARK: - Scalars and tags

  private static let coreTags = "tag:yaml.org,2002:"

  private mutating func checkTag(_ tag: String?, is name: String, _ event: YAMLEvent) {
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

  private mutating func scalar(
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
    switch (CoreSchema.resolve(value), type) {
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
  /// that lose a leading zero.
  private mutating func valueNode(_ event: YAMLEvent, depth: Int) throws(YAMLProblem) -> Node {
    let node = try node(event, depth: depth)
    if node.isNotFinite {
      report(
        .numberNotFinite, span(event), "this number can't be represented in JSON",
        hint: "quote it if it is a string")
    }
    if node.isPlainUntagged, case .number(let digits) = node.value.content, let text = node.text,
      text.losesZero
    {
      report(
        Diagnostic(
          .numberZero, .warning, at: span(event),
          "'\(text)' is a number, and published as \(digits): the leading zero is dropped",
          hint: "quote it if it is a string, such as a postal code or a file mode"))
    }
    return node
  }
}
