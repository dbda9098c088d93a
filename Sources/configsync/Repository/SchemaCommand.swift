import ArgumentParser
import Compiler
import JSONSchema

struct SchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema",
    abstract: "Print the JSON Schema for configsync.yaml, access.yaml or feature flags.",
    discussion: """
      Example:
        configsync schema > configsync.schema.json
      Then add this line to configsync.yaml:
        # yaml-language-server: $schema=configsync.schema.json
      """)

  enum File: String, ExpressibleByArgument, CaseIterable {
    case configuration = "configsync.yaml"
    case access = "access.yaml"
    case flags
  }

  @Argument(help: "configsync.yaml, access.yaml or flags.")
  var file = File.configuration

  func run() {
    switch file {
    case .configuration: print(ConfigurationSchema.configuration, terminator: "")
    case .flags: print(FlagSchema.text, terminator: "")
    case .access: print(ConfigurationSchema.access, terminator: "")
    }
  }
}
