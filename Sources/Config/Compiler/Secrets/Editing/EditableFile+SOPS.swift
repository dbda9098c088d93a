package import ConfigModel

extension EditableFile {
  /// Returns a file of SOPS with sealed values in the place of its own, and without its fields.
  ///
  /// Encrypted comments are dropped, since they may hold secrets. An empty line separates neighbouring secrets,
  /// so that Git merges their changes.
  package func convertedFromSOPS(
    _ sealed: [(leaf: Leaf, value: SealedValue)]
  ) throws(Problem) -> (file: EditableFile, droppedComments: Int) {
    let edits: [Edit] = sealed.map { ($0.range, written($1)) } + fieldsInJSON.map { ($0, "") }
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
          lines.append(Array(lineBreak.utf8).dropLast())
        }
        lines.append(line)
      }
    }
    while lines.last?.allSatisfy({ $0 <= 0x20 }) == true { lines.removeLast() }
    return (
      try verified(lines.flatMap { $0 + [0x0a] }, has: sealed.map { ($0.path, $1) }), comments
    )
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
