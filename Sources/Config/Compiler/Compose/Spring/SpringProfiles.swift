package import ConfigModel

/// The active profiles of a document: the values of the placeholders whose names start with `profile`.
package struct SpringProfiles {
  /// The identities of the properties that restrict a document to some profiles.
  static let conditions: [[ExactText]] = [
    ["spring", "config", "activate", "onprofile"], ["spring", "profiles"],
  ]
  private static let platform: String = "spring.config.activate.on-cloud-platform"
  /// The starts of properties that would activate or load further sources.
  private static let unfollowed: [String] = [
    "spring.config.import", "spring.profiles.include", "spring.profiles.group.", platform,
  ]
  private static let operators: String = "!&|(),"

  private let active: Set<String>
  private let listed: Set<String>

  init(of row: Composition.Row, in composition: Composition) {
    func profiles(in row: Composition.Row) -> [String] {
      row.values.filter { $0.key.hasPrefix("profile") }.map(\.value)
    }
    active = profiles(in: row).isEmpty ? ["default"] : Set(profiles(in: row))
    listed = active.union(composition.rows.flatMap(profiles))
  }

  /// Returns the profiles that the condition of a YAML document mentions.
  package static func names(in document: ConfigValue) -> [String] {
    properties(in: document).filter(isCondition).flatMap(tokens).filter {
      !operators.contains($0)
    }
  }

  /// Returns an error if a `.properties` file has several documents.
  static func separators(in text: SourceText) -> [Diagnostic] {
    guard SourceText.contains(Array("---".utf8), in: text.bytes),
      text.bytes.split(whereSeparator: "\r\n".utf8.contains).contains(where: {
        $0.elementsEqual("#---".utf8) || $0.elementsEqual("!---".utf8)
      })
    else { return [] }
    return [
      Diagnostic(
        .composeUnsupported, at: SourceSpan(file: text.file),
        "a .properties file can't have several documents ('#---')",
        hint: "move each profile to a file of its own")
    ]
  }

  /// Returns the properties that may concern profiles.
  private static func properties(in document: ConfigValue) -> [SpringProperties.Property] {
    SpringProperties.all(in: document) {
      $0 == "spring" || $0.hasPrefix("spring.config") || $0.hasPrefix("spring.profiles")
    }
  }

  private static func isCondition(_ property: SpringProperties.Property) -> Bool {
    conditions.contains(
      PropertyNames.parts(of: PropertyName.list(of: property.key) ?? property.key).map(
        PropertyName.identity))
  }

  /// Returns true if a document of a file applies.
  func activates(_ document: ConfigValue, _ found: inout [Diagnostic]) -> Bool {
    let properties: [SpringProperties.Property] = Self.properties(in: document)
    for property in properties where Self.unfollowed.contains(where: property.key.hasPrefix) {
      found.append(
        Diagnostic(
          .composeUnsupported, .warning, at: property.keySpan,
          "'\(property.key)' activates no profile, file or document here",
          hint: "list the files under 'compose', with {profile2} for a second profile"))
    }
    guard !properties.contains(where: { $0.key == Self.platform }) else { return false }
    let conditions: [SpringProperties.Property] = properties.filter {
      Self.isCondition($0) && !$0.value.isNull
    }
    return conditions.isEmpty || conditions.contains { holds($0, &found) }
  }

  private func holds(_ condition: SpringProperties.Property, _ found: inout [Diagnostic]) -> Bool {
    var tokens: ArraySlice<String> = Self.tokens(of: condition)[...]
    for name in tokens.prefix(CompilerLimits.depth)
    where !Self.operators.contains(name) && !listed.contains(name) && name != "default" {
      found.append(
        Diagnostic(
          .configUnused, .warning, at: condition.value.span,
          "the profile '\(name)' is not listed under 'for'",
          hint: Spelling.nearest(to: name, among: listed.sorted()).map { "did you mean '\($0)'?" }
            ?? "add it in \(Settings.fileName)"))
    }
    if tokens.count <= CompilerLimits.nesting, let result: Bool = alternatives(&tokens),
      tokens.isEmpty
    {
      return result
    }
    found.append(
      Diagnostic(
        .configInvalid, at: condition.value.span, "the profile expression is malformed",
        hint: "for example: 'production & !eu'"))
    return false
  }

  private static func tokens(of condition: SpringProperties.Property) -> [String] {
    condition.value.asList.compactMap(\.scalarText).joined(separator: ",").map {
      operators.contains($0) ? " \($0) " : "\($0)"
    }
    .joined().split(whereSeparator: \.isWhitespace).map(String.init)
  }

  private func alternatives(_ tokens: inout ArraySlice<String>) -> Bool? {
    guard var result: Bool = operand(&tokens) else { return nil }
    while tokens.first == "&" {
      tokens.removeFirst()
      guard let next: Bool = operand(&tokens) else { return nil }
      result = result && next
    }
    guard tokens.first == "|" || tokens.first == "," else { return result }
    tokens.removeFirst()
    return alternatives(&tokens).map { $0 || result }
  }

  private func operand(_ tokens: inout ArraySlice<String>) -> Bool? {
    switch tokens.popFirst() {
    case "!": return operand(&tokens).map(!)
    case "(":
      let inner: Bool? = alternatives(&tokens)
      return tokens.popFirst() == ")" ? inner : nil
    case let name? where !Self.operators.contains(name): return active.contains(name)
    default: return nil
    }
  }
}
