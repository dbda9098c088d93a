import ConfigModel

extension SchemaEvaluator {
  mutating func checkItems(
    _ check: SchemaCheck, _ value: ConfigValue, _ items: [ConfigValue],
    _ evaluated: inout Evaluated
  ) -> Bool {
    switch check.rule {
    case .items(let rules): return checkItems(rules, check, items, &evaluated)
    case .contains(let rule): return checkContains(rule, check, value, items, &evaluated)
    case .uniqueItems: return checkUnique(check, items)
    case .unevaluatedItems(let node):
      var isValid = true
      for (index, item) in items.enumerated() where !evaluated.hasItem(index) {
        if !checkLeftOver(node, check.keyword, item, index) { isValid = false }
        // If the schema allows no further item, one finding is enough.
        if !isValid, program.nodes[node].isNever || wanted == .first { return false }
      }
      evaluated.allItems = true
      return isValid
    default: return true
    }
  }

  private mutating func checkItems(
    _ rules: ItemRules, _ check: SchemaCheck, _ items: [ConfigValue],
    _ evaluated: inout Evaluated
  ) -> Bool {
    var isValid = true
    for (index, item) in items.enumerated() {
      if index < rules.prefix.count {
        if !descend(rules.prefix[index], item, .item(index)) { isValid = false }
      } else if let rest = rules.rest {
        if !checkLeftOver(rest, rules.restKeyword ?? check.keyword, item, index) { isValid = false }
        if !isValid, program.nodes[rest].isNever { return false }
      } else {
        break
      }
      if !isValid, wanted == .first { return false }
    }
    if rules.rest != nil { evaluated.allItems = true }
    evaluated.itemPrefix = max(evaluated.itemPrefix, rules.prefix.count)
    return isValid
  }

  private mutating func checkLeftOver(
    _ node: Int, _ keyword: SourceSpan, _ item: ConfigValue, _ index: Int
  ) -> Bool {
    guard program.nodes[node].isNever, wanted == .all else {
      return descend(node, item, .item(index))
    }
    return fail(
      .items, at: item.span, keyword: keyword,
      index == 0
        ? "no items are allowed"
        : "the list may have at most \(index) item\(index == 1 ? "" : "s")",
      inside: [.item(index)])
  }

  private mutating func checkContains(
    _ rule: ContainsRule, _ check: SchemaCheck, _ value: ConfigValue, _ items: [ConfigValue],
    _ evaluated: inout Evaluated
  ) -> Bool {
    var (count, certain) = (0, 0)
    for (index, item) in items.enumerated() {
      var inner = Evaluated()
      let match = match(rule.node, item, &inner)
      guard match != .no else { continue }
      if match == .yes { certain += 1 }
      count += 1
      if rule.marksItems { evaluated.items.insert(index) }
    }
    if count < rule.least {
      return fail(
        .items, at: value.span, keyword: rule.leastKeyword,
        "at least \(rule.least) of the items must match 'contains', found \(count)")
    }
    if let most = rule.most, certain > most {
      return fail(
        .items, at: value.span, keyword: rule.mostKeyword ?? check.keyword,
        "at most \(most) of the items may match 'contains', found \(certain)")
    }
    return true
  }

  private mutating func checkUnique(_ check: SchemaCheck, _ items: [ConfigValue]) -> Bool {
    var seen: [[UInt8]: Int] = [:]
    for (index, item) in items.enumerated() {
      let bytes = item.canonicalBytes
      stepsLeft -= bytes.count / 8
      guard let first = seen.updateValue(index, forKey: bytes) else { continue }
      return fail(
        .items, at: item.span, keyword: check.keyword,
        "duplicate item \(item.shown()), at positions \(first + 1) and \(index + 1)",
        inside: [.item(index)])
    }
    return true
  }
}
