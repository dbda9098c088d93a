import ConfigModel
import JSONSchema

/// The check that a SOPS file has no plaintext value which its own rule would encrypt.
///
/// A rule selects a key by its name or by its comments, and with it all values below that key.
struct SOPSRuleCheck {
  /// The rules by their names in the metadata. A file has at most one.
  enum Rule: String, CaseIterable {
    case unencryptedSuffix = "unencrypted_suffix"
    case encryptedSuffix = "encrypted_suffix"
    case unencryptedRegex = "unencrypted_regex"
    case encryptedRegex = "encrypted_regex"
    case unencryptedCommentRegex = "unencrypted_comment_regex"
    case encryptedCommentRegex = "encrypted_comment_regex"

    /// True if the selected values are the encrypted ones.
    var encryptsSelected: Bool { rawValue.hasPrefix("encrypted") }
    var isSuffix: Bool { rawValue.hasSuffix("suffix") }
    var readsComments: Bool { rawValue.contains("comment") }
  }

  /// Steps that the expression may take in one file, and further steps for each of its bytes. If they run out,
  /// the rest of the file is not checked, with a warning.
  private static let steps: Int = 1_000_000
  private static let stepsPerByte: Int = 200

  private let rule: Rule
  private let argument: String
  private let pattern: GoPattern?
  private let format: FileParser.Format
  private let comments: SOPSComments
  private var stepsLeft: Int
  private var isUndecided: Bool = false
  private var errors: [Diagnostic] = []

  /// - Parameter documents: the documents as written, without the metadata.
  static func diagnostics(
    of documents: [ConfigValue], in text: SourceText, _ format: FileParser.Format,
    by metadata: SOPSMetadata
  ) -> [Diagnostic] {
    let (rule, argument): (Rule, String) = metadata.rule
    var check: SOPSRuleCheck = SOPSRuleCheck(
      rule: rule, argument: argument, pattern: rule.isSuffix ? nil : GoPattern(argument),
      format: format, comments: SOPSComments(text, format),
      stepsLeft: steps + stepsPerByte * text.bytes.count)
    for document in documents { check.visit(document, at: [], isSelected: false) }
    guard check.isUndecided else { return check.errors }
    let warning: Diagnostic = Diagnostic(
      .secretPlaintext, .warning, at: SourceSpan(file: text.file),
      "\(rule.rawValue) can't be evaluated, so plaintext values are not checked against it",
      hint: "use a simpler expression")
    return check.errors + [warning]
  }

  private mutating func visit(_ value: ConfigValue, at path: [String], isSelected: Bool) {
    guard !isUndecided, SecretMark.of(value, in: format) == nil else { return }
    switch value.content {
    case .map(let members):
      for (index, member) in members.enumerated() {
        let selects: Bool = isSelected || selects(members, index, isTopLevel: path.isEmpty)
        visit(member.value, at: path + [member.key], isSelected: selects)
      }
    case .sequence(let items):
      for (index, item) in items.enumerated() {
        let selects: Bool = isSelected || rule.readsComments && matches(comments.of(item: item))
        visit(item, at: path + [String(index)], isSelected: selects)
      }
    // SOPS encrypts neither nulls nor empty strings.
    case .null, .secret, .string(""): break
    case .string(let text) where text.hasPrefix(SOPSCiphertext.mark): break
    case .string, .number, .boolean:
      guard isSelected == rule.encryptsSelected, errors.count < CompilerLimits.diagnosticsPerFile
      else { return }
      errors.append(
        Diagnostic(
          .secretPlaintext, at: value.span,
          "'\(path.joined(separator: "/"))' is plaintext, but the SOPS file's \(rule.rawValue) "
            + "rule requires it to be encrypted",
          hint: "restore the file and add the value with 'sops edit'. Rotate it if it was pushed"))
    }
  }

  private mutating func selects(_ members: [ConfigValue.Member], _ index: Int, isTopLevel: Bool)
    -> Bool
  {
    if rule.readsComments { return matches(comments.of(members, index)) }
    let member: ConfigValue.Member = members[index]
    let isInDefaultSection: Bool = format == .ini && isTopLevel && !member.value.isMap
    return matches(isInDefaultSection ? ["DEFAULT", member.key] : [member.key])
  }

