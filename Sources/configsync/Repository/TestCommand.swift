import ArgumentParser
import Compiler
import ConfigModel
import Foundation
import GitSource

struct TestCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "test", abstract: "Run the repository's policy tests.",
    discussion: """
      Test files end in _test.jsonnet. Each evaluates to an object whose fields are tests. A test \
      passes if it is true, or {actual: …, expected: …} with equal values.

      Exits with 1 if a test fails, and 2 if the repository can't be read.

      Example:
        configsync test my-config
      """)

  @OptionGroup var folder: FolderOptions

  @Option(help: "A branch, tag, commit, revision or time. Default: the working tree.")
  var rev: String?

  @Option(name: .shortAndLong, help: "text, json or junit.")
  var output = Format.text

  @OptionGroup var color: ColorOptions

  enum Format: String, ExpressibleByArgument, CaseIterable {
    case text, json, junit
  }

  private struct Outcome: Encodable {
    var file: String
    var name: String
    var ok: Bool
    var line: Int?
    var message: String?
  }

  private struct Report: Encodable {
    var ok: Bool
    var tests: [Outcome]
  }

  func run() async throws {
    let repository: GitRepository = try folder.open()
    var results: [PolicyTestResult] = PolicyTests.run(try await repository.sourceTree(at: rev))
    for index in results.indices {
      results[index].file = repository.directory.prefix + results[index].file
      results[index].failure = results[index].failure.map(repository.directory.qualified)
    }
    let failures = results.compactMap(\.failure)
    if let finding = failures.first(where: { $0.code == .jsonnetUnavailable }) {
      throw CommandFailure(.unknown, finding.message)
    }
    switch output {
    case .junit: print(JUnitReport.render(results), terminator: "")
    case .json:
      try printJSON(
        Report(
          ok: failures.isEmpty,
          tests: results.map { result in
            Outcome(
              file: result.file, name: result.name, ok: result.failure == nil,
              line: result.failure?.span.start.line, message: result.failure?.message)
          }))
    case .text: show(results)
    }
    if !failures.isEmpty { throw CommandFailure(.no, "") }
  }

  private func show(_ results: [PolicyTestResult]) {
    for result in results {
      let name = result.name.isEmpty ? result.file : "\(result.file): \(result.name)"
      guard let failure = result.failure else {
        print("ok    \(printableLine(name))")
        continue
      }
      print("\(color.style().red("FAIL"))  \(printableLine(name))")
      let start = failure.span.start
      print(
        "      \(printableLine(failure.span.file)):\(start.line):\(start.column): "
          + printableLine(failure.message))
    }
    let failed = results.count { $0.failure != nil }
    if results.isEmpty {
      print("no tests found: test files must end in '_test.jsonnet'")
    } else {
      print("\(results.count - failed) passed, \(failed) failed")
    }
  }
}
