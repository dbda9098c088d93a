import ConfigModel
import Testing

struct JSONTreeReaderTests {
  private enum Tree: JSONTree, Equatable {
    case null
    case boolean(Bool)
    case number(String)
    case string(String)
    case list([Tree])
    case map([ExactText: Tree])
  }

  @Test(arguments: [
    (#""""#, ""), (#""é 日本""#, "é 日本"), (#""a\"b""#, "a\"b"), (#""a\\""#, "a\\"),
    (#""\\\"""#, "\\\""), (#""\u00e9\n""#, "é\n"), (" \t\r\n\" a \" \t\r\n", " a "),
  ])
  func aStringEndsAtItsFirstUnescapedQuote(json: String, text: String) {
    #expect(JSONTreeReader<Tree>.read(Array(json.utf8)) == .string(text))
  }

  @Test(arguments: [
    "\"", "\"a", "\"a\\", "\"a\\\"", "\"a\nb\"", "\"a\\\nb\"", "\"\\x\"", "\"a\"b\"", "\u{c}\"a\"",
  ])
  func aMalformedStringIsRefused(json: String) {
    #expect(JSONTreeReader<Tree>.read(Array(json.utf8)) == nil)
  }
}
