import Testing

@testable import Compiler

struct ValueExcerptTests {
  private func excerpt(_ old: String, _ new: String) -> [String] {
    let found = ValueExcerpt(Array(old.utf8), Array(new.utf8))
    return [found.old, found.new]
  }

  @Test func shortValuesAreShownWhole() {
    #expect(excerpt("1", "2") == ["1", "2"])
    #expect(excerpt("", "2") == ["", "2"])
  }

  @Test func ofLongValuesTheLinesThatDifferAreShown() {
    let lines = (1...40).map { "setting_\($0) on;\n" }
    let changed = lines.map { $0.replacing("setting_17 on", with: "setting_17 off") }
    #expect(
      excerpt(lines.joined(), changed.joined()) == [
        "line 17: setting_17 on;", "line 17: setting_17 off;",
      ])
    #expect(
      excerpt(lines.joined(), (lines + ["more\n", "lines\n"]).joined()) == [
        "line 41: (none)", "line 41: more ⏎ lines",
      ])
  }

  @Test func ofLongLinesThePartThatDiffersIsShown() {
    let found = excerpt(
      String(repeating: "x", count: 500) + "old" + String(repeating: "y", count: 500),
      String(repeating: "x", count: 500) + "new" + String(repeating: "y", count: 500))
    #expect(found[0].hasPrefix("…xxx") && found[0].contains("xoldy") && found[0].hasSuffix("…"))
    #expect(found[1].contains("xnewy") && found[1].count == ValueExcerpt.shownCharacters)
  }

  @Test func whatIsNoTextIsToldByItsSize() {
    let found = ValueExcerpt([0xff], [0xff, 0xfe])
    #expect(found.old == "(1 bytes, not text)" && found.new == "(2 bytes, not text)")
  }
}
