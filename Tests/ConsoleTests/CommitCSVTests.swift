import Records
import Testing

struct CommitCSVTests {
  @Test(arguments: [
    ("=1+1", "'=1+1"), ("\t@x", "\t'@x"), ("\r-2", "\r'-2"), ("＝1", "'＝1"), ("a;+1", "a;'+1"),
    ("a\n=1", "a\n'=1"), ("\"=1\"", "\"\"'=1\"\""), ("a-b@c, d", "a-b@c, d"),
    ("a\t=1", "a\t'=1"), ("a\r=1", "a\r'=1"), ("\u{9b}=1", "\u{fffd}'=1"),
  ])
  func noCellIsAFormula(text: String, expected: String) {
    #expect(CSVTable.cell(text) == "\"\(expected)\"")
  }

  @Test func onlyTabsAndLineBreaksRemainOfControlCharacters() {
    #expect(CSVTable.cell("a\tb\r\nc\rd\n") == "\"a\tb\r\nc\rd\n\"")
    #expect(
      CSVTable.cell("\0\u{1b}\u{7f}\u{9b}\u{202e}\u{2066}")
        == "\"" + String(repeating: "\u{fffd}", count: 6) + "\"")
  }
}
