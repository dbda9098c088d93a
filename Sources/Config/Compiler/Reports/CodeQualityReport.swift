public import ConfigModel

/// A report of findings for GitLab's Code Quality, which shows them in merge requests
/// (docs.gitlab.com/ci/testing/code_quality, "Import Code Quality results").
public struct CodeQualityReport: Encodable, Sendable {
  private struct Lines: Encodable { var begin: Int }

  private struct Place: Encodable {
    var path: String
    var lines: Lines
  }

  private struct Issue: Encodable {
    enum CodingKeys: String, CodingKey {
      case description, fingerprint, severity, location
      case check = "check_name"
    }

    var description: String
    var check: String
    var fingerprint: String
    var severity: String
    var location: Place
  }

  private let issues: [Issue]

  public init(_ diagnostics: [Diagnostic]) {
    issues = zip(diagnostics, FindingIdentity.all(of: diagnostics)).map { finding, identity in
      Issue(
        description: finding.message + (finding.hint.map { ": " + $0 } ?? ""),
        check: finding.code.rawValue, fingerprint: identity,
        severity: ["error": "critical", "warning": "minor"][finding.severity.rawValue] ?? "info",
        location: Place(path: finding.span.file, lines: Lines(begin: finding.span.start.line)))
    }
  }

  public func encode(to encoder: any Encoder) throws { try issues.encode(to: encoder) }
}
