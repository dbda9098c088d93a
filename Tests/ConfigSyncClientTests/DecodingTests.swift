import Foundation
import RecordModel
import Testing

@testable import ConfigSyncClient

struct DecodingTests {
  private enum Level: String, Decodable { case debug, info }

  private struct Service: Decodable, Equatable {
    struct Host: Decodable, Equatable {
      var name: String
      var port: UInt16
    }

    var hosts: [Host] = [Host(name: "a", port: 80)]
    var version: String? = "1.10"
    var id: UInt64? = .max
    var count: Int? = 1000
    var price: Decimal? = Decimal(string: "0.10")
    var timeout: Duration? = .seconds(90)
    var start: Date? = Date(timeIntervalSince1970: 0.5)
    var level: Level? = .info
    var routes: [String: Bool]? = ["/a%2F": true]
    var absent: Double?
  }

  private static let leaves = [
    "version": "1.10", "id": "18446744073709551615", "count": "1e3", "price": "0.10",
    "timeout": "1m30s",
    "start": "1970-01-01T01:00:00.5+01:00", "level": "info", "routes/%2Fa%252F": "true",
    "unknown": "x",
  ]

  @Test(arguments: [
    ["hosts": #"[{"name":"\u0061","port":80}]"#], ["hosts/0/name": "a", "hosts/0/port": "80"],
  ])
  func segmentsAndListsNest(hosts: [String: String]) throws {
    #expect(
      try ConfigKeys(prefix: "/p", values: Self.leaves.merging(hosts) { $1 }).decode() == Service())
  }

  @Test(arguments: [
    (
      ["hosts": #"[{"name":"a"}]"#],
      "/p/hosts/0/port: expected an integer from 0 to 65535, found nothing"
    ),
    (
      ["hosts": #"[{"name":"a","port":65536}]"#],
      "/p/hosts/0/port: expected an integer from 0 to 65535"
    ),
    (["hosts": "a"], "/p/hosts: expected a list, found a string"),
    (["hosts": #"{"0":{},"2":{}}"#], "/p/hosts: expected a list, found a map"),
    (["count": "1.5"], "/p/count: expected an integer (Int), found a number"),
    (["count": "9007199254740993.0"], "/p/count: expected an integer"),
    (["count": "0755"], "/p/count: expected an integer (Int), found a string"),
    (["absent": "1e999"], "/p/absent: expected a number"),
    (["absent": "nan"], "/p/absent: expected a number"),
    (["price": "1x"], "/p/price: expected a number"),
    (["timeout": "soon"], "/p/timeout: expected a duration"),
    (["start": "2030-02-30"], "/p/start: expected a date"),
    (["start": "2030-01-01T08:00:00"], "/p/start: expected a date"),
    (["level": "loud"], "/p/level: expected Level"),
    (["version/a": "1"], "/p/version: expected a string, found a map"),
    (["routes/a": "yes"], "/p/routes/a: expected true or false, found a string"),
  ])
  func errorsNameTheKeyAndTheType(values: [String: String], reason: String) {
    let keys = ConfigKeys(prefix: "/p/", values: ["hosts": "[]"].merging(values) { $1 })
    let error = #expect(throws: ConfigRejection.self) { try keys.decode(Service.self) }
    #expect(error?.description.hasPrefix(reason) == true, "\(error as Any)")
  }

  @Test func noReasonQuotesASecret() throws {
    struct Own: Error { var value = "Y2FuYXJ5" }
    let keys = ConfigKeys(prefix: "/p/", values: ["a": #"["canary"]"#], secrets: ["a"])
    #expect(throws: ConfigRejection("expected Level, found a string", key: "/p/a")) {
      try keys.decode([String: [Level]].self)
    }
    #expect(
      ConfigRejection(ConfigRejection("canary is\nweak"), about: keys).problem == "(sealed) is weak"
    )
    #expect(ConfigRejection(Own(), about: keys).problem.hasPrefix("Own (message omitted"))
    #expect(ConfigRejection(Own(), about: ConfigKeys(prefix: "/p/")).problem.contains("Y2FuYXJ5"))
  }

  @Test(arguments: [
    "", "01", "1.", "-", "1e", "[1,]", "[,1]", "[1 2]", "[", #"{"a":1,"a":2}"#, "{1:2}", #"["\"#,
    #"["\x"]"#, " 1", "null",
    #""a""#, "true\n", "[]x",
  ])
  func aValueThatSpellsNothingElseIsAText(text: String) {
    #expect(ValueTree.stored(.init(Array(text.utf8))).typed == .string(text))
  }

  @Test func nestingHasALimit() {
    let deep = String(repeating: "[", count: 100_000) + String(repeating: "]", count: 100_000)
    #expect(JSONReader.read(Array(deep.utf8)) == nil)
    #expect(throws: ConfigRejection.self) {
      try ValueTree(ConfigKeys(prefix: "/", values: [String(repeating: "a/", count: 10_000): ""]))
    }
  }
}
