package import ConfigModel

/// The names that a schema declares at one place of a document, in any of its branches.
package struct SchemaOutline {
  private let program: SchemaProgram
  private var objects: [PropertyRules] = []
  private var itemNodes: [Int] = []
  private var types: TypeSet = []
  private var texts: [String] = []
  /// The names under `properties` and `required`.
  package private(set) var names: [String] = []

  package init(of program: SchemaProgram) { self.init(of: program, nodes: [0]) }

  private init(of program: SchemaProgram, nodes: [Int]) {
    self.program = program
    var open: [Int] = nodes
    var seen: Set<Int> = []
    while let node: Int = open.popLast() {
      guard seen.insert(node).inserted else { continue }
      for check in program.nodes[node].checks {
        switch check.rule {
        case .properties(let rules):
          objects.append(rules)
          names += rules.names
        case .type(let named): types.formUnion(named)
        case .values(let allowed): texts += allowed.texts
        case .required(let required): names += required
        case .items(let rules): itemNodes += rules.prefix + [rules.rest].compactMap(\.self)
        case .contains(let rule): itemNodes.append(rule.node)
        case .all(let branches), .any(let branches), .one(let branches): open += branches
        case .not(let next), .reference(let next), .dynamicReference(let next, _): open.append(next)
        case .condition(let test, let then, let otherwise):
          open += [test, then, otherwise].compactMap(\.self)
        case .dependentSchemas(let schemas): open += schemas.map(\.node)
        default: break
        }
      }
    }
  }

  /// Returns true if `type` names the type of a scalar, or if `enum` or `const` lists the string.
  package func declaresType(of value: ConfigValue) -> Bool {
    switch value.content {
    case .null: types.contains(.null)
    case .boolean: types.contains(.boolean)
    case .number: !types.isDisjoint(with: [.number, .integer])
    case .string(let text): types.contains(.string) || texts.contains(text)
    case .secret, .sequence, .map: false
    }
  }

  package var items: SchemaOutline { SchemaOutline(of: program, nodes: itemNodes) }

  /// Returns the outline of a member. Every pattern counts as matching an undeclared name.
  package func member(named name: String) -> SchemaOutline {
    SchemaOutline(
      of: program,
      nodes: objects.flatMap { rules in
        rules.properties[ExactText(name)].map { [$0] } ?? rules.patterns.map(\.node)
          + [rules.additional].compactMap(\.self)
      })
  }
}
