import ConfigSyncClient
import RecordModel

/// Produces the output of a template for one set of keys. Its errors quote tags and keys, but never
/// a value.
struct TemplateRenderer {
  /// The position in the list that the innermost section iterates over.
  struct Loop {
    var index: Int
    var count: Int
  }

  private(set) var output: [UInt8] = []
  /// The loop of the innermost section; nil if that section's value is no list.
  private(set) var loop: Loop?
  let budget: TemplateBudget
  private let prefix: String
  /// The root and the value of each open section, outermost first.
  private var scopes: [TemplateValue]

  init(_ keys: ConfigKeys, strings: [String], budget: TemplateBudget) {
    self.budget = budget
    prefix = keys.prefix
    scopes = [TemplateValue(TemplateValue.Store(keys: keys, strings: strings))]
  }

  mutating func render(_ nodes: [Template.Node]) throws {
    for node in nodes {
      try budget.spend()
      switch node {
      case .text(let bytes): try write(bytes)
      case .value(let tag): try write(tag)
      case .section(let tag, let body): try render(section: tag, body)
      case .inverted(let tag, let body):
        let value: TemplateValue? = try evaluate(tag.expression, in: tag)
        guard value?.isTrue != true else { continue }
        if let value, value.items != nil {
          try render(body, inside: value, loop: nil)
        } else {
          try render(body)
        }
      }
    }
  }

  /// Returns the value of a name; nil if it is missing.
  ///
  /// Mustache's rule comes first. Indexes, and keys with a dot in their name, are tried only if it
  /// finds nothing.
  func lookUp(_ segments: [String], isLocal: Bool) throws -> TemplateValue? {
    guard let first: String = segments.first else { return scopes.last }
    let visible: ArraySlice<TemplateValue> = scopes.suffix(isLocal ? 1 : scopes.count)
    let home: Int? = try visible.lastIndex { scope in
      try budget.spend(bytes: first.utf8.count)
      return scope.member(first) != nil
    }
    if let home, let value: TemplateValue = try find(segments[...], in: scopes[home]) {
      return value
    }
    for scope in visible[(home.map { $0 + 1 } ?? visible.startIndex)...].reversed() {
      if let value: TemplateValue = try find(segments[...], in: scope) { return value }
    }
    return nil
  }

  /// Follows segments from a value. Several segments may together be one name with dots; the
  /// shortest name that leads to a value is used.
  private func find(_ segments: ArraySlice<String>, in value: TemplateValue, depth: Int = 0) throws
    -> TemplateValue?
  {
    guard !segments.isEmpty else { return value }
    guard depth < 2 * TypeMark.depthLimit else { return nil }
    var name: String = ""
    for index in segments.indices {
      name += name.isEmpty ? segments[index] : "." + segments[index]
      try budget.spend(bytes: name.utf8.count)
      if let part: TemplateValue = value.part(name),
        let found: TemplateValue = try find(segments[(index + 1)...], in: part, depth: depth + 1)
      {
        return found
      }
    }
    return nil
  }

  private mutating func render(section tag: Template.Tag, _ body: [Template.Node]) throws {
    guard let value: TemplateValue = try evaluate(tag.expression, in: tag), value.isTrue else {
      return
    }
    if tag.expression.isCondition { return try render(body) }
    guard let items: [TemplateValue] = value.items else {
      return try render(body, inside: value, loop: nil)
    }
    for (index, item) in items.enumerated() {
      try render(body, inside: item, loop: Loop(index: index, count: items.count))
    }
  }

  private mutating func render(_ body: [Template.Node], inside value: TemplateValue, loop: Loop?)
    throws
  {
    try budget.spend()
    let outer: Loop? = self.loop
    self.loop = loop
    scopes.append(value)
    try render(body)
    scopes.removeLast()
    self.loop = outer
  }

  private mutating func write(_ tag: Template.Tag) throws {
    guard let value: TemplateValue = try evaluate(tag.expression, in: tag), !value.isNull else {
      // Outside a loop, `first()`, `last()` and `index()` print nothing.
      if case .call(_, let arguments) = tag.expression, arguments.isEmpty { return }
      throw ConfigRejection("the template prints '\(tag.text)', which has no value below \(prefix)")
    }
    try write(value.text(budget))
  }

  private mutating func write(_ bytes: [UInt8]) throws {
    try budget.check(size: output.count + bytes.count)
    output += bytes
  }
}
