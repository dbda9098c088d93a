import ArgumentParser
import Compiler
import JSONSchema

struct SchemaCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema",
    abstract: "Print the JSON Schema of a config file, or infer one for your own files.",
    discussion: """
      In a repository, save schemas under names that start with a dot, so that they are not \
      published as keys.

      Example:
        configsync schema run.yaml > .run.schema.json
      Then add this line to the top of run.yaml:
        # yaml-language-server: $schema=.run.schema.json
      """, subcommands: [Show.self, SchemaInferCommand.self], defaultSubcommand: Show.self)

  enum File: String, ExpressibleByArgument, CaseIterable {
    case configuration = "configsync.yaml"
    case access = "access.yaml"
    case flags
    case reconciler = "run.yaml"
    case render = "render.yaml"
    case encryption = "encryption.yaml"
    case issuers = "issuers.yaml"
    case etcd = "etcd.yaml"
    case contexts = "contexts.yaml"

    /// Accepts a name without its extension, and a path that ends with the name.
    init?(argument: String) {
      let name: String = String(argument.split(separator: "/").last ?? "")
      guard let file: File = File(rawValue: name) ?? File(rawValue: name + ".yaml") else {
        return nil
      }
      self = file
    }

    var schema: String {
      switch self {
      case .configuration: ConfigurationSchema.configuration
      case .access: ConfigurationSchema.access
      case .flags: FlagSchema.text
      case .reconciler: SchemaNode.reconciler.text + "\n"
      case .render: SchemaNode.render.text + "\n"
      case .encryption: SchemaNode.encryption.text + "\n"
      case .issuers: SchemaNode.issuers.text + "\n"
      case .etcd: SchemaNode.etcd.text + "\n"
      case .contexts: SchemaNode.contexts.text + "\n"
      }
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Print the JSON Schema of a config file, for editors.",
      discussion: """
        Example:
          configsync schema show access.yaml
        """)

    @Argument(
      help: """
        The kind of file. run.yaml and render.yaml are the --config of those commands. \
        encryption.yaml, issuers.yaml and etcd.yaml are the server's --encryption-config, \
        --oidc-config and --config-file.
        """)
    var file = File.configuration

    func run() { print(file.schema, terminator: "") }
  }
}
