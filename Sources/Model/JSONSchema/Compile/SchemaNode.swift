import ConfigModel

/// A compiled schema: its checks, in the order in which they run.
struct SchemaNode: Sendable {
  /// Position of the schema in its file.
  var span: SourceSpan
  var resource: Int
  var checks: [SchemaCheck] = []
  /// True for the schema `false`, which no value satisfies.
  var isNever = false
  var description: String?
}

struct TypeSet: OptionSet, Sendable {
  var rawValue: UInt8
  static let null = TypeSet(rawValue: 1)
  static let boolean = TypeSet(rawValue: 2)
  static let number = TypeSet(rawValue: 4)
  static let integer = TypeSet(rawValue: 8)
  static let string = TypeSet(rawValue: 16)
  static let array = TypeSet(rawValue: 32)
  static let object = TypeSet(rawValue: 64)

  static let names: [(name: String, type: TypeSet)] = [
    ("null", .null), ("boolean", .boolean), ("number", .number), ("integer", .integer),
    ("string", .string), ("array", .array), ("object", .object),
  ]

  var names: [String] { TypeSet.names.filter { contains($0.type) }.map(\.name) }
}

/// A check that was compiled from one keyword, or from several that depend on each other.
///
/// It is a class because the evaluator passes it on for every value, and a copy would retain each part of the rule.
final class SchemaCheck: Sendable {
  /// Position of the keyword in the schema file.
  let keyword: SourceSpan
  let rule: Rule

  init(keyword: SourceSpan, rule: Rule) {
    self.keyword = keyword
    self.rule = rule
  }

  enum Rule: Sendable {
    case type(TypeSet)
    case values(AllowedValues)
    case bound(Bound, ExactNumber, text: String)
    case multiple(of: ExactNumber, text: String)
    case size(Size, Int)
    case uniqueItems
    case pattern(Pattern)
    case format(Format, in: FormatSet)
    case content(ContentRule)
    case required([String])
    case dependentRequired([(key: String, required: [String])])
    case dependentSchemas([(key: String, node: Int)])
    case propertyNames(Int)
    case properties(PropertyRules)
    case items(ItemRules)
    case contains(ContainsRule)
    case all([Int])
    case any([Int])
    case one([Int])
    case not(Int)
    case condition(Int, then: Int?, otherwise: Int?)
    case reference(Int)
    /// Leads to the node that has this anchor in the outermost resource with such an anchor. If no
    /// resource has it, the given node counts.
    case dynamicReference(Int, anchor: [UInt8])
    case unevaluatedItems(Int)
    case unevaluatedProperties(Int)
  }

  enum Bound: Sendable { case minimum, maximum, exclusiveMinimum, exclusiveMaximum }

  enum Size: String, Sendable {
    case minLength, maxLength, minItems, maxItems, minProperties, maxProperties

    var isLeast: Bool { self == .minLength || self == .minItems || self == .minProperties }
  }
}

/// Values that `enum` or `const` allows.
struct AllowedValues: Sendable {
  var canonical: Set<[UInt8]>
  /// Values as text for messages, in the order of the schema.
  var shown: [String]
  /// Allowed strings, among which a misspelled value is searched.
  var texts: [String]
}

struct PropertyRules: Sendable {
  var properties: [ExactText: Int] = [:]
  /// Keys of `properties` in the order of the schema, for hints.
  var names: [String] = []
  var patterns: [(pattern: Pattern, node: Int)] = []
  var additional: Int?
  var additionalKeyword: SourceSpan?
}

struct ItemRules: Sendable {
  var prefix: [Int] = []
  var rest: Int?
  var restKeyword: SourceSpan?
}

struct ContainsRule: Sendable {
  var node: Int
  var least: Int
  var most: Int?
  var leastKeyword: SourceSpan
  var mostKeyword: SourceSpan?
  /// True if matching items count as evaluated, as they do since 2020-12.
  var marksItems: Bool
}

struct ContentRule: Sendable {
  var isBase64: Bool
  var isJSON: Bool
}
