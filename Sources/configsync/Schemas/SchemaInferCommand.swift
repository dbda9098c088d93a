import ArgumentParser
import Compiler
import ConfigModel
import Foundation
import GitSource

struct SchemaInferCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "infer",
    abstract: "Print a first JSON Schema for the documents in the working tree.",
    discussion: """
      The schema has the names and types of the merged documents, and no values.

      Exits with 1 if nothing matches or the repository is invalid.

      Example:
        configsync schema infer '*/api.yaml' > schemas/api.json
      """)

  @Argument(help: "A pattern, as in a rule under 'files'.")
  var pattern: String

  @Flag(help: "Refuse names that no document has today.")
  var closed: Bool = false

  @OptionGroup var repository: RepositoryOptions
  @OptionGroup var color: ColorOptions

  func run() async throws {
    let repository: GitRepository = try repository.open()
    let tree: SourceTree = try await repository.sourceTree(at: nil)
    let inference: SchemaInference
    do {
      inference = try SchemaInference(matching: pattern, in: tree, isClosed: closed)
    } catch {
      switch error {
      case .malformedPattern(let reason):
        throw ValidationError("the pattern is malformed: \(reason)")
      case .noMatch:
        throw CommandFailure(
          .no, "no document matches '\(pattern)': patterns are relative to 'root'")
      case .invalid(let compilation):
        printError(
          render(compilation, of: tree, in: repository.directory, color.style(of: STDERR_FILENO)))
        throw CommandFailure(.no, "the working tree is invalid")
      }
    }
    print(inference.text, terminator: "")
    for (path, types) in inference.conflicts {
      printError(
        printableLine(
          "configsync: note: \(path) has several types: \(types.joined(separator: ", "))"))
    }
    printError(
      """
      configsync: documents read: \(inference.documentCount). Save the schema, and set it in the first rule under 'files' that matches them:
        - {match: \(Quoting.double(pattern)), schema: PATH}
      """)
  }
}
