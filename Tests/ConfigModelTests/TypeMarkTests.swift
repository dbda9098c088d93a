import ConfigModel
import Testing

struct TypeMarkTests {
  /// Stored data has no mark where this guess is right, so no row may ever change.
  @Test(arguments: [
    ("1", TypeMark.number), ("-0.5e3", .number), ("1e3", .number), ("true", .boolean),
    ("[]", .json), (" {\"a\" : [null]}\n", .json), ("", .string), ("null", .string),
    ("007", .string), (" 1", .string), ("true\n", .string), ("1234e56", .string),
    ("1234E56", .number), ("\"a\"", .string), ("[a]", .string), ("{\"a\":1,\"a\":2}", .string),
  ])
  func theGuessIsFrozen(text: String, type: TypeMark) {
    #expect(TypeMark.guess(for: Array(text.utf8)) == type)
    #expect(
      TypeMark.guess(for: Array(text.utf8), isSecret: true) == (type == .json ? .json : .string))
  }

  @Test(arguments: [
    ("1.10", true, TypeMark?.some(.string)), ("{}", true, .string), ("web", true, nil),
    ("1234e56", true, nil), ("1234e56", false, .number), ("8080", false, nil), ("[1]", false, nil),
  ])
  func onlyAWrongGuessNeedsAMark(text: String, isString: Bool, mark: TypeMark?) {
    #expect(TypeMark.needed(for: Array(text.utf8), isString: isString) == mark)
  }

  @Test(arguments: [TypeMark.number, .boolean, .json, .null, .map])
  func aMarkThatDoesNotFitIsIgnored(mark: TypeMark) {
    #expect(TypeMark.type(of: Array("by etcdctl".utf8), mark: mark) == .string)
  }

  @Test func indexesCountFromZeroWithoutGaps() {
    #expect(TypeMark.areIndexes(["1", "0"]))
    for names in [[], ["1"], ["0", "2"], ["0", "01"], ["0", "+1"], ["0", "a"]] {
      #expect(!TypeMark.areIndexes(names))
    }
  }
}
