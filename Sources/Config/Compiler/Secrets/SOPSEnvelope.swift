import ConfigModel

/// The JSON object in which SOPS stores a file that it encrypts as a whole: `{"data": "ENC[…]", "sops": {…}}`.
struct SOPSEnvelope {
  private let document: ConfigValue
  private let text: SourceText

  /// - Returns: nil if the bytes are anything else.
  init?(_ bytes: [UInt8], file: String) {
    var problems: [Diagnostic] = []
    guard
      bytes.trimmingPrefix([0xef, 0xbb, 0xbf]).first(where: { $0 > 0x20 }) == UInt8(ascii: "{"),
      let (document, text) = FileParser.parse(bytes, of: file, .json, &problems),
      !problems.hasErrors, case .map(let members) = document.content, members.count == 2,
      case .string? = document["data"]?.content, SOPSMetadata(of: document, .json) != nil
    else { return nil }
    self.document = document
    self.text = text
  }

  /// Returns the file as one secret. SOPS leaves an empty file as it is.
  func content(_ diagnostics: inout [Diagnostic]) throws(SOPSMetadata.Problem) -> ParsedFile.Content
  {
    let read: [ConfigValue]? = try SOPSReader.read(
      [document], in: text, .json, as: .wholeFile, &diagnostics)
    guard let data = read?.first?["data"] else { return .nothing }
    if data.content == .string("") { return .raw([]) }
    guard data.hasSecret else {
      throw SOPSMetadata.Problem(
        message: "SOPS has left the content of the file in plaintext",
        hint: "encrypt it without a suffix or regex rule. Rotate it if it was pushed")
    }
    return .value(data)
  }
}

extension PublishedFile {
  /// Returns the file as it is published. The keys inside a file that is encrypted as a whole are unknown
  /// to the compiler, so such a file is always raw.
  func adjusted(to parsed: ParsedFile) -> PublishedFile {
    guard parsed.isEncryptedAsWhole else { return self }
    var file: PublishedFile = self
    file.encoding = .raw
    file.reading = FileReading()
    return file
  }
}

extension ConfigValue {
  /// Returns the value with each `<<` member replaced by the members of the maps that it names.
  var withMergeKeysApplied: ConfigValue {
    let value: ConfigValue = mappingChildren { $1.withMergeKeysApplied }
    guard case .map(let members) = value.content, let merged = value["<<"] else { return value }
    let maps: [ConfigValue] =
      if case .sequence(let items) = merged.content { items } else { [merged] }
    guard maps.allSatisfy(\.isMap) else { return value }
    var result: [Member] = members.filter { $0.key != "<<" }
    var names: Set<ExactText> = Set(result.map { ExactText($0.key) })
    for case .map(let additions) in maps.map(\.content) {
      result += additions.filter { names.insert(ExactText($0.key)).inserted }
    }
    return ConfigValue(.map(result), at: span)
  }
}
