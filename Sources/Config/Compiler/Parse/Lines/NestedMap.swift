import ConfigModel

/// A builder of nested maps from keys of several names, such as `a.b.c`, which keeps their order.
struct NestedMap {
  private struct Node {
    var name: String
    var keySpan: SourceSpan
    /// Empty for a map. Several values are published as a list.
    var values: [ConfigValue] = []
    var children: [Int] = []
  }

  private let span: SourceSpan
  private let duplicates: LineReading.Duplicates
  private var nodes: [Node]
  /// Indexes of the nodes, by the index of their folder and the bytes of their name.
  private var places: [Place: Int] = [:]
  /// True once a name was dropped because of `CompilerLimits.lineNames`.
  private(set) var isFull: Bool = false

  private struct Place: Hashable {
    var folder: Int
    var name: ExactText
  }

  init(at span: SourceSpan, duplicates: LineReading.Duplicates = .error) {
    self.span = span
    self.duplicates = duplicates
    nodes = [Node(name: "", keySpan: span)]
  }

  /// Adds a value.
  ///
  /// - Returns: the error if the key is a forbidden duplicate, would be both a value and a map, or
  ///   exceeds a limit.
  mutating func add(_ names: [String], _ value: ConfigValue, at keySpan: SourceSpan) -> Diagnostic?
  {
    guard names.count <= CompilerLimits.depth else { return NestedMap.tooDeep(at: keySpan) }
    guard nodes.count <= CompilerLimits.lineNames else {
      isFull = true
      return NestedMap.tooMany(at: keySpan)
    }
    var folder = 0
    for (index, name) in names.enumerated() {
      let isLast = index == names.count - 1
      let place = Place(folder: folder, name: ExactText(name))
      if let known = places[place] {
        guard isLast != nodes[known].values.isEmpty else {
          return conflict(with: nodes[known], at: keySpan)
        }
        if isLast { return addAgain(names, value, to: known, at: keySpan) }
        folder = known
        continue
      }
      nodes.append(Node(name: name, keySpan: keySpan, values: isLast ? [value] : []))
      places[place] = nodes.count - 1
      nodes[folder].children.append(nodes.count - 1)
      folder = nodes.count - 1
    }
    return nil
  }

  static func tooMany(at span: SourceSpan) -> Diagnostic {
    Diagnostic(
      .limitKeys, at: span, "the file has more than \(CompilerLimits.lineNames) names",
      hint: "split the file")
  }

  static func tooDeep(at span: SourceSpan) -> Diagnostic {
    Diagnostic(.limitDepth, at: span, "the key has more than \(CompilerLimits.depth) parts")
  }

  /// Returns the error for a name that a line-based file sets twice.
  static func duplicate(_ name: String, at span: SourceSpan, first: SourceSpan) -> Diagnostic {
    var diagnostic: Diagnostic = .duplicateKey(name, at: span, first: first)
    diagnostic.hint =
      "remove one of them, or add 'duplicates: last' or 'duplicates: list' to the file's rule"
    return diagnostic
  }

  private mutating func addAgain(
    _ names: [String], _ value: ConfigValue, to node: Int, at keySpan: SourceSpan
  ) -> Diagnostic? {
    switch duplicates {
    case .error:
      return NestedMap.duplicate(
        names.joined(separator: "."), at: keySpan, first: nodes[node].keySpan)
    case .last:
      nodes[node].values = [value]
      nodes[node].keySpan = keySpan
    case .list: nodes[node].values.append(value)
    }
    return nil
  }

  private func conflict(with known: Node, at span: SourceSpan) -> Diagnostic {
    Diagnostic(
      .keyValueAndFolder, at: span, "'\(known.name)' is both a value and a section",
      hint: "rename one of them, or publish the file with 'encode: raw'",
      related: [.init(known.keySpan, "first defined here")])
  }

  var value: ConfigValue { value(of: 0, at: span) }

  private func value(of node: Int, at span: SourceSpan) -> ConfigValue {
    let values: [ConfigValue] = nodes[node].values
    if let first = values.first {
      return values.count == 1 ? first : ConfigValue(.sequence(values), at: first.span)
    }
    return ConfigValue(
      .map(
        nodes[node].children.map { child in
          ConfigValue.Member(
            key: nodes[child].name, keySpan: nodes[child].keySpan,
            value: value(of: child, at: nodes[child].keySpan))
        }), at: span)
  }
}
