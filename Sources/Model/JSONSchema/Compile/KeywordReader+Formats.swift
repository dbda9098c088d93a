import ConfigModel

extension KeywordReader {
  /// The formats of OpenAPI that every string has, so that nothing is left unchecked.
  private static let unrestrictedFormats: Set<String> = ["password", "binary"]

  mutating func readFormat() {
    if compiler.formats == .always || has(.formatAssertion), let member = member("format"),
      case .string(let name) = member.value.content
    {
      readFormat(named: name, in: member)
    }
    // In later drafts `contentEncoding` and `contentMediaType` are annotations (2020-12 validation §8.1).
    guard isDraft7, compiler.formats == .always else { return }
    let encoding = self.member("contentEncoding")
    let type = self.member("contentMediaType")
    let rule = ContentRule(
      isBase64: encoding?.value.content == .string("base64"),
      isJSON: type?.value.content == .string("application/json"))
    if let member = encoding ?? type, rule.isBase64 || rule.isJSON { add(member, .content(rule)) }
  }

  private mutating func readFormat(named name: String, in member: ConfigValue.Member) {
    if let format = Format(rawValue: name) {
      let isStandard: Bool = isDraft7 ? format.isInDraft7 : format.isStandard
      return add(member, .format(format, in: isStandard ? .standard : .extended))
    }
    // A generated schema may repeat a format such as `int32` hundreds of times.
    guard !Self.unrestrictedFormats.contains(name),
      compiler.uncheckedFormats.count < SchemaCompiler.maximumUncheckedFormats,
      compiler.uncheckedFormats.insert(name).inserted
    else { return }
    let known: [String] = Format.allCases.map(\.rawValue)
    compiler.report(
      .suspicious, member.value.span, "the format '\(name)' is unknown, so it checks nothing",
      hint: Spelling.nearest(to: name, among: known).map { "did you mean '\($0)'?" }
        ?? "use a known format, or state the rule with 'pattern', 'minimum' or 'maximum'")
  }
}
