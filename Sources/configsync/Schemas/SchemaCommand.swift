import ArgumentParser
import Compiler
import JSONSchema

struct SchemaCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema",
    abstract: "Print the JSON Schema of a config file, or infer one for your own files.",
    discussion: """
      In a repository, save schemas under names that start with a dot, so that they are not \
      published as keys.

      'infer' prints a first schema for the merged documents in the working tree, with their names \
      and types and no values. It exits with 1 if nothing matches or the repository is invalid.

      Examples:
        configsync schema infer '*/api.yaml' > schemas/api.json
        configsync schema run.yaml > .run.schema.json
      Then add this line to the top of run.yaml:
        # yaml-language-server: $schema=.run.schema.json
      """)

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

  /// A kind of file, or the word `infer`.
  struct Subject: ExpressibleByArgument {
    static let allValueStrings: [String] = File.allCases.map(\.rawValue) + ["infer"]
    static var defaultCompletionKind: CompletionKind { .list(allValueStrings) }

    /// Nil for `infer`.
    var kind: File? = .configuration
    var defaultValueDescription: String { kind?.rawValue ?? "infer" }

    init() {}

    init?(argument: String) {
      kind = File(argument: argument)
      guard kind != nil || argument == "infer" else { return nil }
    }
  }

  @Argument(
    help: """
      The kind of file. run.yaml and render.yaml are the --config of those commands. \
      encryption.yaml, issuers.yaml and etcd.yaml are the server's --encryption-config, \
      --oidc-config and --config-file.
      """)
  var file = Subject()

  @Argument(help: "With infer: a pattern, as in a rule under 'files'.")
  var pattern: String?

  @Flag(help: "With infer: refuse names that no document has today.")
  var closed: Bool = false

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var color: ColorOptions

  func run() async throws {
    switch (file.kind, pattern) {
    case (let kind?, nil) where !closed: print(kind.schema, terminator: "")
    case (nil, let pattern?): try await infer(matching: pattern)
    case (nil, nil): throw ValidationError("'infer' needs a pattern")
    default: throw ValidationError("only 'infer' takes a pattern and --closed")
    }
  }
}
