import ArgumentParser
import Testing

@testable import configsync

struct RepeatedFlagsTests {
  private func warnings(_ arguments: [String], _ definitions: [RepeatedFlags.Definition])
    -> [String]
  {
    let flags: RepeatedFlags = RepeatedFlags(arguments)
    return flags.mayHaveRepetitions ? flags.warnings(among: definitions) : []
  }

  private func commands(below command: any ParsableCommand.Type) -> [any ParsableCommand.Type] {
    let children: [any ParsableCommand.Type] = command.configuration.subcommands
    return children.isEmpty ? [command] : children.flatMap(commands)
  }

  @Test func everyOptionOfEveryCommandIsUsedOrReported() throws {
    var count: Int = 0
    for command in commands(below: ConfigSync.self) {
      let all: [RepeatedFlags.Definition] = try RepeatedFlags.definitions(of: command)
      for option in all where option.kind == "option" {
        let names: [String] = (option.names ?? []).map {
          ($0.name.count == 1 ? "-" : "--") + $0.name
        }
        for (first, second) in names.flatMap({ first in names.map { (first, $0) } }) {
          let found: [String] = warnings([first, "canary", second + "=b"], [option])
          #expect(found.count == (option.isRepeating ? 0 : 1), "\(command) \(first) \(second)")
          #expect(!found.joined().contains("canary"))
          #expect(warnings([first, "a", second, "a"], [option]).isEmpty)
          #expect(warnings([first, "a", "--", second, "b"], [option]).isEmpty)
          count += 1
        }
      }
    }
    #expect(count > 1000)
  }

  @Test func combinedShortFlagsCount() throws {
    let all: [RepeatedFlags.Definition] = try RepeatedFlags.definitions(of: GetCommand.self)
    #expect(
      warnings(["get", "-po", "json", "/", "--output", "yaml", "--prefix"], all) == [
        "--output takes one value but was given 2; using the last"
      ])
  }
}
