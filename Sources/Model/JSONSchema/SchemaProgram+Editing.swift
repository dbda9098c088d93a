import ConfigModel

/// The facts about a schema that editors and forms need.
extension SchemaProgram {
  /// True if a valid document stays valid without any of its members, as a layer must be able to omit them.
  ///
  /// The items of lists don't count, since a list replaces the inherited one as a whole.
  package var acceptsOmissions: Bool {
    var open: [Int] = [0]
    var seen: Set<Int> = []
    while let node: Int = open.popLast() {
      guard seen.insert(node).inserted else { continue }
      for check in nodes[node].checks {
        switch check.rule {
        case .required(let names): if !names.isEmpty { return false }
        case .dependentRequired, .size(.minProperties, _), .one, .not, .condition: return false
        case .properties(let rules):
          open += Array(rules.properties.values) + rules.patterns.map(\.node)
          open += [rules.additional].compactMap(\.self)
        case .all(let branches), .any(let branches): open += branches
        case .reference(let next), .dynamicReference(let next, _), .unevaluatedProperties(let next):
          open.append(next)
        case .dependentSchemas(let schemas): open += schemas.map(\.node)
        default: break
        }
      }
    }
    return true
  }

  /// Returns the strings to which `enum` or `const` limits a member; nil if it may be anything else but null.
  package func choices(at names: [String]) -> [String]? {
    var visited: Set<[Int]> = []
    return choices(at: names[...], of: 0, visited: &visited)
  }

  private func choices(at names: ArraySlice<String>, of node: Int, visited: inout Set<[Int]>)
    -> [String]?
  {
    // References may form a cycle.
    guard visited.insert([node, names.count]).inserted else { return nil }
    let lists: [[String]] = nodes[node].checks.compactMap { check in
      switch check.rule {
      case .type(let types): return types == .null ? [] : nil
      case .values(let allowed):
        let count: Int = allowed.shown.count { $0 != "null" }
        return names.isEmpty && allowed.texts.count == count ? allowed.texts : nil
      case .properties(let rules):
        guard let next: Int = names.first.flatMap(rules.node(ofMember:)) else { return nil }
        return choices(at: names.dropFirst(), of: next, visited: &visited)
      case .reference(let next): return choices(at: names, of: next, visited: &visited)
      case .all(let branches):
        return branches.compactMap { choices(at: names, of: $0, visited: &visited) }.first
      case .any(let branches), .one(let branches):
        let each: [[String]?] = branches.map { choices(at: names, of: $0, visited: &visited) }
        return each.contains(nil) ? nil : each.flatMap { $0 ?? [] }
      default: return nil
      }
    }
    return lists.first?.filter { name in lists.allSatisfy { $0.contains(name) } }
  }
}
