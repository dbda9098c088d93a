import Records
import Testing

struct PrintedCommandsTests {
  @Test(arguments: [
    (
      "run 'configsync resume --reason TEXT'",
      "run 'configsync resume --reason TEXT --source s --context c'"
    ),
    ("fix: configsync rollback abc", "fix: configsync rollback abc --source s --context c"),
    ("'configsync sync --source other'", "'configsync sync --source other --context c'"),
    (
      "'configsync show abc' and 'configsync log'",
      "'configsync show abc --context c' and 'configsync log --context c'"
    ),
    ("'configsync exec --prefix /a/ -- b'", "'configsync exec --prefix /a/ --context c -- b'"),
    ("'configsync compact --help'", nil), ("error: configsync can't tell", nil),
    ("'configsync wait abc'", nil), ("'configsync validate'", nil),
    ("the configsync status page", nil), ("an open 'configsync status", nil),
  ])
  func aCommandNamesWhatItActsOn(text: String, completed: String?) {
    let commands = PrintedCommands(source: "s", context: "c")
    #expect(commands.completing(text) == completed ?? text)
    #expect(commands.completing(completed ?? text) == completed ?? text)
  }
}
