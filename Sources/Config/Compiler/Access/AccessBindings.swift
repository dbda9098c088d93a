import ConfigModel
import Foundation

extension EditableFile {
  /// Returns access.yaml with an identity in the first binding of a role, or in a new one. All other bytes stay.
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
    guard let index: Int = own.first else {
      let new: ConfigValue = value(
        .map([member("role", .string(role)), member("identities", .sequence([added]))]))
      let all: ConfigValue = value(.sequence(bindings + [new]))
      if let edited: EditableFile = appendingBlock(role: role, identity: identity, toGive: all) {
        return edited
      }
      return try setting(["bindings"], toPlain: all)
    }
    // In sorted order, two additions rarely touch adjacent lines, which Git can't merge.
    var identities: [ConfigValue] = members(index)
    let next: Int? = identities.firstIndex {
      if case .string(let other) = $0.content { other > identity } else { false }
    }
    identities.insert(added, at: next ?? identities.endIndex)
    return try setting(
      ["bindings", String(index), "identities"], toPlain: value(.sequence(identities)))
  }

  /// Appends a binding with a line for each identity; nil if the list is in flow style, or the names need quotes.
  private func appendingBlock(role: String, identity: String, toGive expected: ConfigValue)
    -> EditableFile?
  {
    var lines: [String] = String(decoding: bytes, as: UTF8.self).components(separatedBy: lineBreak)
    if lines.last != "" { lines.append("") }
    if root["bindings"] == nil { lines.insert("bindings:", at: lines.count - 1) }
    guard let start: Int = lines.firstIndex(where: { $0.hasPrefix("bindings:") }) else {
      return nil
    }
    lines[start].replace(/^bindings: *\[ *\]/, with: "bindings:")
    let section: ArraySlice<String> = lines[(start + 1)...].prefix { $0.first?.isLetter != true }
    let indent: Substring = section.lazy.compactMap { $0.prefixMatch(of: /( *)-/)?.1 }.first ?? "  "
    let last: Int? = section.lastIndex { $0.prefixMatch(of: /\s*(#|$)/) == nil }
    lines.insert(
      contentsOf: ["- role: " + role, "  identities:", "    - " + identity].map { indent + $0 },
      at: (last ?? start) + 1)
    let edited: EditableFile? = try? EditableFile(
      path, bytes: Array(lines.joined(separator: lineBreak).utf8), settings: settings)
    return edited?.root["bindings"]?.isEquivalent(to: expected) == true ? edited : nil
  }
}
