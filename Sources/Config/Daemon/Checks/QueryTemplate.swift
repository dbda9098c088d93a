/// A PromQL query with the placeholders `{{folder}}`, `{{canary}}` and `{{baseline}}` in its strings.
///
/// Instances choose their own names, so no name may end a string or act as a pattern.
struct QueryTemplate: Sendable {
  /// A mistake in a query.
  struct Problem: Error {
    var message: String
    var hint: String?
  }

  enum Placeholder: String { case folder, canary, baseline }

  private enum Part {
    case text(Substring)
    case placeholder(Placeholder, Literal)
    /// The end of a selector with `{{baseline}}`, where an `offset` can follow.
    case offset
  }

  /// The instances to compare with. If all are canaries, it is they themselves, before the rollout.
  struct Baseline {
    var names: [String]
    var secondsAgo: Int64?
  }

  /// A string in the query.
  private struct Literal {
    var quote: Character
    /// The last character before the string, which is `~` for a regular expression matcher.
    var lead: Character?
  }

  /// The most instances in a placeholder. Further ones are left out.
  static let instanceLimit: Int = 200
  /// The same for the baseline. VictoriaMetrics allows a query 16 KiB.
  private static let baselineLimit: Int = 50
  private static let byteLimit: Int = 4_096

  private var parts: [Part] = []
  /// The parts of each selector with labels, other than those of the baseline.
  private var selectors: [[Part]] = []
  /// False if `{{baseline}}` is not in a selector, or if that has its own `offset` or `@`.
  private(set) var canShiftBaseline: Bool = true

  init(_ query: String) throws(Problem) {
    guard query.utf8.count <= QueryTemplate.byteLimit else {
      throw Problem(
        message: "query has more than \(QueryTemplate.byteLimit) bytes",
        hint: "move a part of it into a recording rule")
    }
    var rest: Substring = query[...]
    var literal: Literal?
    var lead: Character?
    var isInBaseline: Bool = false
    var selectorStart: Int?
    while let next: Character = rest.first {
      if let match = rest.prefixMatch(of: /\{\{ *([A-Za-z_.][A-Za-z0-9_.-]*) *\}\}/) {
        parts.append(try QueryTemplate.placeholder(String(match.output.1), in: literal))
        rest = rest[match.range.upperBound...]
        isInBaseline = isInBaseline || match.output.1 == Placeholder.baseline.rawValue
        continue
      }
      if literal == nil, isInBaseline, let end = rest.prefixMatch(of: /\}(?:\s*\[[^\]:]*\])?/) {
        parts += [.text(end.output), .offset]
        rest = rest[end.range.upperBound...]
        isInBaseline = false
        if rest.prefixMatch(of: /\s*(?:offset|@)/) != nil { canShiftBaseline = false }
        continue
      }
      if literal == nil, let opening = rest.prefixMatch(of: /(?:[A-Za-z_:][A-Za-z0-9_:]*)?\{(?!\{)/)
      {
        selectorStart = parts.count
        parts.append(.text(opening.output))
        rest = rest[opening.range.upperBound...]
        continue
      }
      if literal == nil, next == "}", let start: Int = selectorStart.take() {
        selectors.append(parts[start...] + [.text("}")])
      }
      var length: Int = 1
      if let open: Literal = literal {
        if next == "\\", open.quote != "`" { length = 2 }
        if next == open.quote { literal = nil }
      } else if next == "#" {
        length = rest.prefix { !$0.isNewline }.count
      } else if !next.isWhitespace {
        if "\"'`".contains(next) { literal = Literal(quote: next, lead: lead) }
        lead = next
      }
      parts.append(.text(rest.prefix(length)))
      rest = rest.dropFirst(length)
    }
    if isInBaseline { canShiftBaseline = false }
    guard literal == nil else { throw Problem(message: "query has an unterminated string") }
  }

  func uses(_ wanted: Placeholder) -> Bool {
    parts.contains { if case .placeholder(wanted, _) = $0 { true } else { false } }
  }

  /// Returns a query for the age of the latest sample in seconds, by the server's clock; nil without a selector.
  /// Only the canaries' selectors count if there are any, since other series say nothing about them.
  func ageQuery(folder: String, canaries: [String]) -> String? {
    let ages: [String] = selectors.compactMap { parts in
      var selector: QueryTemplate = self
      selector.parts = parts
      guard selector.uses(.canary) == uses(.canary) else { return nil }
      return
        "max(timestamp(\(selector.expanded(folder: folder, canaries: canaries, baseline: Baseline(names: [])))))"
    }
    return ages.isEmpty ? nil : "time() - (\(ages.joined(separator: " or ")))"
  }

  /// Returns the query for a prefix and its instances.
  func expanded(folder: String, canaries: [String], baseline: Baseline) -> String {
    parts.map { (part: Part) -> String in
      switch part {
      case .offset: return baseline.secondsAgo.map { " offset \($0)s" } ?? ""
      case .text(let text): return String(text)
      case .placeholder(let placeholder, let literal):
        let content: String =
          switch placeholder {
          case .folder: literal.lead == "~" ? QueryTemplate.pattern(matching: folder) : folder
          case .canary: QueryTemplate.pattern(matchingAnyOf: canaries)
          case .baseline:
            QueryTemplate.pattern(matchingAnyOf: Array(baseline.names.prefix(Self.baselineLimit)))
          }
        return QueryTemplate.escaped(content, between: literal.quote)
      }
    }.joined()
  }

  private static func placeholder(_ name: String, in literal: Literal?) throws(Problem) -> Part {
    guard let placeholder: Placeholder = Placeholder(rawValue: name) else {
      throw Problem(
        message: "unknown placeholder '{{\(name)}}'",
        hint: "valid placeholders: {{baseline}}, {{canary}}, {{folder}}")
    }
    guard let literal, literal.quote != "`" else {
      throw Problem(
        message: "{{\(name)}} must be inside single or double quotes",
        hint: "for example pod=~\"{{canary}}\"")
    }
    // An exact match would select no series, which `or vector(0)` turns into health.
    guard placeholder == .folder || literal.lead != "=" else {
      throw Problem(
        message: "{{\(name)}} is a regular expression", hint: "match it with =~ instead of =")
    }
    return .placeholder(placeholder, literal)
  }

  /// The group keeps the alternatives together in a pattern such as `{{canary}}:9090`.
  private static func pattern(matchingAnyOf names: [String]) -> String {
    "(?:" + names.prefix(instanceLimit).map { pattern(matching: $0) }.joined(separator: "|") + ")"
  }

  private static func pattern(matching text: String) -> String {
    text.unicodeScalars.map { #"\.+*?()|[]{}^$"#.unicodeScalars.contains($0) ? "\\\($0)" : "\($0)" }
      .joined()
  }

  private static func escaped(_ text: String, between quote: Character) -> String {
    text.unicodeScalars.map { (scalar: Unicode.Scalar) -> String in
      if scalar == "\\" || Character(scalar) == quote { return "\\\(scalar)" }
      guard scalar.value < 0x20 else { return String(scalar) }
      return (scalar.value < 0x10 ? "\\x0" : "\\x") + String(scalar.value, radix: 16)
    }.joined()
  }
}
