import ArgumentParser
import Compiler
import ConfigModel
import Foundation
import GitSource

extension SchemaCommand {
  func infer(matching argument: String) async throws {
    let repository: GitRepository = try repository.open()
    let tree: SourceTree = try await repository.sourceTree(at: nil)
    let file: String? =
      access(argument, F_OK) == 0
      ? repository.pathInWorkingTree(of: argument).flatMap(repository.directory.relative) : nil
    let pattern: String = SchemaInference.pattern(for: argument, file: file, in: tree)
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
      configsync: documents read: \(inference.documentCount). Save the schema, and add this rule under 'files':
        - {match: \(Quoting.double(pattern)), schema: PATH}
      """)
  }
}
