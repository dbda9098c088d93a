import ConfigModel

/// A composer of libyaml's events into values, by the rules of a `YAMLDialect`.
struct YAMLComposer {
  struct Node {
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

  let text: SourceText
  let dialect: YAMLDialect
  private let reader: YAMLEventReader
  private var anchors: [String: Node] = [:]
  private var diagnostics: [Diagnostic] = []
  private var mistakes: [Diagnostic] = []
  /// True if a `%TAG` directive of the document has a `%` escape.
  private(set) var hasEscapedHandles = false

  /// Returns the value of a file as far as it can be read. If it is malformed, reports why and
  /// returns nil. An empty file gives null.
  static func parse(
    _ text: SourceText, dialect: YAMLDialect = .core, _ diagnostics: inout [Diagnostic]
  ) -> ConfigValue? {
    var composer = YAMLComposer(text: text, dialect: dialect)
    defer { diagnostics += composer.diagnostics + composer.mistakes }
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
    _ text: SourceText, dialect: YAMLDialect = .core, _ diagnostics: inout [Diagnostic]
  ) -> [ConfigValue]? {
    var composer = YAMLComposer(text: text, dialect: dialect)
    defer { diagnostics += composer.diagnostics + composer.mistakes }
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

  private init(text: SourceText, dialect: YAMLDialect) {
    self.dialect = dialect
    self.text = text
    self.reader = YAMLEventReader(text)
  }

  /// Composes the document that begins with the event `start`.
  private mutating func value(
    after start: YAMLEvent, _ version: (major: Int, minor: Int)?
  ) throws(YAMLProblem) -> ConfigValue {
    if let version, !dialect.accepts(version: version) { throw .version(at: start.start) }
    hasEscapedHandles = text.hasEscapedDirective(before: start.end)
    // Anchors are valid only in their own document.
    anchors = [:]
    return try valueNode(try reader.next(), depth: 1).value
  }

  private mutating func add(_ problem: YAMLProblem) {
    let span = SourceSpan(file: text.file, start: problem.position, end: problem.position)
    diagnostics.append(Diagnostic(problem.code, at: span, problem.message, hint: problem.hint))
  }

  mutating func report(
    _ code: DiagnosticCode, _ span: SourceSpan, _ message: String, hint: String? = nil
  ) {
    report(Diagnostic(code, at: span, message, hint: hint))
  }

  mutating func report(_ finding: Diagnostic) {
    if finding.mistake != nil {
      if mistakes.count < CompilerLimits.mistakesPerFile { mistakes.append(finding) }
      return
    }
    // Warnings must not crowd out the first error.
    guard
      diagnostics.count < CompilerLimits.diagnosticsPerFile
        || finding.severity == .error && !diagnostics.hasErrors
    else { return }
    diagnostics.append(finding)
  }

  func span(_ event: YAMLEvent) -> SourceSpan {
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
          if let version, !dialect.accepts(version: version) { throw .version(at: event.start) }
          // A trailing `---` starts an empty document. A malformed one is a second document, too.
          if version == nil, case .scalar("", true, nil, nil)? = (try? reader.next())?.kind {
            continue
          }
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

  mutating func node(_ event: YAMLEvent, depth: Int) throws(YAMLProblem) -> Node {
    guard depth <= CompilerLimits.depth + 1 else {
      throw YAMLProblem(
        code: .limitDepth, position: event.start,
        message: "nesting exceeds \(CompilerLimits.depth) levels")
    }
    let anchor: String?
    var node: Node
    switch event.kind {
    case .alias(let name): return alias(name, event)
    case .scalar(let text, let isPlain, let tag, let name):
      anchor = name
      node = scalar(text, isPlain: isPlain, tag: tag, event)
      // With the anchor in its span, the word would pass for a quoted one.
      if name != nil, node.isPlainUntagged, YAMLDialect.boolean(for: text) != nil {
        node.value.span.start = SourcePosition(
          line: event.end.line, column: event.end.column - text.count)
      }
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
    var table = MemberTable()
    // The positions of members that come from `<<`, which a key may replace without a warning.
    var inherited: Set<Int> = []
    var merged: [ConfigValue.Member] = []
    var mergePlace: SourceSpan?
    var size = 1
    while true {
      let event = try reader.next()
      if case .mapEnd = event.kind {
        // The map's own members win, and then those that were merged first.
        for member in merged where table.position(of: member.key) == nil { table.append(member) }
        let span = SourceSpan(file: text.file, start: start.start, end: event.end)
        return Node(value: ConfigValue(.map(table.members), at: span), size: size)
      }
      let key = try node(event, depth: depth + 1)
      let keySpan = span(event)
      let valueEvent = try reader.next()
      let value = try valueNode(valueEvent, depth: depth + 1)
      size = try grown(size + key.size - 1, by: value, valueEvent)
      if key.isPlainUntagged || key.hasMergeTag, key.text == "<<", dialect != .sops {
        let maps: [ConfigValue] =
          value.isUnknown ? [] : maps(toMerge: value.value, at: span(valueEvent))
        if dialect.keepsLastKey {
          for member in maps.reversed().flatMap(\.members) {
            inherited.insert(table.update(member))
          }
          continue
        }
        if let first = mergePlace {
          var finding = Diagnostic.duplicateKey("<<", at: keySpan, first: first)
          finding.hint = "to merge several maps, use a single '<<': '<<: [*first, *second]'"
          report(finding)
        }
        mergePlace = keySpan
        merged += maps.flatMap(\.members)
        continue
      }
      guard let name = key.text.map({ dialect.name(of: key.value, written: $0) }) else {
        let place = key.isUnknown ? nil : isAlias(event) ? keySpan : key.value.span
        guard let place else { continue }
        report(
          .keyComplex, place, "a key can't be a map or a list",
          hint: "only strings, numbers, booleans and null can be keys")
        continue
      }
      add(.init(key: name, keySpan: keySpan, value: value.value), to: &table, inherited: &inherited)
    }
  }

  private mutating func add(
    _ member: ConfigValue.Member, to table: inout MemberTable, inherited: inout Set<Int>
  ) {
    guard let position: Int = table.position(of: member.key) else {
      if let found = SyntaxCause.ofKey(member.key, member.value, at: member.keySpan),
        !member.keySpan.isWider(than: member.key)
      {
        report(found)
      }
      return table.append(member)
    }
    var duplicate: Diagnostic = .duplicateKey(
      member.key, at: member.keySpan, first: table[position].keySpan)
    guard dialect.keepsLastKey else { return report(duplicate) }
    duplicate.severity = .warning
    if inherited.remove(position) == nil { report(duplicate) }
    table[position] = member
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
}
