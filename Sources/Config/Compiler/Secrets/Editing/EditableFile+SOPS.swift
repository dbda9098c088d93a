package import ConfigModel

extension EditableFile {
  /// Returns a file of SOPS with sealed values in the place of its own, and without its fields.
  ///
  /// Encrypted comments are dropped, since they may hold secrets. An empty line separates neighbouring secrets,
  /// so that Git merges their changes. Encrypted values that a merge key's map overrides become null.
  ///
  /// - Parameter schema: the plaintext of `encryptedSchema`.
  package func convertedFromSOPS(
    _ sealed: [(leaf: Leaf, value: SealedValue)], schema: Plaintext? = nil
  ) throws(Problem) -> (file: EditableFile, droppedComments: Int) {
    var edits: [Edit] = sealed.map { ($0.range, written($1)) } + fieldsInJSON.map { ($0, "") }
    if let schema, let encryptedSchema {
      let name: String = String(decoding: schema.exposed, as: UTF8.self)
      edits.append((encryptedSchema.range, format.hasOnlyTexts ? name : Self.quoted(name)))
    }
    let emptyLine: ArraySlice<UInt8> = Array(lineBreak.utf8).dropLast()
    var lines: [ArraySlice<UInt8>] = []
    var (comments, isInFields) = (0, false)
    for line in Self.applying(edits, to: text.bytes).split(
      separator: 0x0a, omittingEmptySubsequences: false)
    {
      let content = String(decoding: line.prefix { $0 != 0x0d }, as: UTF8.self)
      isInFields = isField(content, afterField: isInFields)
      if SOPSReader.isComment(content.drop { " \t#;-".contains($0) }) {
        comments += 1
      } else if !isInFields {
        if SecretReader.hasCiphertext(line), SecretReader.hasCiphertext(lines.last ?? []) {
          lines.append(emptyLine)
        }
        lines.append(withoutCiphertext(line, comments: &comments))
      }
    }
    while lines.last?.allSatisfy({ $0 <= 0x20 }) == true { lines.removeLast() }
    return (
      try verified(lines.flatMap { $0 + [0x0a] }, has: sealed.map { ($0.path, $1) }), comments
    )
  }

  /// Removes an inline encrypted comment from a line of YAML, and replaces any other ciphertext with null.
  private func withoutCiphertext(_ line: ArraySlice<UInt8>, comments: inout Int) -> ArraySlice<
    UInt8
  > {
    guard format == .yaml, SourceText.contains(Array(SOPSCiphertext.mark.utf8), in: Array(line))
    else { return line }
    let cleaned: String = String(decoding: line, as: UTF8.self)
      .replacing(/\s+#ENC\[AES256_GCM,[^\]]*type:comment\]/) { _ in
        comments += 1
        return ""
      }
      .replacing(/ENC\[AES256_GCM,data:[^\]]*\]/, with: "null")
    return ArraySlice(cleaned.utf8)
  }

  /// Returns true if a line belongs to the fields of SOPS.
  private func isField(_ line: String, afterField: Bool) -> Bool {
    switch format {
    case .yaml: line.hasPrefix("sops:") || afterField && (line.isEmpty || line.hasPrefix(" "))
    case .ini: line.hasPrefix("[sops]") || afterField && !line.hasPrefix("[")
    case .env: SOPSMetadata.owns(line, in: format)
    case .json, .jsonc, .toml, .properties: false
    }
  }

  /// The range of the member `sops` with one comma; none in other formats than JSON.
  private var fieldsInJSON: [Range<Int>] {
    var ignored: [Diagnostic] = []
    guard format == .json || format == .jsonc,
      case .map(let members)? = FileParser.parse(text.bytes, of: path, format, &ignored)?.value
        .content,
      let index = members.firstIndex(where: { $0.key == "sops" }), members.count > 1
    else { return [] }
    let (start, end) =
      index == 0
      ? (members[0].keySpan.start, members[1].keySpan.start)
      : (members[index - 1].value.span.end, members[index].value.span.end)
    return [text.offset(start)..<text.offset(end)]
  }
}
