import Compiler
import ConfigModel
import Foundation
import TestSupport
import Testing

/// Compiles the repositories in `Fixtures` and compares the keys or findings with the expected
/// ones.
struct FixtureTests {
  @Test func everyRepositoryGivesWhatItsFixtureSays() throws {
    var (count, errors) = (0, 0)
    for script in try Script.all(beside: #filePath) {
      // The other fixtures expect keys or errors, but no warnings or notes.
      let isComplete = script.url.lastPathComponent == "warnings.txt"
      let found = script.cases.map { FixtureTests.describe($0.files, allFindings: isComplete) }
      if Script.mustUpdate { try script.update(found) }
      for (item, lines) in zip(script.cases, found) {
        count += 1
        if item.expected.contains(where: FixtureTests.isFinding) { errors += 1 }
        #expect(
          FixtureTests.agree(item.expected, lines),
          """
          \(script.url.lastPathComponent): \(item.name)
          expected:
          \(item.expected.joined(separator: "\n"))
          found:
          \(lines.joined(separator: "\n"))
          """)
      }
    }
    #expect(count >= 400, "the fixtures are read")
    #expect(
      2 * errors >= count, "at least as many end in an error as give keys: \(errors) of \(count)")
  }

  /// Returns true if a line is a finding (`PLACE CODE`), not a key with its value (`KEY = VALUE`).
  private static func isFinding(_ line: String) -> Bool {
    let words = line.split(separator: " ")
    return words.count >= 2 && words[1] != "="
      && DiagnosticCode(rawValue: String(words[1])) != nil
  }

  static func describe(
    _ files: [(path: String, bytes: [UInt8])], allFindings: Bool = false
  ) -> [String] {
    let tree = SourceTree(
      files.map { file in
        SourceTree.File(path: file.path, byteCount: file.bytes.count) { file.bytes }
      })
    let compilation = compile(tree)
    var lines: [String] = []
    if let keySpace = compilation.keySpace {
      lines = keySpace.items.map { path, item in
        let value = Script.escape(item.value)
        return value.isEmpty ? "\(path) =" : "\(path) = \(value)"
      }
      if !allFindings { return lines }
    }
    let shown = compilation.diagnostics.filter { allFindings || $0.severity == .error }
    return lines
      + shown.map { diagnostic in
        let (start, end) = (diagnostic.span.start, diagnostic.span.end)
        let place = "\(diagnostic.span.file):\(start.line):\(start.column)"
        let stretch = start == end ? "" : "-\(end.line):\(end.column)"
        let related = diagnostic.related.map {
          " related \($0.span.file):\($0.span.start.line):\($0.span.start.column)"
        }.joined()
        return "\(place)\(stretch) \(diagnostic.code.rawValue)\(related)"
      }
  }

  /// Returns true if the lines are equal. An expected finding may leave out the end of its span,
  /// its column and the related places.
  static func agree(_ expected: [String], _ found: [String]) -> Bool {
    expected.count == found.count
      && zip(expected, found).allSatisfy { expected, found in
        // Swift's `==` treats composed and decomposed characters as equal, so bytes are compared.
        expected.utf8.elementsEqual(found.utf8) || isLessPrecise(expected, than: found)
      }
  }

  private static func isLessPrecise(_ expected: String, than found: String) -> Bool {
    let expectedWords = expected.split(separator: " ")
    let foundWords = found.split(separator: " ")
    guard expectedWords.count >= 2, foundWords.count >= expectedWords.count,
      !expected.contains(" = "), expectedWords.dropFirst() == foundWords[1..<expectedWords.count]
    else { return false }
    let place = expectedWords[0]
    return foundWords[0] == place || foundWords[0].hasPrefix(place + ":")
      || foundWords[0].hasPrefix(place + "-")
  }
}
