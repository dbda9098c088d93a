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
    invalid(member.value.span, "\(member.key) is one of \(known)")
    return nil
  }

  mutating func read(_ member: ConfigValue.Member, into reading: inout FileReading) {
    guard case .string(let text) = member.value.content, !text.isEmpty else {
      return invalid(member.value.span, "\(member.key) is a text")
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
          member.value.span, "documents is 'index', or a path of keys as 'metadata.name'")
      }
      reading.documents = text == "index" ? .numbered : .named(names)
    default:
      guard text == "indexed" else {
        return invalid(
          member.value.span, "lists is 'indexed', or left out: then a list is one value")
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
        ? "the files are raw by 'encode' at the top, so that no schema checks them and nothing reads them"
        : "the files are documents by 'encode' at the top, so that their lists have no keys",
      hint: "add 'encode: leaf' to the rule")
  }

  /// Reports settings of a rule that contradict each other.
  mutating func check(
    _ reading: FileReading, _ encoding: Settings.Encoding?, at span: SourceSpan
  ) {
    guard reading != FileReading() else { return }
    if encoding == .raw {
      invalid(
        span, "a file that is raw is not read, so that it has no syntax, documents or lists",
        hint: "encode it as leaf or document")
    }
    if reading.documents != .one, let syntax = reading.syntax, syntax != .yaml {
      invalid(span, "only a YAML file has several documents")
    }
    if reading.lines.dialect != nil, reading.syntax != .ini {
      invalid(span, "dialect needs 'syntax: ini'")
    }
    if reading.lines.names == .flat, reading.syntax != .properties {
      invalid(span, "names needs 'syntax: properties'")
    }
    if reading.lines.duplicates != .error, reading.syntax?.hasOnlyTexts != true {
      invalid(span, "duplicates needs the syntax properties, env or ini")
    }
    if reading.lists == .indexed, encoding == .document {
      invalid(span, "a file that is one document has no keys for the elements of its lists")
    }
  }
}
