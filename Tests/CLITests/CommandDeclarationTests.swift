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
