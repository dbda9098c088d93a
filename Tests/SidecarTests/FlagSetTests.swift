import ConfigSyncClient
import RecordModel
import Testing

@testable import Sidecar

struct FlagSetTests {
  private static let flag = #"{"defaultVariant":"a","state":"ENABLED","variants":{"a":"1"}}"#
  private static let file = #"{"flags":{"x":\#(flag)}}"#

  @Test func selectorsChooseAFileOrASet() throws {
    let other = #"{"flags":{"y":\#(Self.flag)},"metadata":{"flagSetId":"web"}}"#
    let set = try FlagSet(ConfigKeys(prefix: "/f/", values: ["one": Self.file, "two": other]))
    let second = #""y":\#(Self.flag.dropLast()),"metadata":{"flagSetId":"web"}}"#
    #expect(set.json(selector: "") == #"{"flags":{"x":\#(Self.flag),\#(second)}}"#)
    for selector in ["one", "source=one", "flagSetId="] {
      #expect(set.json(selector: selector) == Self.file)
    }
    #expect(set.json(selector: "flagSetId=web") == #"{"flags":{\#(second)}}"#)
    #expect(set.json(selector: "three") == nil)
  }

  @Test(arguments: [
    (["a": file, "b": file], "/f/b: 'a' also defines the flag 'x'"),
    (["a/flags/x/state": "ENABLED"], "/f/a/flags/x: "),
    (["a/replicas": "3"], "/f/a/replicas: expected a document"),
    (["a": file.replacing("ENABLED", with: "on")], "/f/a/flags/x/state: "),
    (["a": file.replacing(#":"a""#, with: #":"b""#)], "/f/a: the flag 'x' has no variant 'b'"),
    (["secret": file], "/f/secret: flags are served without authentication"),
  ])
  func flagsThatAProviderCanNotUseAreRejected(values: [String: String], reason: String) {
    let error = #expect(throws: ConfigRejection.self) {
      try FlagSet(ConfigKeys(prefix: "/f/", values: values, secrets: ["secret"]))
    }
    #expect(error?.description.hasPrefix(reason) == true, "\(error as Any)")
  }

  private static func file(rule: String, evaluators: String = "{}") -> String {
    #"{"$evaluators":\#(evaluators),"flags":{"x":{"state":"ENABLED","targeting":\#(rule),"variants":{"a":"1"}}}}"#
  }

  private static func served(rule: String) -> String {
    #"{"flags":{"x":{"state":"ENABLED","targeting":\#(rule),"variants":{"a":"1"}}}}"#
  }

  @Test func evaluatorsAreExpandedFromTheNearestFile() throws {
    let set: FlagSet = try FlagSet(
      ConfigKeys(
        prefix: "/f/",
        values: [
          "team/shop": Self.file(
            rule: #"{"if":[{"$ref":"local"},"a",null]}"#,
            evaluators: #"{"local":{"in":[{"$ref":"city"},["München"]]}}"#),
          "team/shared": #"{"flags":{},"$evaluators":{"city":{"var":"town"},"local":{"!":1}}}"#,
          "other": #"{"flags":{},"$evaluators":{"city":{"var":"city"}}}"#,
        ]))
    let rule: String = #"{"if":[{"in":[{"var":"town"},["München"]]},"a",null]}"#
    #expect(set.json(selector: "") == Self.served(rule: rule))
    #expect(set.warnings == [])
  }

  @Test(arguments: [
    ("{}", "refers to the evaluator 'e', which is not defined"),
    (#"{"e":{"$ref":"f"},"f":{"$ref":"e"}}"#, "has a cycle of evaluators: e → f → e"),
    (#"{"e":{}}"#, "refers to the evaluator 'e', which is empty"),
  ])
  func anUnevaluableFlagIsServedWithAWarning(evaluators: String, warning: String) throws {
    let rule: String = #"{"$ref":"e"}"#
    let set: FlagSet = try FlagSet(
      ConfigKeys(prefix: "/f/", values: ["a": Self.file(rule: rule, evaluators: evaluators)]))
    #expect(set.warnings == ["/f/a: the flag 'x' " + warning])
    #expect(set.json(selector: "") == Self.served(rule: rule))
  }

  @Test func expansionIsLimited() {
    let long: String = String(repeating: "x", count: 10_000)
    let doubling: [String] = (0..<40).map {
      #""e\#($0)":{"cat":["\#(long)",{"$ref":"e\#($0 + 1)"},{"$ref":"e\#($0 + 1)"}]}"#
    }
    let chain: [String] = (0..<300).map { #""e\#($0)":{"$ref":"e\#($0 + 1)"}"# }
    for (evaluators, reason) in [(doubling, "more than 4193280 bytes"), (chain, "levels deep")] {
      let file: String = Self.file(
        rule: #"{"$ref":"e0"}"#, evaluators: "{" + evaluators.joined(separator: ",") + "}")
      let error: ConfigRejection? = #expect(throws: ConfigRejection.self) {
        try FlagSet(ConfigKeys(prefix: "/f/", values: ["a": file]))
      }
      #expect(error?.description.contains(reason) == true, "\(error as Any)")
    }
  }

  @Test func aListMayHaveOneNameInSeveralSets() throws {
    func flag(_ set: String) -> String {
      #""state":"ENABLED","variants":{"a":1},"metadata":{"flagSetId":"\#(set)"}"#
    }
    let list: String =
      #"{"flags":[{"key":"x","description":"d",\#(flag("web"))},{"key":"x",\#(flag("app"))}]}"#
    let set: FlagSet = try FlagSet(ConfigKeys(prefix: "/f/", values: ["list": list]))
    for (selector, id) in [
      ("flagSetId=app", "app"), ("flagSetId=web", "web"), ("", "web"), ("source=list.yaml", "web"),
    ] {
      #expect(set.json(selector: selector) == #"{"flags":{"x":{\#(flag(id))}}}"#)
    }
    #expect(set.json(selector: "flagSetId=typo") == #"{"flags":{}}"#)
    #expect(set.lacksSet(selector: "flagSetId=typo") && !set.lacksSet(selector: "flagSetId=app"))
    #expect(FlagSet.hasUnknownKey(selector: "set=a") && !FlagSet.hasUnknownKey(selector: "a"))
    let mixed: ConfigKeys = ConfigKeys(prefix: "/f/", values: ["list": list, "a": Self.file])
    #expect(try FlagSet(mixed).json(selector: "") == Self.file)
  }

  @Test func rawFilesDocumentsAndLeavesGiveTheSameFlags() throws {
    let flag: String =
      #""state":"ENABLED","targeting":{"if":[true,null,"1"]},"variants":{"0":"1.0","1":"true"}"#
    let file: [UInt8] = Array(#"{"flags":{"x":{"defaultVariant":null,\#(flag)}}}"#.utf8)
    let string: (String) -> ConfigKeys.Entry = { ConfigKeys.Entry(Array($0.utf8), mark: .string) }
    let leaves: [ExactText: ConfigKeys.Entry] = [
      "flags/a/flags/x/state": string("ENABLED"),
      "flags/a/flags/x/defaultVariant": ConfigKeys.Entry([], mark: .null),
      "flags/a/flags/x/variants/0": string("1.0"), "flags/a/flags/x/variants/1": string("true"),
      "flags/a/flags/x/targeting/if/0": ConfigKeys.Entry(Array("true".utf8)),
      "flags/a/flags/x/targeting/if/2": string("1"),
    ]
    let raw: ConfigKeys.Entry = ConfigKeys.Entry([0xef, 0xbb, 0xbf] + file + [0x0a], mark: .string)
    for entries in [leaves, ["flags/a": ConfigKeys.Entry(file)], ["flags/a": raw]] {
      var keys: ConfigKeys = ConfigKeys(prefix: "/p/")
      keys.entries = entries
      #expect(try FlagSet(keys).json(selector: "flags/a") == #"{"flags":{"x":{\#(flag)}}}"#)
    }
  }
}
