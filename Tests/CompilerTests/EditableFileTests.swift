import ConfigModel
import Testing

@testable import Compiler

struct EditableFileTests {
  /// Returns a file in which `S` stands for a sealed text.
  private func file(_ syntax: String, _ text: String) throws -> EditableFile {
    let rule = "apiVersion: configsync/v1\nfiles: [{match: '*', syntax: \(syntax)}]"
    let settings = try #require(
      readSettings(SourceTree(contents: ["configsync.yaml": Array(rule.utf8)])))
    return try EditableFile(
      "a.x", bytes: Array(text.replacing("S", with: sealed().text).utf8), settings: settings)
  }

  private func text(_ file: EditableFile) -> String {
    String(decoding: file.bytes, as: UTF8.self).replacing(sealed().text, with: "S").replacing(
      sealed(salt: 1).text, with: "N")
  }

  @Test(arguments: [
    ["yaml", "", "a/b", "a:\n  b: !sealed S\n"],
    ["yaml", "\u{feff}ä: 'x' # why\r\nb: 1\r\n", "ä", "\u{feff}ä: !sealed S # why\r\nb: 1\r\n"],
    ["yaml", "a:\nb: 1", "a", "a: !sealed S\nb: 1"],
    ["yaml", "a: |\n  x\n  y\nb: 1", "a", "a: !sealed S\nb: 1"],
    ["yaml", "a: &p x\nb: *p", "a", "a: &p !sealed S\nb: *p"],
    [
      "yaml", "a:\r\n    x: 1\r\nb: 1", "a.y",
      "a:\r\n    x: 1\r\n\r\n    \"y\": !sealed S\r\n\r\nb: 1",
    ],
    ["yaml", "a: [1, 2]", "a/1", "a: [1, !sealed S]"],
    ["json", "{\n  \"a\": 1\n}", "b", "{\n  \"b\": {\"$sealed\": \"S\"},\n\n  \"a\": 1\n}"],
    ["json", "{}", "b", "{\"b\": {\"$sealed\": \"S\"}}"],
    ["toml", "[t]\na = 'x' # why\n", "t/a", "[t]\na = { \"$sealed\" = \"S\" } # why\n"],
    ["toml", "[t]\na = 1\n", "b", "b = { \"$sealed\" = \"S\" }\n\n[t]\na = 1\n"],
    ["env", "A=\"x y\" # why\n", "A", "A=!sealed S # why\n"],
    ["env", "\u{feff}A=\r\nB=1\r\n", "A", "\u{feff}A=!sealed S\r\nB=1\r\n"],
    ["json", "{\n\t\"a\": 1\n}", "b", "{\n\t\"b\": {\"$sealed\": \"S\"},\n\n\t\"a\": 1\n}"],
    ["env", "A=1", "B", "A=1\n\nB=!sealed S\n"],
    ["ini", "[a]\nx = 1\n", "b/y", "[a]\nx = 1\n\n[b]\ny = !sealed S\n"],
    ["properties", "a.b=1\n", "a.b", "a.b=!sealed S\n"],
    ["properties", "a=1\na.b=2\n", "a.b", "a=1\na.b=!sealed S\n"],
    ["properties", "a=1\n", "a.b", "a=1\n\na.b=!sealed S\n"],
    ["env", "A=  # why\n", "A", "A=!sealed S  # why\n"],
  ]) func sealingChangesNothingElse(_ row: [String]) throws {
    let before = try file(row[0], row[1])
    let keys = before.keys(named: row[2])
    let after = try before.setting(keys, to: sealed())
    #expect(text(after) == row[3])
    #expect(try text(after.setting(keys, to: sealed(salt: 1))) == row[3].replacing("S", with: "N"))
  }

  @Test func aLineSeparatorMovesNoValue() throws {
    let before: String = "a: \"x\u{2028} y\"\nb: !sealed S\nc: 12345\n"
    #expect(
      try text(file("yaml", before).setting(["b"], to: sealed(salt: 1)))
        == before.replacing("S", with: "N"))
  }

  private func edited(_ change: (String) -> String) throws -> String {
    let original = try file("yaml", "# no !secret here\na: !sealed S\nb: !sealed S\nc: !sealed S\n")
    let copy = ReadableCopy(
      of: original, showing: [["a"]: Plaintext("one\"\n".utf8), ["b"]: Plaintext("hunter2".utf8)])
    let changed = change(String(decoding: copy.text.exposed, as: UTF8.self))
    return try text(copy.closing(Plaintext(changed.utf8)) { _, _, _ in sealed(salt: 1) }.file)
  }

  @Test func editingSealsOnlyWhatChanged() throws {
    #expect(
      try edited { $0.replacing("\"hunter2\"", with: "\"2\"") + "d: [!secret 5]\n" }
        == "# no !secret here\na: !sealed S\nb: !sealed N\nc: !sealed S\nd: [!sealed N]\n")
  }

  @Test(arguments: [
    "# b: !secret \"hunter2\"", "b: \"hunter2\"", "b: !secret hunter2", "d: !sealed hunter2",
    "renamed: hunter2", "b: !secret \"new\" # was hunter2", "n: secret \"new\"",
    "b: !secret \"hunter2\" x", "b: !secret \"hunter2",
  ])
  func editingLeavesNoSecretInClearText(_ line: String) {
    let problem = #expect(throws: EditableFile.Problem.self) {
      try edited { $0.replacing("b: !secret \"hunter2\"", with: line) }
    }
    #expect(problem?.description.contains("hunter2") == false)
  }
}
