import ConfigModel

/// The settings of a rule under `files` that say how a file is read.
extension SettingsReader {
  static let readingKeys: Set<String> = [
    "syntax", "documents", "lists", "dialect", "duplicates", "names",
  ]

  /// Returns the case that a setting names. If there is none, reports that and returns nil.
  private mutating func choice<Choice: RawRepresentable<String> & CaseIterable>(
    _ text: String, of member: ConfigValue.Member
  ) -> Choice? {
    if let choice = Choice(rawValue: text) { return choice }
    let known: String = Choice.allCases.map(\.rawValue).joined(separator: ", ")
    invalid(member.value.span, "\(member.key) must be one of \(known)")
    return nil
  }

  mutating func read(_ member: ConfigValue.Member, into reading: inout FileReading) {
    guard case .string(let text) = member.value.content, !text.isEmpty else {
      return invalid(member.value.span, "\(member.key) must be a string")
    }
    switch member.key {
    case "syntax": reading.syntax = choice(text, of: member)
    case "dialect": reading.lines.dialect = choice(text, of: member)
    case "duplicates": reading.lines.duplicates = choice(text, of: member) ?? .error
    case "names": reading.lines.names = choice(text, of: member) ?? .nested
    case "documents":
      let names = text.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
      guard !names.contains("") else {
        return invalid(
          member.value.span, "documents must be 'index', or a field path such as 'metadata.name'")
      }
      reading.documents = text == "index" ? .numbered : .named(names)
    default:
      guard text == "indexed" else {
        return invalid(
          member.value.span,
          "lists must be 'indexed'; omit it to publish each list as a single value")
      }
      reading.lists = .indexed
    }
  }

  /// Warns of settings of a rule that have no effect, because the rule takes its encoding from
  /// `encode` at the top of configsync.yaml.
  ///
  /// It is no error: released versions accept such files, and the store may hold one.
  mutating func warnOfDefault(
    _ reading: FileReading, _ schema: NamedSchema?, at span: SourceSpan
  ) {
    let isRaw = settings.encoding == .raw
    guard
      isRaw && (schema != nil || reading != FileReading())
        || settings.encoding == .document && reading.lists == .indexed
    else { return }
    warnOfUnused(
      span,
      isRaw
        ? "the top-level 'encode' setting makes these files raw, so they are neither parsed "
          + "nor validated"
        : "the top-level 'encode' setting makes these files documents, so their list items "
          + "have no keys",
      hint: "add 'encode: leaf' to the rule")
  }

  /// Returns the `trim` setting of a rule.
  mutating func trims(_ rule: ConfigValue, encoding: Settings.Encoding?) -> Bool {
    guard let trim: ConfigValue = rule["trim"], trim.content == .boolean(true) else { return false }
    if encoding ?? settings.encoding != .raw { invalid(trim.span, "trim requires 'encode: raw'") }
    return true
  }

  /// Returns the `extension` setting of a rule.
  mutating func fileExtension(in rule: ConfigValue) -> FileReading.FileExtension? {
    guard let member: ConfigValue.Member = rule.members.first(where: { $0.key == "extension" })
    else { return nil }

    return choice(member.value.scalarText ?? "", of: member)
  }

  /// Reports settings of a rule that contradict each other.
  mutating func check(
    _ reading: FileReading, _ encoding: Settings.Encoding?, at span: SourceSpan
  ) {
    guard reading != FileReading() else { return }
    if encoding == .raw {
      invalid(
        span, "a raw file is not parsed, so 'syntax', 'documents' and 'lists' don't apply",
        hint: "encode it as leaf or document")
    }
    if reading.documents != .one, let syntax = reading.syntax, syntax != .yaml {
      invalid(span, "only YAML files can have multiple documents")
    }
    if reading.lines.dialect != nil, reading.syntax != .ini {
      invalid(span, "dialect requires 'syntax: ini'")
    }
    if reading.lines.names == .flat, reading.syntax != .properties {
      invalid(span, "names requires 'syntax: properties'")
    }
    if reading.lines.duplicates != .error, reading.syntax?.hasOnlyTexts != true {
      invalid(span, "duplicates requires the syntax properties, env or ini")
    }
    if reading.lists == .indexed, encoding == .document {
      invalid(span, "a file that is encoded as a document has no separate keys for list items")
    }
  }
}