  private mutating func matches(_ texts: [String]) -> Bool {
    guard !rule.isSuffix else {
      return texts.contains { $0.utf8.reversed().starts(with: argument.utf8.reversed()) }
    }
    for text in texts {
      guard let isFound = pattern?.isFound(in: text, steps: &stepsLeft) else {
        isUndecided = true
        return false
      }
      if isFound { return true }
    }
    return false
  }
}

/// The comments that SOPS attributes to the keys and list items of a file, without their `#`.
private struct SOPSComments {
  private let text: SourceText
  private let format: FileParser.Format

  init(_ text: SourceText, _ format: FileParser.Format) {
    self.text = text
    self.format = format
  }

  func of(_ members: [ConfigValue.Member], _ index: Int) -> [String] {
    let member: ConfigValue.Member = members[index]
    switch format {
    case .yaml:
      return above(member.keySpan.start) + inline(after: member.keySpan.end, member.value)
    case .env: return above(member.keySpan.start)
    case .ini:
      // SOPS keeps a key's comment after that key, where it selects the next one. The section's comment
      // selects the first key.
      guard !member.value.isMap else { return [] }
      guard index == 0 else { return above(members[index - 1].keySpan.start) }
      let header: Int? = (1..<member.keySpan.start.line).reversed().first {
        line($0).content.first == UInt8(ascii: "[")
      }
      return header.map { above(SourcePosition(line: $0, column: 1)) } ?? []
    case .json, .jsonc, .toml, .properties: return []
    }
  }

  func of(item: ConfigValue) -> [String] {
    guard format == .yaml else { return [] }
    let isScalar: Bool =
      switch item.content {
      case .map, .sequence: false
      default: true
      }
    return above(item.span.start) + (isScalar ? inline(after: item.span.start, item) : [])
  }

  private func line(_ number: Int) -> (indent: Int, content: ArraySlice<UInt8>) {
    let line: Line = Line.rest(of: text, from: text.offset(SourcePosition(line: number, column: 1)))
    let content: Range<Int> = line.trimmed(in: text)
    return (content.lowerBound - line.range.lowerBound, text.bytes[content])
  }

  /// Returns the comment lines directly above an entry that begins its line. Those with a deeper indent end
  /// the previous entry.
  private func above(_ start: SourcePosition) -> [String] {
    let lineStart: Int = text.offset(SourcePosition(line: start.line, column: 1))
    let lead: ArraySlice<UInt8> = text.bytes[lineStart..<text.offset(start)]
    guard lead.reversed().allSatisfy(" \t-".utf8.contains) else { return [] }
    let indent: Int = lead.prefix { $0 != UInt8(ascii: "-") }.count
    var found: [String] = []
    for number in (1..<start.line).reversed() {
      let (depth, bytes): (Int, ArraySlice<UInt8>) = line(number)
      let content: String = String(decoding: bytes, as: UTF8.self)
      if content.isEmpty || SOPSReader.isComment(content.trimmingPrefix("- ")) { continue }
      if format == .ini, content.hasPrefix("#") || content.hasPrefix(";") {
        found.append(String(content.drop { "#; ".contains($0) }))
      } else if content.hasPrefix("#") {
        if depth <= indent { found.append(String(content.dropFirst())) }
      } else {
        break
      }
    }
    return found
  }

  /// Returns the comment at the end of an entry's first line.
  private func inline(after start: SourcePosition, _ value: ConfigValue) -> [String] {
    let from: Int = text.offset(value.span.end.line == start.line ? value.span.end : start)
    let rest: ArraySlice<UInt8> = text.bytes[from...].drop { " \t:|>+-123456789".utf8.contains($0) }
    guard rest.first == UInt8(ascii: "#") else { return [] }
    return [String(decoding: rest.dropFirst().prefix { $0 != 0x0a && $0 != 0x0d }, as: UTF8.self)]
  }
}
