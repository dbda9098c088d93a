import Compiler
import ConfigModel
import Foundation
import Testing

/// Generates `Documentation/reference/diagnostics.md` from the guides and the examples, and checks that it is current.
struct DiagnosticsPageTests {
  private static let tests: URL = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
  private static let introduction: String = """
    # Diagnostics

    <!-- Generated from `FindingGuide` by `UPDATE_FIXTURES=1 make test ONLY=Compiler`. -->

    A code never changes its meaning. An error refuses the commit; a warning or a note doesn't. Ambiguous text, lost overrides
    and plaintext secrets are errors only in [the commit that adds them](validation.md), and warnings once they are live. Lines and columns count from 1, and
    columns count Unicode scalars. Examples use default settings unless they show `configsync.yaml`; those for schemas share the
    one of [`schema.type`](#schematype).
    """

  /// Returns the Markdown of each example by its code.
  private func examples() throws -> [String: String] {
    let file: URL = Self.tests.appendingPathComponent("Fixtures/diagnostic-examples.md")
    let text: String = try "\n" + String(contentsOf: file, encoding: .utf8)
    var examples: [String: String] = [:]
    for section in text.components(separatedBy: "\n## ").dropFirst() {
      let code: Substring = section.prefix { $0 != "\n" }
      examples[String(code)] = section.dropFirst(code.count).trimmingCharacters(in: .newlines)
    }
    return examples
  }

  @Test func everyCodeHasAGuideAndThePageIsCurrent() throws {
    let codes: [String] = DiagnosticCode.allCases.map(\.rawValue)
    let examples: [String: String] = try examples()
    #expect(Set(FindingGuide.all.keys) == Set(codes))
    #expect(Set(examples.keys).isSubset(of: codes))
    let index: [String] = codes.sorted().map { "[\($0)](#\($0.replacing(".", with: "")))" }
    var paragraphs: [String] = [Self.introduction, index.joined(separator: " ·\n")]
    for code in codes {
      let guide: FindingGuide = try #require(FindingGuide.all[code], "\(code)")
      paragraphs += ["## " + code, guide.meaning]
      paragraphs += examples[code].map { [$0] } ?? []
      paragraphs.append("**Fix.** " + guide.cure)
    }
    let generated: String = paragraphs.joined(separator: "\n\n") + "\n"
    let page: URL = Self.tests.appendingPathComponent(
      "../../Documentation/reference/diagnostics.md")
    if ProcessInfo.processInfo.environment["UPDATE_FIXTURES"] != nil {
      try generated.write(to: page.standardized, atomically: true, encoding: .utf8)
    }
    #expect(try String(contentsOf: page, encoding: .utf8) == generated)
  }
}
