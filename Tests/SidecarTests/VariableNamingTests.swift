import ConfigSyncClient
import RecordModel
import Testing

@testable import Sidecar

struct VariableNamingTests {
  private func keys(_ names: [String]) -> ConfigKeys {
    ConfigKeys(prefix: "/p/", values: Dictionary(uniqueKeysWithValues: names.map { ($0, "x") }))
  }

  @Test(arguments: [
    (Variables.Naming(), "DB_READ_HOST"), (Variables.Naming(letterCase: .keep), "db_read_Host"),
    (Variables.Naming(start: "app_", separator: "__"), "app_DB__READ_HOST"),
  ])
  func aKeyBecomesAName(naming: Variables.Naming, name: String) throws {
    #expect(try Variables(keys(["db/read-Host"]), naming: naming).all.map(\.name) == [name])
  }

  @Test(arguments: [
    (["ftp_proxy", "FTP_PROXY"], "--variable-case keep"),
    (["a/b", "a_b"], "--variable-separator __"),
  ])
  func aCollisionNamesTheFlagThatAvoidsIt(names: [String], flag: String) {
    let error: ConfigRejection? = #expect(throws: ConfigRejection.self) {
      try Variables(keys(names))
    }
    #expect(error?.description.hasSuffix(flag) == true)
  }

  @Test func onlyNamesThatLookCaseSensitiveCauseAWarning() {
    let found: ConfigKeys = keys(["PKR_VAR_zone", "https_proxy", "max_size", "maxSize", "PORT_1"])
    #expect(Variables.Naming().namesLosingCase(in: found) == ["PKR_VAR_zone", "https_proxy"])
    #expect(Variables.Naming(letterCase: .keep).namesLosingCase(in: found).isEmpty)
  }

  @Test func aNullIsEmptyAndOnlyNULIsRefused() throws {
    var found: ConfigKeys = ConfigKeys(prefix: "/p/")
    found.entries[ExactText("a")] = ConfigKeys.Entry([0xff, 0x27])
    found.entries[ExactText("b")] = ConfigKeys.Entry([], mark: .null)
    let variables: Variables = try Variables(found, holding: .bytes)
    #expect(try variables.environment() == ["A": [0xff, 0x27], "B": []])
    #expect(variables.scriptBytes == Array("A='".utf8) + [0xff] + Array("'\\'''\nB=''\n".utf8))
    #expect(throws: ConfigRejection.self) { try Variables(found) }
    found.entries[ExactText("a")] = ConfigKeys.Entry([0])
    #expect(throws: ConfigRejection.self) { try Variables(found, holding: .bytes) }
  }
}
