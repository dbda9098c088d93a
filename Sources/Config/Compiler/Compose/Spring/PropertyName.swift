import ConfigModel

/// Spring's relaxed names, by which `max-size`, `maxSize` and `MAX_SIZE` are one property.
enum PropertyName {
  /// Returns what all spellings of a name have in common: it is lowercase, and has no `-` or `_` except
  /// between digits, so `db-1-11` is not `db-11-1`. Text from the first `[` on is literal.
  static func identity(of name: String) -> ExactText {
    var name: String = name
    return ExactText(
      name.withUTF8 { bytes in
        String(unsafeUninitializedCapacity: bytes.count) { folded in
          var count: Int = 0
          var isLiteral: Bool = false
          for index in bytes.indices {
            var byte: UInt8 = bytes[index]
            isLiteral = isLiteral || byte == UInt8(ascii: "[")
            if !isLiteral, isSeparator(byte) {
              guard count > 0, folded[count - 1].isDigit, index + 1 < bytes.count,
                bytes[index + 1].isDigit
              else { continue }
              byte = UInt8(ascii: "-")
            }
            folded[count] = !isLiteral && byte.isLetter ? byte | 0x20 : byte
            count += 1
          }
          return count
        }
      })
  }

  /// Returns the name of the list for an item such as `hosts[0]`; nil for any other name.
  static func list(of name: String) -> String? {
    guard name.contains(byte: UInt8(ascii: "[")) else { return nil }
    let bytes: [UInt8] = Array(name.utf8)
    return bytes.indices.dropLast().first {
      bytes[$0] == UInt8(ascii: "[") && bytes[$0 + 1].isDigit
    }
    .map { String(decoding: bytes[..<$0], as: UTF8.self) }
  }

  /// Returns true if two names with one identity also have the same words. `a-b` and `ab` don't, so their
  /// author may mean two properties.
  static func hasSameWords(_ name: String, as other: String) -> Bool {
    name.lowercased() == other.lowercased() || wordStarts(in: name) == wordStarts(in: other)
  }

  /// Returns the number of letters before each word that directly follows another.
  private static func wordStarts(in name: String) -> [Int] {
    let letters: [Character] = Array(name)
    var starts: [Int] = []
    var count: Int = 0
    var previous: Int?
    for (index, letter) in letters.enumerated() where letter != "-" && letter != "_" {
      if let previous, letters[previous].isLetter, letter.isLetter {
        // The `C` of `HTTPClient` starts a word, too.
        let isHump: Bool =
          letter.isUppercase
          && (letters[previous].isLowercase || letters[(index + 1)...].first?.isLowercase == true)
        if previous < index - 1 || isHump { starts.append(count) }
      }
      previous = index
      count += 1
    }
    return starts
  }

  private static func isSeparator(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "-") || byte == UInt8(ascii: "_")
  }
}

extension Settings {
  /// Returns the document with `merge: spring` that a key would belong to.
  func springDocument(of key: ConfigPath) -> ConfigPath? {
    for composition in compositions where composition.convention == .spring && key.isInside(prefix)
    {
      let name: String = key.segments(below: prefix).prefix(composition.key.depth).joined(
        separator: "/")
      if composition.key.values(matching: PathTemplate.split(name)) != nil {
        return prefix.appending(escaped: name)
      }
    }
    return nil
  }

  /// Returns a warning for each Spring property whose key changes its spelling, since services that
  /// read the old key lose it.
  func renamedProperties(in diff: KeySpaceDiff) -> [Diagnostic] {
    guard compositions.contains(where: { $0.convention == .spring }) else { return [] }
    let removed: [ConfigPath: [KeySpaceDiff.Change]] = Dictionary(
      grouping: diff.changes.filter { $0.kind == .removed }
    ) { identity(of: $0.key) }
    guard !removed.isEmpty else { return [] }
    let warnings: [Diagnostic] = diff.changes.compactMap { change in
      guard change.old == nil, let item: KeySpace.Item = change.new,
        let old: ConfigPath = removed[identity(of: change.key)]?.first?.key
      else { return nil }
      return Diagnostic(
        .keyRespelled, .warning, at: item.origin, key: change.key,
        "the key '\(old)' is renamed to '\(change.key)'",
        hint: "Spring reads both as one property; other readers need the new key")
    }
    return Array(warnings.prefix(CompilerLimits.lineWarnings))
  }

  /// Returns a path that all spellings of a Spring property share. Any other key is its own identity.
  func identity(of key: ConfigPath) -> ConfigPath {
    guard let document: ConfigPath = springDocument(of: key), document != key else { return key }
    let name: String = key.segments(below: document).joined(separator: ".")
    return PropertyName.identity(of: name).description.split { ".[]".contains($0) }
      .reduce(document) { $0.appending(escaped: String($1)) }
  }
}
