import ConfigModel

/// A builder of nested maps from keys of several names, such as `a.b.c`, which keeps their order.
struct NestedMap {
  private struct Node {
    var name: String
    var keySpan: SourceSpan
    /// nil for a folder.
    var value: ConfigValue?
    var children: [Int] = []
  }

  private let span: SourceSpan
  private var nodes: [Node]
  /// Indexes of the nodes, by the index of their folder and the bytes of their name.
  private var places: [Place: Int] = [:]

  private struct Place: Hashable {
    var folder: Int
    var name: [UInt8]
  }

  init(at span: SourceSpan) {
    self.span = span
    nodes = [Node(name: "", keySpan: span)]
  }

  /// Adds a value. If the key exists already, or would be both a value and a folder, reports that
  /// instead.
  mutating func add(
    _ names: [String], _ value: ConfigValue, at keySpan: SourceSpan,
    _ diagnostics: inout [Diagnostic]
  ) {
    guard names.count <= CompilerLimits.depth else {
      guard diagnostics.count < CompilerLimits.diagnosticsPerFile else { return }
      return diagnostics.append(
        Diagnostic(
          .limitDepth, at: keySpan, "the key has more than \(CompilerLimits.depth) parts"))
    }
    var folder = 0
    for (index, name) in names.enumerated() {
      let isLast = index == names.count - 1
      let place = Place(folder: folder, name: Array(name.utf8))
      if let known = places[place] {
        if isLast || nodes[known].value != nil {
          guard diagnostics.count < CompilerLimits.diagnosticsPerFile else { return }
          return diagnostics.append(conflict(names, nodes[known], isLast, at: keySpan))
        }
        folder = known
        continue
      }
      nodes.append(Node(name: name, keySpan: keySpan, value: isLast ? value : nil))
      places[place] = nodes.count - 1
      nodes[folder].children.append(nodes.count - 1)
      folder = nodes.count - 1
    }
  }

  private func conflict(
    _ names: [String], _ known: Node, _ isLast: Bool, at span: SourceSpan
  ) -> Diagnostic {
    if isLast, known.value != nil {
      return .duplicateKey(names.joined(separator: "."), at: span, first: known.keySpan)
    }
    return Diagnostic(
      .keyValueAndFolder, at: span,
      "'\(names.joined(separator: "."))' and what stands here first are a value and a folder of one name",
      hint: "rename one of them, or publish the file raw",
      related: [.init(known.keySpan, "first here")])
  }

  var value: ConfigValue { value(of: 0, at: span) }

  private func value(of node: Int, at span: SourceSpan) -> ConfigValue {
    if let value = nodes[node].value { return value }
    return ConfigValue(
      .map(
        nodes[node].children.map { child in
          ConfigValue.Member(
            key: nodes[child].name, keySpan: nodes[child].keySpan,
            value: value(of: child, at: nodes[child].keySpan))
        }), at: span)
  }
}
