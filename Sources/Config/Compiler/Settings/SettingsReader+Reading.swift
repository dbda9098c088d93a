import ConfigModel

/// The settings `syntax`, `documents` and `lists` of a rule under `files`.
extension SettingsReader {
  mutating func read(_ member: ConfigValue.Member, into reading: inout FileReading) {
    guard case .string(let text) = member.value.content, !text.isEmpty else {
      return invalid(member.value.span, "\(member.key) is a text")
    }
    switch member.key {
    case "syntax":
      reading.syntax = FileParser.Format(rawValue: text)
      if reading.syntax == nil {
        let known = FileParser.Format.allCases.map(\.rawValue).joined(separator: ", ")
        invalid(member.value.span, "syntax is one of \(known)")
      }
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
    if reading.lists == .indexed, encoding == .document {
      invalid(span, "a file that is one document has no keys for the elements of its lists")
    }
  }
}
