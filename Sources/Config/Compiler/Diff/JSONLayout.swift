import ConfigModel

/// Lays out a JSON list or map with one item or member per line, so that a line diff is an item diff.
///
/// Lines have no trailing commas: appending an item must not change the line before it.
struct JSONLayout {
  private var lines: [ComparedLine] = []

  /// Returns the lines of a value; nil unless it is a valid JSON list or map on a single line, within
  /// the limits. JSON with line breaks is better compared by its author's own lines.
  static func lines(of value: [UInt8]) -> [ComparedLine]? {
    guard value.first == UInt8(ascii: "[") || value.first == UInt8(ascii: "{"),
      value.count <= DiffLimits.jsonBytes, !value.dropLast().contains(UInt8(ascii: "\n"))
    else { return nil }
    var diagnostics: [Diagnostic] = []
    guard let parsed = JSONParser.parse(SourceText(file: "", bytes: value), &diagnostics),
      diagnostics.isEmpty
    else { return nil }
    var layout: JSONLayout = JSONLayout()
    layout.add(parsed, label: [], at: ComparedLine(bytes: []))
    return layout.isOverLimit ? nil : layout.lines
  }

  private var isOverLimit: Bool { lines.count > DiffLimits.comparedLines }

  /// - Parameters:
  ///   - label: the member's key and a colon; empty for a list item.
  ///   - place: a line with the scope, path and depth of the value.
  private mutating func add(_ value: ConfigValue, label: [UInt8], at place: ComparedLine) {
    switch value.content {
    case .sequence(let items):
      append(label + "[".utf8, at: place)
      for (index, item) in items.enumerated() where !isOverLimit {
        addItem(item, at: place.nested(path: "[\(index)]", scope: "[]"))
      }
      append(Array("]".utf8), at: place, extraDepth: 1)
    case .map(let members):
      append(label + "{".utf8, at: place)
      for member in members where !isOverLimit {
        let step: String = "." + member.key
        add(
          member.value, label: Self.quoted(member.key) + ": ".utf8,
          at: place.nested(path: step, scope: step))
      }
      append(Array("}".utf8), at: place, extraDepth: 1)
    case .string(let text): addString(text, label: label, at: place)
    case .null, .boolean, .number, .secret:
      append(label + value.canonicalJSON(nulls: .kept), at: place)
    }
  }

  private mutating func addItem(_ item: ConfigValue, at place: ComparedLine) {
    let compact: [UInt8] = item.canonicalJSON(nulls: .kept)
    guard compact.count <= DiffLimits.compactJSONBytes else {
      return add(item, label: [], at: place)
    }
    append(compact, at: place)
  }

  /// Adds a string. If it has several lines, such as an embedded file, each gets a line of its own.
  private mutating func addString(_ text: String, label: [UInt8], at place: ComparedLine) {
    let parts = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    guard parts.dropFirst().contains(where: { !$0.isEmpty }) else {
      return append(label + Self.quoted(text), at: place)
    }
    append(label + #"""""#.utf8, at: place)
    let inside: ComparedLine = place.nested(path: "", scope: "\"")
    for part in parts where !isOverLimit { append(Array(part), at: inside) }
    append(Array(#"""""#.utf8), at: place, extraDepth: 1)
  }

  private mutating func append(_ text: [UInt8], at place: ComparedLine, extraDepth: Int = 0) {
    var line: ComparedLine = place
    line.bytes = ArraySlice(repeating: UInt8(ascii: " "), count: 2 * place.depth) + text
    line.depth += extraDepth
    lines.append(line)
  }

  private static func quoted(_ text: String) -> [UInt8] {
    ConfigValue(.string(text), at: SourceSpan(file: "")).canonicalJSON(nulls: .kept)
  }
}

extension ComparedLine {
  fileprivate func nested(path pathStep: String, scope scopeStep: String) -> ComparedLine {
    func extend(_ start: String, by step: String) -> String {
      guard start.utf8.count < DiffLimits.pathBytes else { return start }
      return start + oneLine(step, bytes: DiffLimits.pathBytes)
    }
    return ComparedLine(
      bytes: [], scope: extend(scope, by: scopeStep), path: extend(path, by: pathStep),
      depth: depth + 1)
  }
}
