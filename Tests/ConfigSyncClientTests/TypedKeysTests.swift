import RecordModel
import TestSupport
import Testing

@testable import ConfigSyncClient

struct TypedKeysTests {
  private func keys(
    prefix: String = "/p/", values: [String: String], marks: [String: TypeMark] = [:]
  ) -> ConfigKeys {
    var keys: ConfigKeys = ConfigKeys(prefix: prefix, values: values)
    for (name, mark) in marks { keys.entries[ExactText(name)]?.mark = mark }
    return keys
  }

  @Test func aKeyHasTheTypeOfItsMark() {
    let keys: ConfigKeys = keys(
      values: ["version": "1.10", "port": "80", "debug": "", "body": "{}", "hosts": "[]"],
      marks: ["version": .string, "debug": .null, "body": .string])
    #expect(
      ["version", "port", "debug", "body", "hosts", "none"].map(keys.kind(of:)) == [
        .string, .number, .null, .string, .list, nil,
      ])
  }

  @Test func onlyStrictDecodingRefusesToConvert() throws {
    struct Settings: Decodable, Equatable {
      var port: Int
      var limits: [String: Int]
      var debug: String?
    }
    let keys: ConfigKeys = keys(
      values: ["port": "80", "limits": #"{"a":1}"#, "debug": ""],
      marks: ["port": .string, "limits": .string, "debug": .null])
    #expect(try keys.decode() == Settings(port: 80, limits: ["a": 1], debug: nil))
    let error = #expect(throws: ConfigRejection.self) { try keys.decodeStrictly(Settings.self) }
    #expect(error?.description.hasPrefix("/p/port: expected an integer") == true)
  }

  @Test func strictDecodingTellsAMapFromAList() throws {
    var keys: ConfigKeys = keys(values: ["codes/0": "ok", "codes/1": "failed"])
    #expect(try keys.decodeStrictly() == ["codes": ["ok", "failed"]])
    keys.maps = ["codes"]
    #expect(throws: ConfigRejection.self) { try keys.decodeStrictly([String: [String]].self) }
    #expect(try keys.decodeStrictly() == ["codes": ["0": "ok", "1": "failed"]])
  }

  @Test func aLaterPrefixReplacesKeysAndWholeLists() {
    var base: ConfigKeys = keys(
      values: ["port": "80", "name": "a", "hosts/0": "a", "hosts/1": "b", "codes/1": "failed"])
    var later: ConfigKeys = keys(
      prefix: "/q/", values: ["port": "81", "hosts/0": "c", "codes/0": "ok"],
      marks: ["port": .string])
    later.maps = ["codes"]
    base.others = [later]
    let merged: ConfigKeys = base.merged()
    #expect(merged.names == ["codes/0", "codes/1", "hosts/0", "name", "port"])
    #expect(merged.entries["port"] == ConfigKeys.Entry(Array("81".utf8), mark: .string))
    #expect(merged.maps == ["codes"])
  }

  @Test func onlyAMarkThatChangesTheTypeIsAChange() {
    let plain: ConfigKeys = keys(values: ["name": "a", "port": "80"])
    #expect(
      plain.hasValues(of: keys(values: ["name": "a", "port": "80"], marks: ["name": .string])))
    #expect(
      !plain.hasValues(of: keys(values: ["name": "a", "port": "80"], marks: ["port": .string])))
  }

  @Test func theCacheKeepsTypesAndAllPrefixes() throws {
    let folder: TemporaryFolder = try TemporaryFolder()
    let cache: CacheFile = CacheFile(settings: .init(file: folder.path + "/cache"))
    var written: ConfigKeys = keys(values: ["codes/0": "1"], marks: ["codes/0": .string])
    written.maps = ["codes"]
    written.others = [ConfigKeys(prefix: "/q")]
    written.others[0].own = ConfigKeys.Entry([0xff])
    try cache.write(written)
    #expect(try cache.read(prefix: "/p/", others: ["/q"]) == written)
    #expect(throws: (any Error).self) { try cache.read(prefix: "/p/") }
  }
}
