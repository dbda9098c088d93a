import Testing
import TextCoding

struct QueryParametersTests {
  @Test(
    arguments: [
      ("a=1&b=2", "1"), ("b=2&&a=x%20y+z", "x y z"), ("a=1&a=2", "1"), ("a", ""), ("a=", ""),
      ("a=b=c", "b=c"), ("a=%2B%26", "+&"), ("a=\u{301}", "\u{301}"), ("aa=1", nil), ("", nil),
    ] as [(String, String?)])
  func aValueIsDecoded(query: String, value: String?) {
    let parameters = QueryParameters(query)
    #expect(parameters["a"] == value)
    #expect(parameters.isWellFormed)
  }

  @Test func aRepeatedNameKeepsItsValuesInOrder() {
    #expect(QueryParameters("a=2&b=3&a=1").values(of: "a") == ["2", "1"])
  }

  @Test(arguments: ["100%", "%ff", "%zz"]) func aMalformedValueIsLeftEncoded(value: String) {
    let parameters = QueryParameters("a=\(value)&b=1")
    #expect(parameters["a"] == value)
    #expect(!parameters.isWellFormed)
  }
}
