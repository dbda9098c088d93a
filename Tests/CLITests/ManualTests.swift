import Foundation
import TestSupport
import Testing

/// Tests that the manual describes the program as it is.
struct ManualTests {
  private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent()

  private static func script(_ name: String) -> String {
    root.appendingPathComponent("Scripts/" + name).path
  }

  /// README.md and the pages of `Documentation/` with examples for a shell.
  ///
  /// - Parameter timed: True for the pages with a comment `<!--timed: LIMIT-->`, and false for the others.
  private static func pages(timed: Bool) throws -> [String] {
    let folder = root.appendingPathComponent("Documentation")
    let names = try FileManager.default.subpathsOfDirectory(atPath: folder.path)
      .filter { $0.hasSuffix(".md") }.map { "Documentation/" + $0 }
    return try (["README.md"] + names.sorted()).filter { name in
      let text = try String(contentsOf: root.appendingPathComponent(name), encoding: .utf8)
      let hasExamples: Bool = text.contains("```sh\n") || text.contains("\n<!--check:")
      return hasExamples && text.contains("\n<!--timed: ") == timed
    }
  }

  @Test(.slow, .needsNamespaces, arguments: try pages(timed: false))
  func everyExampleWorks(page: String) async throws {
    try await runExamples(of: page)
  }

  @Test(
    .slow, .timed("each page names its limit"), .needsNamespaces,
    arguments: try pages(timed: true))
  func everyTimedExampleWorks(page: String) async throws {
    try await runExamples(of: page)
  }

  /// Runs the examples of a page in order, as `Scripts/manual.py` describes.
  private func runExamples(of page: String) async throws {
    let (status, output) = try await executeOnThread(
      "python3",
      [Self.script("manual.py"), configsyncProgram, Self.root.appendingPathComponent(page).path])
    #expect(status == 0, "\(output.suffix(4000))")
  }

  @Test func thePageOfCommandsCanBeBuilt() async throws {
    let (status, output) = try await executeOnThread(
      "python3", [Self.script("commands.py"), configsyncProgram])
    #expect(status == 0)
    #expect(output.contains("\n### configsync member add\n"))
  }
}
