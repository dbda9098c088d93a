import ConfigModel

/// Restores the settings that determine keys, and keeps today's rules, such as `protect` and `owners`.
enum RollbackSettings {
  private typealias Section = (name: String, text: [UInt8])

  static let determiningKeys: Set<String> = [
    "allowCiphertext", "compose", "encode", "files", "formats", "layers", "limits", "nulls",
    "prefix", "root",
    "schemas", "types",
  ]

  /// Returns the new configsync.yaml; nil unless both files are maps with one setting per line.
  static func restoring(
    _ earlier: [UInt8], in current: [UInt8], only names: Set<String> = determiningKeys
  ) -> [UInt8]? {
    guard let old: [Section] = sections(of: earlier), let new: [Section] = sections(of: current)
    else { return nil }
    var restored: [Section] = old.filter { names.contains($0.name) }
    var text: [UInt8] = []
    for section in new {
      if !names.contains(section.name) {
        text += section.text
      } else if let index: Int = restored.firstIndex(where: { $0.name == section.name }) {
        text += restored.remove(at: index).text
      }
    }
    return text + restored.flatMap { $0.text }
  }

  /// Splits a file before each top-level setting. The lines before the first one have no name.
  private static func sections(of file: [UInt8]) -> [Section]? {
    guard !file.isEmpty else { return [] }
    guard case .map(let members) = readYAML(file, named: Settings.fileName).value?.content,
      members.allSatisfy({ $0.keySpan.start.column == 1 })
    else { return nil }
    let newline = UInt8(ascii: "\n")
    var sections: [Section] = [("", [])]
    for (index, line) in ThreeWayMerge.lines(file).enumerated() {
      if let member = members.first(where: { $0.keySpan.start.line == index + 1 }) {
        sections.append((member.key, []))
      }
      sections[sections.count - 1].text += line.last == newline ? line : line + [newline]
    }
    return sections
  }
}
