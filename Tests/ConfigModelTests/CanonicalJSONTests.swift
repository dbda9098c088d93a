import ConfigModel
import Testing

struct CanonicalJSONTests {
  @Test(arguments: [
    ("", #""""#),
    ("é/\u{7f} stays", "\"é/\u{7f} stays\""),
    (#""a\b""#, #""\"a\\b\"""#),
    ("\u{8}\t\n\u{c}\r", #""\b\t\n\f\r""#),
    ("\u{1}a\u{f}\u{10}b\u{1f}", #""\u0001a\u000f\u0010b\u001f""#),
  ])
  func aStringHasMinimalEscapes(text: String, expected: String) {
    let value: ConfigValue = ConfigValue(.string(text), at: SourceSpan(file: "a.json"))
    #expect(value.canonicalJSON(nulls: .kept) == Array(expected.utf8))
  }
}
