public import ConfigModel

/// A report of findings in the format SARIF 2.1.0 (OASIS), which code hosts show beside the lines.
public struct SARIFReport: Encodable, Sendable {
  /// The number of results that GitHub accepts in one run. The least relevant ones are dropped.
  private static let limit = 25_000

  private enum CodingKeys: String, CodingKey {
    case schema = "$schema"
    case version, runs
  }

  private let schema = "https://json.schemastore.org/sarif-2.1.0.json"
  private let version = "2.1.0"
  private let runs: [Run]

  public init(_ diagnostics: [Diagnostic]) {
    let shown = diagnostics.mostRelevant(SARIFReport.limit)
    let codes = Set(shown.map(\.code)).sorted { $0.rawValue < $1.rawValue }
    let rules = codes.map(Rule.init)
    let places = Dictionary(uniqueKeysWithValues: codes.enumerated().map { ($1, $0) })
    let results = zip(shown, FindingIdentity.all(of: shown)).map { finding, identity in
      Result(finding, rule: places[finding.code] ?? 0, identity)
    }
    runs = [Run(tool: Tool(driver: Driver(rules: rules)), results: results)]
  }

  fileprivate struct Run: Encodable {
    var tool: Tool
    var columnKind = "unicodeCodePoints"
    var results: [Result]
  }

  fileprivate struct Tool: Encodable { var driver: Driver }

  fileprivate struct Driver: Encodable {
    var name = "configsync"
    var rules: [Rule]
  }

  fileprivate struct Rule: Encodable {
    var id: String
    var name: String
    var shortDescription: Text
    var fullDescription: Text
    var help: Text

    init(_ code: DiagnosticCode) {
      (id, name) = (code.rawValue, code.rawValue)
      let guide = FindingGuide.all[code.rawValue]
      let meaning = guide?.meaning ?? code.rawValue
      let end = meaning.firstRange(of: ". ")?.lowerBound ?? meaning.endIndex
      shortDescription = Text(text: String(meaning[..<end]))
      fullDescription = Text(text: meaning)
      help = Text(text: guide?.cure ?? meaning)
    }
  }

  fileprivate struct Text: Encodable { var text: String }

  /// Returns a message that stays text. Single braces mark arguments, and `[text](url)` is a link (SARIF 2.1.0,
  /// sections 3.11.5 and 3.11.6).
  fileprivate static func message(_ text: String) -> Text {
    let escaped: String =
      text.contains("](") ? text.replacing(/[\[\]\\]/) { "\\" + $0.output } : text
    return Text(text: escaped.replacing("{", with: "{{").replacing("}", with: "}}"))
  }

  fileprivate struct Artifact: Encodable {
    var uri: String
    var uriBaseId = "%SRCROOT%"
  }

  fileprivate struct Region: Encodable {
    var startLine: Int
    var startColumn: Int
    var endLine: Int?
    var endColumn: Int?
  }

  fileprivate struct Physical: Encodable {
    var artifactLocation: Artifact
    var region: Region
  }

  fileprivate struct Location: Encodable {
    var id: Int?
    var message: Text?
    var physicalLocation: Physical
  }

  fileprivate struct Result: Encodable {
    var ruleId: String
    var ruleIndex: Int
    var level: String
    var message: Text
    var locations: [Location]
    var relatedLocations: [Location]
    /// The ids by which a code host recognizes a finding after its lines have moved.
    var partialFingerprints: [String: String]

    init(_ diagnostic: Diagnostic, rule: Int, _ identity: String) {
      partialFingerprints = ["configsync/v1": identity]
      ruleId = diagnostic.code.rawValue
      ruleIndex = rule
      level = diagnostic.severity.rawValue
      let hint = diagnostic.hint.map { "\n\($0)" } ?? ""
      message = SARIFReport.message(diagnostic.message + hint)
      locations = [Location(physicalLocation: Physical(diagnostic.span))]
      relatedLocations = diagnostic.related.enumerated().map { index, related in
        Location(
          id: index + 1, message: SARIFReport.message(related.message),
          physicalLocation: Physical(related.span))
      }
    }
  }
}

extension SARIFReport.Physical {
  fileprivate init(_ span: SourceSpan) {
    let hasEnd = span.end > span.start
    self.init(
      artifactLocation: .init(uri: RepositoryPath.escaped(span.file)),
      region: .init(
        startLine: span.start.line, startColumn: span.start.column,
        endLine: hasEnd ? span.end.line : nil, endColumn: hasEnd ? span.end.column : nil))
  }
}
