import Checkout
import Foundation
import Testing

@testable import Bootstrap

struct EditedSettingsTests {
  /// Each letter is a line.
  @Test(arguments: [
    ("abcx", "aBc", "aBcx"), ("Abc", "aBc", "ABc"), ("ac", "abcy", "acy"), ("aBcx", "aBc", "aBcx"),
    ("aXc", "aYc", nil), ("ac", "aYc", nil), ("abcx", "abcy", nil), ("aXc", "ac", nil),
  ])
  func editsAndGeneratedChangesAreMergedUnlessTheyCollide(
    edited: String, generated: String, expected: String?
  ) {
    func lines(_ letters: String) -> String { letters.map { "\($0)\n" }.joined() }
    #expect(
      LineMerge.merge(base: lines("abc"), edited: lines(edited), generated: lines(generated))
        == expected.map(lines))
  }

  @Test func anEnvironmentFileIsReadAsSystemdReadsIt() throws {
    let settings = try UnitSettings(
      of: .member, parsing: "# a\r\n; b\r\n A = \"x # y\"\r\nCONFIGSYNC_FLAGS=--a 'b c' \\\n --d")
    #expect(settings.variables["A"] == "x # y")
    #expect(settings.flags == ["--a", "b c", "--d"])
  }

  @Test(arguments: ["export A=1", "A: 1", "A=1 # one", "A=\"1", "\u{feff}A=1"])
  func aLineThatSystemdWouldMisreadIsRefused(line: String) {
    #expect(throws: OperationError.self) { try UnitSettings(of: .member, parsing: line) }
  }

  @Test func aStateFromBeforeRelaysAndWebhooksIsRead() throws {
    let json: String = """
      {"version": 1, "phase": "running", "name": "prod", "token": "t", "certificateDays": 365,
       "hosts": [{"name": "a", "address": "a"}], "repository": "https://git.example.com/c.git",
       "credentialFiles": {}, "source": "default", "prefix": "/", "reconcilerIsRoot": false, "generated": {}}
      """
    let state = try JSONDecoder().decode(BootstrapState.self, from: Data(json.utf8))
    #expect(state.machines == state.hosts)
    #expect(!state.reconcilerFile.contains("webhooks"))
  }
}
