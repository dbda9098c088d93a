import ConfigModel
import TestSupport
import Testing

@testable import Compiler

/// Overriding inherited keys and unsetting them again restores every file, in each format and layout.
struct SetUnsetPropertyTests {
  enum Format: String, CaseIterable { case yaml, json, jsonc, toml, env, ini, properties }

  private static let seeds: Range<UInt64> = 0..<40
  private static let texts: [String] = ["plain", "two words", "1.20", "a#b", "it's", "é: x"]

  @Test(arguments: Format.allCases)
  func unsetUndoesSet(format: Format) throws {
    for seed in Self.seeds {
      var random = SeededRandomNumbers(seed: seed)
      let groups: [String?] = format == .env ? [nil] : [nil, "log", "pool"]
      let all: [Member] = groups.flatMap { group in
        ["a", "b", "c"].map { Member(group: group, name: (group ?? "top") + "_" + $0) }
      }
      let own: [Member] = all.dropLast().filter { _ in Int.random(in: 0..<3, using: &random) == 0 }
      var files: [String: String] = [
        "base/api.\(format)": Layout().text(of: all, in: format), "prod/web.yaml": "a: 1\n",
      ]
      if !own.isEmpty {
        files["prod/api.\(format)"] = Layout(using: &random).text(of: own, in: format)
      }
      let settings = "layers: {prod: [base]}\nfiles: [{match: '*/api.*', syntax: \(format)}]"
      let original = configuredTree(settings: settings, files: files)
      let keys: [String] = try inheritedKeys(in: original).shuffled(using: &random)
      let chosen: ArraySlice<String> = keys.prefix(Int.random(in: 1...3, using: &random))
      let text: String = Self.texts[Int.random(in: Self.texts.indices, using: &random)]
      let set: KeyEdit = try edit(original, keys: chosen, to: .text(text))
      #expect(set.diff.changes.count == chosen.count, "seed \(seed)")
      let unset: KeyEdit = try edit(set.tree, keys: chosen.shuffled(using: &random), to: .unset)
      // A YAML file stays without its last override.
      if format == .yaml, own.isEmpty { files["prod/api.yaml"] = "{}\n" }
      let expected = configuredTree(settings: settings, files: files)
      #expect(try contents(of: unset.tree) == contents(of: expected), "seed \(seed): \(chosen)")
    }
  }

  private func inheritedKeys(in tree: SourceTree) throws -> [String] {
    try #require(compileValues(tree).keySpace).items.filter {
      $0.value.origin.file.hasPrefix("base/")
    }.map(\.key.text)
  }

  private func edit(_ tree: SourceTree, keys: some Sequence<String>, to value: KeyRequest.Value)
    throws -> KeyEdit
  {
    try KeyEdit(
      KeyRequest(assignments: keys.map { .init(key: $0, value: value) }), in: tree,
      cache: CompileCache())
  }

  private func contents(of tree: SourceTree) throws -> [String] {
    try tree.files.map { $0.path + ": " + Script.escape(try $0.bytes()) }
  }

  private struct Member {
    let group: String?
    let name: String
  }

  /// A way in which people write a file.
  private struct Layout {
    var indent: String = "  "
    var lineBreak: String = "\n"
    var hasComments: Bool = false
    var hasEmptyLines: Bool = false
    var hasFinalBreak: Bool = true
    var hasByteOrderMark: Bool = false
    var isFlow: Bool = false

    init() {}

    init(using random: inout SeededRandomNumbers) {
      indent = Bool.random(using: &random) ? "  " : "    "
      lineBreak = Bool.random(using: &random) ? "\n" : "\r\n"
      hasComments = Bool.random(using: &random)
      hasEmptyLines = Bool.random(using: &random)
      hasFinalBreak = Int.random(in: 0..<4, using: &random) > 0
      hasByteOrderMark = Int.random(in: 0..<6, using: &random) == 0
      isFlow = Int.random(in: 0..<4, using: &random) == 0
    }

    func text(of members: [Member], in format: Format) -> String {
      let groups: [(name: String?, members: [String])] = [nil, "log", "pool"].map { group in
        (group, members.filter { $0.group == group }.map(\.name))
      }.filter { !$0.members.isEmpty }
      let comment: [String] =
        hasComments && format != .json ? [format == .jsonc ? "// Note" : "# Note"] : []
      let body: [String] =
        [.json, .jsonc].contains(format)
        ? json(of: groups)
        : groups.flatMap {
          (hasEmptyLines ? [""] : []) + comment + lines(of: $0.members, under: $0.name, in: format)
        }
      return (hasByteOrderMark && format != .properties ? "\u{feff}" : "")
        + (comment + body + comment).joined(separator: lineBreak) + (hasFinalBreak ? lineBreak : "")
    }

    private func json(of groups: [(name: String?, members: [String])]) -> [String] {
      func object(_ entries: [String], depth: Int) -> String {
        let outer: String = lineBreak + String(repeating: indent, count: depth)
        return isFlow
          ? "{" + entries.joined(separator: ", ") + "}"
          : "{" + entries.map { outer + indent + $0 }.joined(separator: ",") + outer + "}"
      }
      let entries: [String] = groups.flatMap { name, members -> [String] in
        let inner: [String] = members.map { "\"\($0)\": \"v\"" }
        return name.map { ["\"\($0)\": " + object(inner, depth: 1)] } ?? inner
      }
      return [object(entries, depth: 0)]
    }

    private func lines(of names: [String], under group: String?, in format: Format) -> [String] {
      let remark: String = hasComments ? " # why" : ""
      switch (format, group) {
      case (.yaml, nil): return names.map { "\($0): v" + remark }
      case (.yaml, let group?) where isFlow:
        return ["\(group): {" + names.map { "\($0): v" }.joined(separator: ", ") + "}"]
      case (.yaml, let group?): return [group + ":"] + names.map { indent + "\($0): v" + remark }
      case (.toml, let group?) where isFlow: return names.map { "\(group).\($0) = \"v\"" }
      case (.toml, _):
        return (group.map { ["[\($0)]"] } ?? []) + names.map { "\($0) = \"v\"" + remark }
      case (.ini, _): return (group.map { ["[\($0)]"] } ?? []) + names.map { "\($0) = v" }
      default: return names.map { (group.map { $0 + "." } ?? "") + "\($0)=v" }
      }
    }
  }
}
