import ConfigModel

/// Replaces each `{"$ref": NAME}` with the rule of that name in `$evaluators`.
///
/// A file's own evaluator comes first. Otherwise the one in the nearest other file is used.
///
/// - Complexity: O(*n*) in the size of the result, which `bytesLeft` limits.
struct EvaluatorExpansion {
  /// The expansion has exceeded `bytesLeft` or `FlagLimits.depth`.
  enum Overflow: Error { case bytes, depth }

  /// An evaluator, or the use of one, by its name and the index of its file.
  private struct Name: Hashable {
    var text: ExactText
    var file: Int
  }

  private enum Lookup {
    case found(ConfigValue, file: Int)
    case missing, ambiguous
  }

  /// The problems since the caller last cleared them. Their `$ref`s remain in the result.
  var problems: [FlagProblem] = []
  /// The approximate size of the JSON that may still be produced.
  var bytesLeft: Int = 0
  private let files: [FlagFile]
  private var definitions: [ExactText: [(file: Int, rule: ConfigValue)]] = [:]
  private var lookups: [Name: Lookup] = [:]
  /// The evaluators that are being expanded, outermost first.
  private var trail: [Name] = []
  /// The evaluators that expanded without an error, so that a repeated one costs no time.
  private var expanded: [Name: (rule: ConfigValue, bytes: Int, levels: Int)] = [:]
  /// The number of `$ref`s that could not be expanded.
  private var failures: Int = 0
  /// The greatest depth that the current evaluator has reached.
  private var deepest: Int = 0

  init(_ files: [FlagFile]) {
    self.files = files
    for (index, file) in files.enumerated() {
      for member in file.evaluators {
        definitions[ExactText(member.key), default: []].append((index, member.value))
        lookups[Name(text: ExactText(member.key), file: index)] = .found(member.value, file: index)
      }
    }
  }

  /// - Parameter file: the index of the file that holds the value.
  mutating func expand(_ value: ConfigValue, in file: Int, depth: Int = 0) throws -> ConfigValue {
    try spend(bytes: 1 + (value.scalarText?.utf8.count ?? 0), depth: depth)
    let members: [ConfigValue.Member] = value.presentMembers
    guard members.count == 1, members[0].key == "$ref",
      case .string(let text) = members[0].value.content
    else {
      if case .map(let all) = value.content {
        bytesLeft -= all.reduce(0) { $0 + $1.key.utf8.count + 3 }
      }
      return try value.mappingChildren { try expand($1, in: file, depth: depth + 1) }
    }
    bytesLeft -= text.utf8.count
    let use: Name = Name(text: ExactText(text), file: file)
    guard let (rule, home) = evaluator(for: use, at: members[0].value.span) else {
      failures += 1
      return value
    }
    checkDistance(from: use, to: home, at: members[0].value.span)
    return try expand(evaluator: Name(text: use.text, file: home), rule, depth: depth + 1)
  }

  private mutating func expand(evaluator name: Name, _ rule: ConfigValue, depth: Int) throws
    -> ConfigValue
  {
    if let known = expanded[name] {
      try spend(bytes: known.bytes, depth: depth + known.levels)
      return known.rule
    }
    let before: (bytes: Int, failures: Int, deepest: Int) = (bytesLeft, failures, deepest)
    deepest = depth
    trail.append(name)
    defer { trail.removeLast() }
    let result: ConfigValue = try expand(rule, in: name.file, depth: depth)
    if failures == before.failures {
      expanded[name] = (result, before.bytes - bytesLeft, deepest - depth)
    }
    deepest = max(deepest, before.deepest)
    return result
  }

  private mutating func spend(bytes: Int, depth: Int) throws {
    bytesLeft -= bytes
    deepest = max(deepest, depth)
    guard bytesLeft >= 0 else { throw Overflow.bytes }
    guard depth <= FlagLimits.depth else { throw Overflow.depth }
  }

  /// Reports the first evaluator that is neither in the directory of its user nor below it.
  private mutating func checkDistance(from use: Name, to home: Int, at span: SourceSpan) {
    let directory: ArraySlice<String> = files[use.file].segments.dropLast()
    guard !files[home].segments.starts(with: directory, by: { ExactText($0) == ExactText($1) }),
      !problems.contains(where: { $0.kind == .distant })
    else { return }
    let key: String = files[home].segments.joined(separator: "/")
    problems.append(
      FlagProblem(
        kind: .distant,
        message:
          "works only if the flag server's prefix includes '\(key)', which defines '\(use.text)'",
        span: span, hint: "define the evaluator in this file or directory"))
  }

  /// Returns an evaluator and the index of its file; nil if it is unusable, which is reported.
  private mutating func evaluator(for use: Name, at span: SourceSpan) -> (ConfigValue, Int)? {
    let lookup: Lookup = lookups[use] ?? nearest(to: use)
    lookups[use] = lookup
    switch lookup {
    case .missing:
      let names: [ConfigValue.Member] = files[use.file].evaluators
      report("refers to the evaluator '\(use.text)', which is not defined", at: span) {
        Spelling.nearest(to: use.text.description, among: names.map(\.key))
          .map { "did you mean '\($0)'?" } ?? "define it under '$evaluators'"
      }
    case .ambiguous:
      report(
        "refers to the evaluator '\(use.text)', which other files define differently", at: span
      ) { "define it in this file" }
    case .found(let rule, let home):
      if let start: Int = trail.firstIndex(of: Name(text: use.text, file: home)) {
        let chain: String = (trail[start...] + [use]).map(\.text.description)
          .joined(separator: " → ")
        report("has a cycle of evaluators: \(chain)", at: span) { "remove one of the references" }
      } else if case .map(let members) = rule.content, members.isEmpty {
        report("refers to the evaluator '\(use.text)', which is empty", at: span) {
          "give the evaluator a rule"
        }
      } else {
        return (rule, home)
      }
    }
    return nil
  }

  private func nearest(to use: Name) -> Lookup {
    let own: [String] = files[use.file].segments
    let candidates: [(file: Int, rule: ConfigValue)] = definitions[use.text] ?? []
    let shared: [Int] = candidates.map { candidate in
      zip(own, files[candidate.file].segments).prefix { ExactText($0) == ExactText($1) }.count
    }
    let most: Int = shared.max() ?? 0
    let nearest: [(file: Int, rule: ConfigValue)] = zip(candidates, shared)
      .filter { $1 == most }.map(\.0)
    guard let first = nearest.first else { return .missing }
    let distinct: Set<[UInt8]> = Set(nearest.map { $0.rule.canonicalJSON(nulls: .dropped) })
    return distinct.count == 1 ? .found(first.rule, file: first.file) : .ambiguous
  }

  private mutating func report(_ message: String, at span: SourceSpan, hint: () -> String) {
    guard problems.count < FlagLimits.problemsPerFlag else { return }
    problems.append(FlagProblem(kind: .unevaluable, message: message, span: span, hint: hint()))
  }
}
