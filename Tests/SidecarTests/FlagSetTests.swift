import ConfigSyncClient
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
    (["a": file, "b": file], "/f/b: 'a' has the flag 'x', too"),
    (["a/flags/x/state": "ENABLED"], "/f/a/flags/x: "),
    (["a/replicas": "3"], "/f/a/replicas: expected a document"),
    (["a": file.replacing("ENABLED", with: "on")], "/f/a/flags/x/state: "),
    (["a": file.replacing(#":"a""#, with: #":"b""#)], "/f/a: the flag 'x' has no variant 'b'"),
    (["secret": file], "/f/secret: flags are served to anyone"),
  ])
  func flagsThatAProviderCanNotUseAreRejected(values: [String: String], reason: String) {
    let error = #expect(throws: ConfigRejection.self) {
      try FlagSet(ConfigKeys(prefix: "/f/", values: values, secrets: ["secret"]))
    }
    #expect(error?.description.hasPrefix(reason) == true, "\(error as Any)")
  }
}
