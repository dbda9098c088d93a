import ConfigSyncClient
import RecordModel
import Testing

@testable import Sidecar

/// Tests of the bytes that an output gets.
struct RenderOutputTests {
  private func text(_ keys: ConfigKeys, to path: String, prefixes: [String]? = nil) throws -> String
  {
    let output: RenderOutput = RenderOutput(
      path: path, prefixes: prefixes ?? keys.all.map(\.ownKey))
    return String(decoding: try output.bytes(of: keys), as: UTF8.self)
  }

  @Test(arguments: [[], [0xff, 0, 0xfe], Array("\u{feff}a\r\n".utf8), Array("1.10".utf8)])
  func aSingleKeyIsWrittenByteForByte(_ bytes: [UInt8]) throws {
    for path in ["", "x", "x.json", "x.yaml", ".env"] {
      let output: RenderOutput = RenderOutput(path: path, prefixes: ["/p/x"])
      #expect(try output.bytes(of: ConfigKeys(key: "/p/x", bytes)) == bytes)
    }
  }

  @Test func aRawFileThatSpellsJSONIsNotRewritten() throws {
    let json: String = #"{"b":1,"a":2}"#
    #expect(try text(ConfigKeys(key: "/p/x.json", Array(json.utf8)), to: "y.json") == json)
    var marked: ConfigKeys = ConfigKeys(key: "/p/x", Array(json.utf8))
    marked.own?.mark = .string
    #expect(try text(marked, to: "y.yaml") == json)
  }

  @Test func aDocumentHasNoOuterMap() throws {
    #expect(
      try text(ConfigKeys(key: "/p/x", Array(#"{"a":"1"}"#.utf8)), to: "x.yaml") == "a: \"1\"\n")
  }

  @Test func keysBelowAPrefixWinOverTheKeyOfThatName() throws {
    var keys: ConfigKeys = ConfigKeys(key: "/p", Array("own".utf8))
    keys.entries["a"] = ConfigKeys.Entry(Array("1".utf8))
    #expect(try text(keys, to: "x.yaml") == "a: 1\n")
  }

  @Test func eachOutputHasItsOwnPrefixesInItsOwnOrder() throws {
    var keys: ConfigKeys = ConfigKeys(prefix: "/a/", values: ["x": "1", "y": "1"])
    keys.others = [ConfigKeys(prefix: "/b/", values: ["x": "2"]), ConfigKeys(prefix: "/c/")]
    #expect(try text(keys, to: "o.yaml", prefixes: ["/a/", "/b/"]) == "x: 2\n\"y\": 1\n")
    #expect(try text(keys, to: "o.yaml", prefixes: ["/b/", "/a/"]) == "x: 1\n\"y\": 1\n")
    #expect(try text(keys, to: "o.yaml", prefixes: ["/b"]) == "x: 2\n")
    #expect(throws: ConfigRejection(emptyPrefix: "/c/")) {
      try text(keys, to: "o.yaml", prefixes: ["/a/", "/c/"])
    }
  }

  @Test func aLaterKeyOverridesOnlyOneOfTheSameName() async throws {
    var keys: ConfigKeys = ConfigKeys(key: "/base/motd", Array("one".utf8))
    keys.others = [ConfigKeys(key: "/eu/motd", Array("two".utf8))]
    #expect(try text(keys, to: "motd") == "two")
    keys.others = [ConfigKeys(key: "/eu/other", Array("two".utf8))]
    let raw: RenderOutput = RenderOutput(
      path: "x", prefixes: keys.all.map(\.ownKey), encoding: .raw)
    #expect(await failure { _ = try raw.bytes(of: keys) }.contains("writes one key"))
  }

  @Test func aJobFollowsEachPrefixOnce() {
    let outputs: [RenderOutput] = [["/a/", "/b"], ["/b/", "/a"]].map {
      RenderOutput(path: "x", prefixes: $0)
    }
    #expect(RenderJob(outputs: outputs).prefixes == ["/a", "/b"])
  }

  @Test(arguments: [
    "..", "../x", "a/../../x", ".", "a//b", "/etc/x", "a/", "", "..data", "a\0b",
    String(repeating: "é", count: 128), String(repeating: "a/", count: 600) + "a",
  ])
  func aKeyThatCannotBeAFileIsRejected(_ name: String) async {
    let keys: ConfigKeys = ConfigKeys(prefix: "/p/", values: [name: "1", "fine": "2"])
    #expect(
      await failure { _ = try DirectoryContents.files(of: keys) }.contains(
        "can't be written as a file"))
  }

  @Test func anEscapedSlashStaysInOneFileName() async throws {
    func names(_ names: String...) throws -> [String] {
      let values: [String: String] = Dictionary(uniqueKeysWithValues: names.map { ($0, "") })
      return try DirectoryContents.files(of: ConfigKeys(prefix: "/p/", values: values)).keys
        .sorted()
        .map(\.description)
    }
    #expect(try names("a/..%2F..%2Fx", "100%25", ".env") == [".env", "100%", "a/..%2F..%2Fx"])
    #expect(await failure { _ = try names("a%2Fb", "a%252Fb") }.contains("same file name"))
    #expect(await failure { _ = try names("a", "a/b") }.contains("another key's file"))
  }

  @Test func anEmptyMapIsAnEmptyPrefixUnlessItIsAskedFor() throws {
    let empty: [UInt8] = Array("{}".utf8)
    var keys: ConfigKeys = ConfigKeys(key: "/p/api", empty)
    for encoding: RenderOutput.Encoding in [.automatic, .format(.json), .directory] {
      let output: RenderOutput = RenderOutput(
        path: "x.json", prefixes: ["/p/api"], encoding: encoding)
      #expect(throws: ConfigRejection(emptyPrefix: "/p/api/")) { try output.selection(from: keys) }
    }
    var outputs: [RenderOutput] = Array(
      repeating: RenderOutput(path: "x.json", prefixes: ["/p/api"]), count: 3)
    outputs[0].isValue = true
    outputs[1].allowsEmpty = true
    outputs[2].encoding = .raw
    for output in outputs { #expect(try output.bytes(of: keys).starts(with: empty)) }
    keys.own?.mark = .string
    #expect(try text(keys, to: "x.json") == "{}")
    #expect(try text(ConfigKeys(key: "/p/raw.json", empty), to: "x.json") == "{}")
  }
}
