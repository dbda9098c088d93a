import ConfigSyncClient
import RecordModel
import Testing

@testable import Sidecar

/// The scenario `round-trip.sh` lets other programs read random documents back.
struct TypedFormatTests {
  private func keys(document: String) -> ConfigKeys {
    var keys: ConfigKeys = ConfigKeys(prefix: "/p/app")
    keys.own = ConfigKeys.Entry(Array(document.utf8))
    return keys
  }

  @Test func marksDecideTheTypes() throws {
    var keys: ConfigKeys = ConfigKeys(
      prefix: "/p/", values: ["body": "[1, 2]", "codes/0": "a", "debug": "", "pin": "12"],
      secrets: ["pin"])
    keys.entries["body"]?.mark = .string
    keys.entries["debug"]?.mark = .null
    keys.entries["pin"]?.mark = .number
    keys.maps = ["codes"]
    #expect(
      try Document(keys).json == #"{"body":"[1, 2]","codes":{"0":"a"},"debug":null,"pin":12}"#)
  }

  @Test(arguments: [
    (FileFormat.yaml, "db:\n  hosts: []\n  tls: null\nextras: {}\n"),
    (.properties, "db.hosts=\ndb.tls=\nextras=\n"),
    (.dotenv, "DB_HOSTS='[]'\nDB_TLS=''\nEXTRAS='{}'\n"),
  ])
  func aDocumentKeepsItsEmptyValues(format: FileFormat, text: String) throws {
    #expect(
      try format.text(of: keys(document: #"{"db":{"hosts":[],"tls":null},"extras":{}}"#)) == text)
  }

  @Test(arguments: [FileFormat.toml, .properties])
  func aFormatOfNamesRefusesAList(format: FileFormat) {
    let error = #expect(throws: ConfigRejection.self) { try format.text(of: keys(document: "[1]")) }
    #expect(error?.description.contains("needs a map") == true)
  }

  @Test(arguments: [
    ("$2y$10$ #\n\"", "'$2y$10$ #\n\"'"), ("it's $5", "\"it's $5\""), (#"C:\dir\"#, #"C:\dir\"#),
    (#"{"a":"it's"}"#, #"{"a":"it's"}"#),
  ])
  func dotenvChoosesQuotesThatNeedNoEscape(value: String, text: String) throws {
    #expect(try EnvQuoting.dotenv(value, of: "/p/a") == text)
  }

  @Test(arguments: ["canary\r", "${canary}", "it's $canary", "'canary\"", #"canary'\$"#])
  func dotenvRefusesWithoutQuotingTheValue(value: String) {
    let error = #expect(throws: ConfigRejection.self) { try EnvQuoting.dotenv(value, of: "/p/a") }
    #expect(error?.description.hasPrefix("/p/a: dotenv can't represent") == true)
    #expect(error?.description.contains("canary") == false)
  }
}
