import Testing

@testable import JSONSchema

struct GoPatternSyntaxTests {
  @Test(arguments: [
    #"(?P<id>\d+)\z"#, "(?is-m:a.)", "[[:punct:][:^alpha:]]", #"\p{Greek}\p{^L}\pN"#,
    #"\012\a\x41\x{1F600}"#,
    "(?i)[A-z]", #"\b+^*"#, #"\Q(\E+"#, "a{1000}", "a{,3}{", "[]a-]", #"[\d-x]"#, "(a{10}){100}",
    "a+?", "",
  ])
  func goAccepts(pattern: String) { #expect(GoPatternSyntax.isValid(pattern)) }

  @Test(arguments: [
    "a(?=b)", "(?<!a>)b", #"(a)\1"#, #"\u0041"#, "a{1001}", "(a{10}){101}", "a{2,1}", "(?P<a b>x)",
    "(?P<>a)",
    #"\cA"#, #"[\b]"#, "(?-)", #"[\Qa\E]"#, #"\é"#, "a**", "a++", "*a", "(|*)", "(a", "a)", "[a",
    "[b-a]",
    "[[:word1:]]", #"\p{Klingon}"#, #"\x4"#, #"a\"#,
  ])
  func goRefuses(pattern: String) { #expect(!GoPatternSyntax.isValid(pattern)) }
}
