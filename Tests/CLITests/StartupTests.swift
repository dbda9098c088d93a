import ArgumentParser
import Testing

@testable import configsync

struct StartupTests {
  /// ArgumentParser derives a missing name with `String(describing:)`, which scans all protocol
  /// conformances in the binary. Every invocation would pay for that, whichever command it runs.
  @Test func everyCommandHasAnExplicitName() {
    var pending: [any ParsableCommand.Type] = [ConfigSync.self]
    while let command: any ParsableCommand.Type = pending.popLast() {
      #expect(command.configuration.commandName != nil, "\(String(reflecting: command))")
      pending += command.configuration.subcommands
    }
  }
}
