import Records
import Testing

struct CommitCSVTests {
  @Test(arguments: [
    ("=1+1", "'=1+1"), ("\t@x", " '@x"), ("\r-2", " '-2"), ("＝1", "'＝1"), ("a;+1", "a;'+1"),
    ("a\n=1", "a\n'=1"), ("\"=1\"", "\"\"'=1\"\""), ("a-b@c, d", "a-b@c, d"),
  ])
  func noCellIsAFormula(text: String, expected: String) {
    #expect(CSVTable.cell(text) == "\"\(expected)\"")
  }
}
