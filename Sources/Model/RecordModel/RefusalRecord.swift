import BinaryCoding

/// The record that the store keeps of a refused commit.
public struct RefusalRecord: Hashable, Sendable, Codable {
  public struct Finding: Hashable, Sendable, Codable {
    public var code: String
    public var file: String
    public var line: Int
    public var column: Int
    public var message: String
    /// The column after the wrong part; nil if that ends on another line.
    public var endColumn: Int?
    public var hint: String?
    /// The text of the line and its two neighbours; nil if it might show a secret.
    public var lines: [Line]?
  }

  public struct Line: Hashable, Sendable, Codable {
    public var number: Int
    public var text: String
  }

  /// The maximum number of findings in a record; `findingCount` counts all of them.
  public static let limit = 20
  /// The size at which a quoted line is cut, and the size past which a file is not quoted.
  private static let lineBytes = 240
  private static let fileBytes = 1 << 20

  public var facts: CommitFacts
  public var findings: [Finding]
  public var findingCount: Int
  /// The time of the refusal in the format of RFC 3339; nil in records of versions that did not
  /// store it.
  public var refusedAt: String?
  /// True if the commit doesn't concern the source, and only has the errors of earlier ones; otherwise nil.
  package var isUnrelated: Bool?

  /// - Parameter tree: the files to quote; nil to quote none.
  public init(
    facts: CommitFacts, diagnostics: [Diagnostic], in tree: SourceTree? = nil,
    refusedAt: String? = nil
  ) {
    self.refusedAt = refusedAt
    let errors = diagnostics.filter { $0.severity == .error }
    self.facts = facts
    findingCount = errors.count
    findings = errors.prefix(RefusalRecord.limit).map { diagnostic in
      var finding = Finding(diagnostic)
      finding.lines = tree?.file(at: diagnostic.span.file).flatMap {
        RefusalRecord.lines(at: diagnostic.span, of: $0, errors)
      }
      return finding
    }
  }

  /// Adds the lines that `withholdFileContents` has removed.
  ///
  /// - Parameter tree: the files of the refused commit.
  package mutating func quote(from tree: SourceTree) {
    let errors: [Diagnostic] = findings.compactMap { finding in
      let start: SourcePosition = SourcePosition(line: finding.line, column: finding.column)
      let end: SourcePosition =
        finding.endColumn.map { SourcePosition(line: finding.line, column: $0) }
        ?? SourcePosition(line: finding.line + 1, column: 1)
      let span: SourceSpan = SourceSpan(file: finding.file, start: start, end: end)
      return DiagnosticCode(rawValue: finding.code).map { Diagnostic($0, at: span, "") }
    }
    // An error that the record lacks may be about a secret in the same file.
    guard errors.count == findingCount, errors.count == findings.count else { return }
    for (index, error) in errors.enumerated() where findings[index].lines == nil {
      findings[index].lines = tree.file(at: error.span.file).flatMap {
        RefusalRecord.lines(at: error.span, of: $0, errors)
      }
    }
  }

  private static func lines(at span: SourceSpan, of file: SourceTree.File, _ errors: [Diagnostic])
    -> [Line]?
  {
    // A finding without its line is still true.
    guard span != SourceSpan(file: span.file), file.kind == .file, file.byteCount <= fileBytes,
      let bytes = try? file.bytes()
    else { return nil }
    // A secret that is written wrongly may stand there in clear text. A schema only sees files without that.
    let isWellFormed = errors.allSatisfy {
      $0.span.file != span.file || $0.code.rawValue.hasPrefix("schema.")
    }
    let hasSecrets = ["!", "seal", "secret", "$from", "enc["].contains { mark in
      var search = WordSearch(mark)
      return search.matches(bytes)
    }
    let isExposed: Bool = errors.contains { $0.span.file == span.file && $0.code.isExposedSecret }
    guard !isExposed, isWellFormed || !hasSecrets else { return nil }
    return bytes.trimmingPrefix([0xef, 0xbb, 0xbf]).split(
      separator: 10, omittingEmptySubsequences: false
    )
    .enumerated().filter { abs($0.offset + 1 - span.start.line) <= 1 }.map { index, line in
      let text = line.prefix(lineBytes).filter { $0 != 13 }
      return Line(number: index + 1, text: String(decoding: text, as: UTF8.self))
    }
  }
}

extension RefusalRecord.Finding {
  /// Creates a finding that quotes no lines.
  package init(_ diagnostic: Diagnostic) {
    let span = diagnostic.span
    self.init(
      code: diagnostic.code.rawValue, file: span.file, line: span.start.line,
      column: span.start.column, message: diagnostic.message,
      endColumn: span.end.line == span.start.line ? span.end.column : nil,
      hint: diagnostic.hint.map { oneLine($0) })
  }
}
