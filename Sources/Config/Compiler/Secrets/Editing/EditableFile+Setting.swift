package import ConfigModel

extension EditableFile {
  /// Returns the file with a sealed value at a path, in the place of the value that is there.
  ///
  /// An empty line sets a new key apart: Git merges and reverts two changes only if a line lies between them.
  package func setting(_ keys: [String], to value: SealedValue) throws(Problem) -> EditableFile {
    guard !isOfSOPS else {
      throw Problem("\(path) is a SOPS file: convert it with 'configsync secret import'")
    }
    if let leaf = leaves.first(where: { $0.path == keys }) {
      if let anchor = leaves.first(where: { $0.range == leaf.range }), anchor.path != keys {
        throw Problem("'\(leaf.name)' is an alias: seal '\(anchor.name)'")
      }
      let space = format == .yaml && leaf.range.isEmpty ? " " : ""
      return try verified(
        Self.applying([(leaf.range, space + written(value))], to: text.bytes), has: [(keys, value)])
    }
    if let inner = leaves.first(where: { $0.path.starts(with: keys) }) {
      throw Problem(
        "a map or a list can't be sealed: specify a single value in it, such as '\(inner.name)'")
    }
    for (offset, addition) in additions(of: written(value), at: keys, apart: .byEmptyLines) {
      let content = Self.applying(
        [(offset..<offset, addition.replacing("\n", with: lineBreak))], to: text.bytes)
      // The parser decides which of the places is right.
      if let changed = try? verified(content, has: [(keys, value)]) { return changed }
    }
    throw Problem(
      "can't determine where to add '\(keys.joined(separator: "/"))' in \(path): add the key "
        + "manually with the value \"\", then seal it again"
    )
  }

  /// The offsets of the lines that start a section of an INI file. The parser gives a section the place of its first key.
  var sectionHeaders: [Int] {
    guard format == .ini else { return [] }
    return text.bytes.split(separator: 0x0a).filter { line in
      line.first { $0 > 0x20 } == UInt8(ascii: "[")
    }.map(\.startIndex)
  }

  /// The separation of a new key from its neighbors.
  enum Separation { case never, byEmptyLines }

  /// Returns texts that may add a key, each with its offset, the most natural one first.
  ///
  /// - Parameter value: the value in the file's syntax.
  func additions(of value: String, at keys: [String], apart: Separation) -> [(
    offset: Int, text: String
  )] {
    let gap: String = apart == .never ? "" : "\n"
    var (parent, rest) = (root, keys[...])
    while let inner = rest.first.flatMap(parent.child) {
      (parent, rest) = (inner, rest.dropFirst())
    }
    guard case .map(let members) = parent.content, let name = rest.first else { return [] }
    let first = members.first?.keySpan.start
    let indent = String(
      text.slice(
        SourceSpan(
          file: path, start: .init(line: first?.line ?? 1, column: 1), end: first ?? .start)
      ).map { $0 == "\t" ? $0 : " " })
    var additions: [(offset: Int, text: String)] = []
    // A TOML table may exist only as the start of dotted keys, which a new key has to repeat.
    for count in rest.count...(format == .toml ? keys.count : rest.count) {
      guard let lines = lines(for: keys.suffix(count), of: keys, indent: indent) else { continue }
      let entry = lines + value + "\n"
      let last: Int? = members.map { range(of: $0.value).upperBound }.max()
      let after = last.flatMap { text.bytes[$0...].firstIndex(of: 0x0a) }.map { $0 + 1 }
      let offsets: [Int?] = [
        after, text.bytes.count, first.map { text.offset(.init(line: $0.line, column: 1)) },
        sectionHeaders.first,
      ]
      for offset in offsets {
        guard let offset else { continue }
        let before = offset == 0 ? "" : text.bytes[offset - 1] == 0x0a ? gap : "\n" + gap
        let isApart = text.bytes[offset...].first.map { $0 == 0x0a || $0 == 0x0d } ?? true
        additions.append((offset, before + entry + (isApart ? "" : gap)))
      }
    }
    let inner = rest.dropFirst().reversed().reduce(value) { "{\(Self.quoted($1)): \($0)}" }
    let member = "\(Self.quoted(name)): \(inner)"
    if let first {
      let isOneLine: Bool = apart == .never && first.line == parent.span.start.line
      return additions + [(text.offset(first), member + (isOneLine ? ", " : ",\n" + gap + indent))]
    }
    guard !text.bytes.isEmpty else { return additions + [(0, "{\n  \(member)\n}\n")] }
    return additions + [(min(text.offset(parent.span.start) + 1, text.bytes.count), member)]
  }

  /// Returns the lines that lead to a new value, up to the value itself; nil if the format has no such lines.
  ///
  /// - Parameter missing: the end of `keys` that the file lacks.
  func lines(for missing: [String], of keys: [String], indent: String) -> String? {
    let names: [String] = missing.map { name in
      let isPlain: Bool =
        format == .yaml
        ? ValueSpelling(format: format).spellings(of: ConfigValue(.string(name), at: root.span))
          .first == name
        : name.wholeMatch(of: /[A-Za-z0-9_][A-Za-z0-9_-]*/) != nil
      return isPlain ? name : Self.quoted(name)
    }
    switch format {
    case .yaml:
      return names.enumerated().map { indent + String(repeating: "  ", count: $0) + $1 + ":" }
        .joined(separator: "\n") + " "
    case .toml: return names.joined(separator: ".") + " = "
    case .env, .properties: return keys.joined(separator: ".") + "="
    case .ini: return missing.count == 2 ? "[\(missing[0])]\n\(missing[1]) = " : "\(missing[0]) = "
    case .json, .jsonc: return nil
    }
  }

  static func quoted(_ name: String) -> String {
    String(
      decoding: ConfigValue(.string(name), at: SourceSpan(file: "")).canonicalJSON(nulls: .kept),
      as: UTF8.self)
  }
}
