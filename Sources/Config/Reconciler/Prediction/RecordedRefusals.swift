import Compiler
import RecordModel

/// Stands in for `StoreValidator` in a prediction, which can neither open a secret nor read the store's roles.
///
/// If the reconciler has refused a commit that is valid by its files, later commits are refused as long as they have
/// the cause.
final class RecordedRefusals {
  private struct Cause {
    let commit: CommitFacts
    let error: Diagnostic
    let tree: SourceTree
    /// The keys with the secret that the error is about; empty for other errors.
    let secrets: [(key: ConfigPath, item: KeySpace.Item)]

    /// Returns false if a later commit may have removed the cause.
    func remains(in later: SourceTree, with keys: KeySpace) -> Bool {
      let changed = Set(later.changes(since: tree).map(\.path))
      guard !secrets.isEmpty else {
        return changed.isDisjoint(with: [error.span.file, Settings.fileName])
      }
      guard secrets.contains(where: { keys[$0.key].hasValue(of: $0.item) }) else { return false }
      // A secret that was opened may have broken a rule, and any file that defines no keys may be that rule.
      return error.code == .secretUnopened
        || changed.isSubset(of: keys.items.map(\.value.origin.file))
    }
  }

  /// The first parts of the codes that only a store or a secret can cause. Other records may be outdated.
  private static let storeCodes: [String] = [
    "secret.", "config.", "access.", "schema.", "limit.value",
  ]

  private let findings: [CommitID: [RefusalRecord.Finding]]
  private var causes: [Cause] = []
  private var presumed: Set<CommitID> = []
  /// The refused commit whose cause each later one still has.
  private(set) var culprits: [CommitID: CommitFacts] = [:]

  init(_ findings: [CommitID: [RefusalRecord.Finding]]) { self.findings = findings }

  var isEmpty: Bool { findings.isEmpty }

  /// The first commit that was refused for a reason that Git doesn't show.
  var firstCommit: CommitFacts? { causes.first?.commit }

  /// Takes the records' word for the refusals among some commits, oldest first. The last one is still validated, since it
  /// has every cause that remains.
  func presume(_ commits: [CommitID]) {
    presumed = Set(commits.filter { findings[$0] != nil }.dropLast())
  }

  /// Returns nil if a commit has to be validated. A refused revert still shows what the branch has taken back.
  func presumedErrors(of commit: CommitFacts) -> [Diagnostic]? {
    guard presumed.contains(commit.commit), !commit.claimsRevert else { return nil }
    let errors = findings[commit.commit, default: []].compactMap(Self.diagnostic)
    return errors.isEmpty ? nil : errors
  }

  /// Returns the recorded errors that apply to a commit. Commits must be passed in the order of their branch.
  ///
  /// - Parameter keys: the keys of the commit, which is otherwise valid.
  func errors(in commit: CommitFacts, with keys: KeySpace, of source: any ConfigSource) async throws
    -> [Diagnostic]
  {
    let tree: SourceTree = try await source.tree(of: commit.commit)
    if !causes.contains(where: { $0.commit.commit == commit.commit }) {
      causes += findings[commit.commit, default: []].compactMap {
        Self.cause(of: $0, in: commit, tree: tree, keys: keys)
      }
    }
    let remaining: [Cause] = causes.filter { $0.remains(in: tree, with: keys) }
    culprits[commit.commit] = remaining.first?.commit
    return remaining.filter { $0.commit == remaining[0].commit }.map(\.error)
  }

  private static func cause(
    of finding: RefusalRecord.Finding, in commit: CommitFacts, tree: SourceTree, keys: KeySpace
  ) -> Cause? {
    guard storeCodes.contains(where: finding.code.hasPrefix), let error = diagnostic(of: finding)
    else { return nil }
    let secrets: [(key: ConfigPath, item: KeySpace.Item)] = keys.items.filter { _, item in
      item.secret?.value.secrets.contains { _, place in
        place.file == finding.file && place.start.line == finding.line
      } == true
    }.map { ($0.key, $0.value) }
    return Cause(commit: commit, error: error, tree: tree, secrets: secrets)
  }

  /// Returns nil for the code of another release.
  private static func diagnostic(of finding: RefusalRecord.Finding) -> Diagnostic? {
    let start = SourcePosition(line: finding.line, column: finding.column)
    return DiagnosticCode(rawValue: finding.code).map {
      Diagnostic(
        $0, at: SourceSpan(file: finding.file, start: start, end: start), finding.message,
        hint: finding.hint)
    }
  }
}
