import ConfigModel

/// Compiler of one schema, and of all schemas that it refers to, into nodes. An instance compiles
/// one document.
final class SchemaCompiler {
  /// Maximum number of schemas in one program, including referenced ones. A larger program is
  /// refused.
  static let maximumNodes = 200_000
  private static let hints = 1000
  /// Maximum number of unknown formats that one program reports. Further ones get no warning.
  static let maximumUncheckedFormats: Int = 50

  private struct Work {
    var target: SchemaTarget
    var node: Int
  }

  var registry: SchemaRegistry
  let formats: FormatAssertion
  private(set) var nodes: [SchemaNode] = []
  var problems: [SchemaProblem] = []
  /// Number of unknown keywords that are still compared with the known ones. Most unknown keywords
  /// are extensions, not typos, so the search is limited.
  var hintsLeft = SchemaCompiler.hints
  /// The unknown formats that were reported.
  var uncheckedFormats: Set<String> = []
  /// Referenced schemas at places where no keyword holds a schema, such as `#/components/X`, with
  /// their dialect. Each is checked against the metaschema by itself, since the check of the whole
  /// document does not reach it.
  private(set) var strays: [(value: ConfigValue, dialect: Dialect)] = []
  /// Node index of each `$dynamicAnchor`, by the index of its resource and by its name.
  private(set) var dynamicAnchors: [Int: [[UInt8]: Int]] = [:]
  private var indices: [SchemaLocation: Int] = [:]
  private var work: [Work] = []
  private var entered: Set<Int> = []

  init(
    load: @escaping (SchemaRequest) -> SchemaDocument?, formats: FormatAssertion,
    undeclared: UndeclaredDraft
  ) {
    registry = SchemaRegistry(undeclared: undeclared, load: load)
    self.formats = formats
  }

  func compile(_ document: SchemaDocument) {
    let root = registry.add(document, inheriting: .draft2020)
    _ = node(
      for: SchemaTarget(
        location: SchemaLocation(document: 0, pointer: []), value: document.root, resource: root))
    while let next = work.popLast() { compile(next) }
    problems = registry.problems + problems
  }

  /// Returns the index of the schema's node. A new schema is queued and compiled later.
  func node(for target: SchemaTarget) -> Int {
    if let known = indices[target.location] { return known }
    guard nodes.count < SchemaCompiler.maximumNodes else {
      if nodes.count == SchemaCompiler.maximumNodes {
        nodes.append(SchemaNode(span: target.value.span, resource: target.resource))
        report(
          .limit, target.value.span,
          "the schema has more than \(SchemaCompiler.maximumNodes) subschemas")
      }
      return SchemaCompiler.maximumNodes
    }
    let index = nodes.count
    indices[target.location] = index
    nodes.append(SchemaNode(span: target.value.span, resource: target.resource))
    if case .string(let text)? = target.value["description"]?.content {
      nodes[index].description = text
    }
    work.append(Work(target: target, node: index))
    return index
  }

  func report(
    _ kind: SchemaProblem.Kind, _ span: SourceSpan, _ message: String, hint: String? = nil
  ) {
    problems.append(SchemaProblem(kind: kind, span: span, message: message, hint: hint))
  }

  private func compile(_ work: Work) {
    enter(work.target.resource)
    if !registry.isVisited(work.target.location) {
      strays.append(
        (work.target.value, registry.resources[work.target.resource].dialect))
    }
    switch work.target.value.content {
    case .boolean(let isValid): nodes[work.node].isNever = !isValid
    case .map(let members):
      var keywords = KeywordReader(self, work.target, members)
      keywords.read()
      nodes[work.node].checks = keywords.checks
    default:
      report(
        .malformed, work.target.value.span, "a schema must be a map, true or false",
        hint: "see https://json-schema.org/understanding-json-schema")
    }
  }

  /// Adds nodes for all schemas of a resource that have a `$dynamicAnchor`, since a `$dynamicRef`
  /// in any other resource may lead to them.
  private func enter(_ resource: Int) {
    guard entered.insert(resource).inserted else { return }
    let anchors = registry.resources[resource].dynamicAnchors
    for (name, (location, value)) in anchors.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }
    ) {
      let target = SchemaTarget(location: location, value: value, resource: resource)
      dynamicAnchors[resource, default: [:]][name] = node(for: target)
    }
  }
}
