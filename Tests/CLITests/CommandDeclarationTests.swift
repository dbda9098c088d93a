import Records
import Testing

@testable import ArgumentParser
@testable import configsync

/// Runs the parser's checks for duplicate names and unusable flags. `Scripts/swift-frontend.sh`
/// removes them from the start of the debug program.
struct CommandDeclarationTests {
  @Test func everyCommandAndOptionGroupIsValid() throws {
    let all: [any ParsableArguments.Type] = declarations(in: ConfigSync.self)
    #expect(all.contains { $0 == GetCommand.self })
    #expect(all.contains { $0 == ClusterOptions.self })
    for declaration in all {
      try declaration._validate(parent: nil)
    }
  }

  /// `wait` covers all clusters of a group, so it needs only endpoints.
  @Test func aSuggestionNamesItsClusterExactlyIfItsCommandTakesOne() {
    var pending: [(words: String, command: any ParsableCommand.Type)] = [
      ("configsync", ConfigSync.self)
    ]
    while let (words, command) = pending.popLast() {
      let children = command.configuration.subcommands.filter { $0.configuration.shouldDisplay }
      pending += children.map { (words + " " + $0._commandName, $0) }
      guard children.isEmpty else { continue }
      let takesCluster: Bool = declarations(in: command).contains { $0 == ClusterOptions.self }
      let suggestion: String = "run '\(words)'"
      #expect(
        PrintedCommands(endpoints: "e").completing(suggestion)
          == (takesCluster ? "run '\(words) --endpoints e'" : suggestion))
      #expect(
        PrintedCommands(context: "c").completing(suggestion).contains("--context c")
          == (takesCluster && command != WaitCommand.self), "\(words)")
    }
  }

  @Test func aDuplicateNameIsInvalid() {
    #expect(throws: ParsableArgumentsValidationError.self) {
      try DuplicateNames._validate(parent: nil)
    }
  }

  /// Returns a type with its subcommands and option groups, at any depth.
  private func declarations(in type: any ParsableArguments.Type) -> [any ParsableArguments.Type] {
    let subcommands: [any ParsableArguments.Type] =
      (type as? any ParsableCommand.Type)?.configuration.subcommands ?? []
    let groups: [any ParsableArguments.Type] = Mirror(reflecting: type.init()).children
      .compactMap { ($0.value as? any AnyOptionGroup)?.declaration }
    return [type] + (subcommands + groups).flatMap(declarations(in:))
  }
}

private struct DuplicateNames: ParsableArguments {
  @Flag(name: .short) var verbose: Bool = false
  @Flag(name: .short) var verify: Bool = false
}

private protocol AnyOptionGroup {
  var declaration: any ParsableArguments.Type { get }
}

extension OptionGroup: AnyOptionGroup {
  fileprivate var declaration: any ParsableArguments.Type { Value.self }
}
