import ConfigModel

extension EditableFile {
  /// Returns access.yaml with an identity on a line of its own, in a binding of a role. Git merges such lines.
  package func binding(_ identity: String, to role: String) throws(Problem) -> EditableFile {
    func value(_ content: ConfigValue.Content) -> ConfigValue {
      ConfigValue(content, at: SourceSpan(file: path))
    }
    func member(_ key: String, _ content: ConfigValue.Content) -> ConfigValue.Member {
      .init(key: key, keySpan: SourceSpan(file: path), value: value(content))
    }
    let bindings: [ConfigValue] = root["bindings"]?.asList.filter { !$0.isNull } ?? []
    let own: [Int] = bindings.indices.filter { bindings[$0]["role"]?.content == .string(role) }
    let members: (Int) -> [ConfigValue] = {
      bindings[$0]["identities"]?.asList.filter { !$0.isNull } ?? []
    }
    guard !own.flatMap(members).contains(where: { $0.content == .string(identity) }) else {
      return self
    }
    let added: ConfigValue = value(.string(identity))
    let inBlockStyle: Int? = own.first { members($0).first.map(hasOwnLine) == true }
    guard let index: Int = inBlockStyle else {
      let new: ConfigValue = value(
        .map([member("role", .string(role)), member("identities", .sequence([added]))]))
      let next: Int = Self.position(of: role, among: bindings.map { $0["role"] })
      let all: ConfigValue = value(.sequence(bindings[..<next] + [new] + bindings[next...]))
      let line: Int? = bindings[next...].first.map { Int($0.span.start.line) }
      if let edited = addingBlock(role: role, identity: identity, beforeLine: line, toGive: all) {
        return edited
      }
      return try setting(["bindings"], toPlain: value(.sequence(bindings + [new])))
    }
    var identities: [ConfigValue] = members(index)
    identities.insert(added, at: Self.position(of: identity, among: identities))
    return try setting(
      ["bindings", String(index), "identities"], toPlain: value(.sequence(identities)))
  }

  private var textLines: [String] {
    String(decoding: bytes, as: UTF8.self)
      .split(separator: lineBreak, omittingEmptySubsequences: false).map(String.init)
  }

  private func hasOwnLine(_ identity: ConfigValue) -> Bool {
    let line: String? = textLines.dropFirst(max(0, Int(identity.span.start.line) - 1)).first
    return line?.prefixMatch(of: /\s*-\s/) != nil && line?.contains("identities") == false
  }

  /// Returns the place of a name in sorted order. Git can merge two additions unless they are in the same place.
  private static func position(of name: String, among others: [ConfigValue?]) -> Int {
    others.firstIndex { if case .string(let other)? = $0?.content { other > name } else { false } }
      ?? others.endIndex
  }

  /// Adds a binding with a line for each identity; nil if the list is in flow style, or the names need quotes.
  ///
  /// - Parameter line: the number of the next binding's first line; nil if there is none.
  private func addingBlock(
    role: String, identity: String, beforeLine line: Int?, toGive expected: ConfigValue
  ) -> EditableFile? {
    var lines: [String] = textLines
    if lines.last != "" { lines.append("") }
    if root["bindings"] == nil { lines.insert("bindings:", at: lines.count - 1) }
    guard let start: Int = lines.firstIndex(where: { $0.hasPrefix("bindings:") }) else {
      return nil
    }
    lines[start].replace(/^bindings: *\[ *\]/, with: "bindings:")
    let section: ArraySlice<String> = lines[(start + 1)...].prefix { $0.first?.isLetter != true }
    let indent: Substring = section.lazy.compactMap { $0.prefixMatch(of: /( *)-/)?.1 }.first ?? "  "
    // Comments stay with the binding that follows them.
    let last: Int? = section.prefix(line.map { max(0, $0 - start - 2) } ?? .max).lastIndex {
      $0.prefixMatch(of: /\s*(#|$)/) == nil
    }
    lines.insert(
      contentsOf: ["- role: " + role, "  identities:", "    - " + identity].map { indent + $0 },
      at: (last ?? start) + 1)
    return file(of: lines, ifBindingsAre: expected)
  }

  private func file(of lines: [String], ifBindingsAre expected: ConfigValue) -> EditableFile? {
    let edited: EditableFile? = try? EditableFile(
      path, bytes: Array(lines.joined(separator: lineBreak).utf8), settings: settings)
    return edited?.root["bindings"]?.isEquivalent(to: expected) == true ? edited : nil
  }
}
